"""Counts the hands that are full: "The summary" in docs/audit/cut-format.md."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import groupby, islice
from typing import NamedTuple
from uuid import UUID

from .checks import Checked
from .receipts import Receipts, Slot

# Why a hand may not count as full, in the order of the summary.
CAUSES = ("false", "replaced", "without evidence", "voided", "none", "partial", "timed out", "down cards not proved")
MAX_NAMED = 20
JUDGE_ALL = " But the house can spoil deals that it dislikes, so judge all your hands."

# A run of hands: the id of their table, the first number, and the number after the last.
Span = tuple[bytes, int, int]


class Standing(NamedTuple):
    """What proved evidence says. `unproved` are the user's seats that have a down card without proof."""

    slot: Slot
    grade: str
    is_voided: bool
    is_timed_out: bool
    unproved: set[int]

    def cause(self, has_rival: bool) -> str | None:
        """Returns why the hand does not count as full, or None. A rival is another hand with its table and number."""
        if self.is_voided:
            return "voided"
        if self.grade != "full":
            return self.grade
        if has_rival:
            return "replaced"
        if self.is_timed_out:
            return "timed out"
        if self.unproved:
            return "down cards not proved"
        return None


def standing_of(checked: Checked) -> Standing:
    hand, table, seats = checked.hand, checked.table, checked.grade.seats
    return Standing(
        slot=hand.slot,
        grade=checked.grade.name,
        is_voided=bool(hand.all_of("hand_voided")),
        is_timed_out=any(one.seat in seats for one in hand.all_of("timed_out")),
        unproved={seat for seat in seats if any(at not in table.known for at in table.down_positions(seat))},
    )


def grade_lines(checked: Checked, receipts: Receipts) -> Iterator[str]:
    hand, grade = checked.hand, checked.grade
    if not hand.pledges and not receipts.paths:
        return

    caveat = ""
    if grade.name == "full":
        rivals = receipts.ids[hand.slot] - {hand.id}
        cause = standing_of(checked).cause(has_rival=bool(rivals))
        caveat = f" But the summary counts it against the house: {cause}." if cause else JUDGE_ALL
    yield f"Cut: {grade.name}. {grade.why}{caveat}"


def named(in_order: Iterable[Slot], count: int) -> str:
    """Names the first few of `count` hands, as in ": hands 3, 4 of table ID; and 5 more"."""
    first = list(islice(in_order, MAX_NAMED))
    if not first:
        return ""

    parts = []
    for table, group in groupby(first, key=lambda slot: slot[0]):
        numbers = [str(number) for _, number in group]
        noun = "hands" if len(numbers) > 1 else "hand"
        parts.append(f"{noun} {', '.join(numbers)} of table {UUID(bytes=table)}")

    if len(first) < count:
        parts.append(f"and {count - len(first)} more")
    return ": " + "; ".join(parts)


def spans_of(hands: set[Slot]) -> dict[bytes, tuple[int, int]]:
    """For each table in order, the lowest number and the one after the highest."""
    spans = {}
    for table, group in groupby(sorted(hands), key=lambda slot: slot[0]):
        numbers = [number for _, number in group]
        spans[table] = numbers[0], numbers[-1] + 1
    return spans


def gap_lines(spans: list[Span], known: set[Slot], place: str) -> Iterator[str]:
    """Yields a line about the hands in `spans` that are not known, if there are any."""
    # A span can have billions of hands, so they are counted without listing them.
    in_order = sorted(known)
    count = 0
    for table, start, end in spans:
        known_in_span = bisect_left(in_order, (table, end)) - bisect_left(in_order, (table, start))
        count += end - start - known_in_span

    if count:
        slots = ((table, number) for table, start, end in spans for number in range(start, end))
        unknown = (slot for slot in slots if slot not in known)
        yield f"Not counted: {count} {place}{named(unknown, count)}. Did you play them?"


def not_counted_lines(counted: set[Slot], range_ends: set[Slot], listed: set[Slot]) -> Iterator[str]:
    """Yields the lines about hands that the summary leaves out, although the user may have played them."""
    if own := sorted(listed - counted):
        hands = named(own, len(own))
        yield f"Not counted: {len(own)} of your hands without a receipt{hands}. Nothing shows that you cut them."

    counted_spans = spans_of(counted)
    between: list[Span] = []
    outside: list[Span] = []
    for table, (start, end) in spans_of(counted | range_ends).items():
        # At a table without a counted hand, the whole span is outside.
        counted_start, counted_end = counted_spans.get(table, (end, end))
        between.append((table, counted_start, counted_end))
        outside += [(table, start, counted_start), (table, counted_end, end)]

    known = counted | listed
    yield from gap_lines(between, known, "in between, without receipt or evidence")
    yield from gap_lines(outside, known, "before or after your hands, as when you sit out or have no seat")


class Tally:
    """Collects the answer for each hand by its id, and sums the answers up together with the receipts."""

    def __init__(self, receipts: Receipts) -> None:
        self.receipts = receipts
        self.unchecked: set[bytes] = set()
        self.false: set[bytes] = set()
        self.proved: dict[bytes, Standing] = {}
        self.proved_ids: defaultdict[Slot, set[bytes]] = defaultdict(set)
        # The hands in the lists of those without receipts.
        self.listed: set[Slot] = set()
        self.has_pledge = False

    def add_proved(self, checked: Checked) -> None:
        hand, standing = checked.hand, standing_of(checked)
        # With several files for one hand, a seat's down cards are proved if any of the files proves them.
        earlier = self.proved.get(hand.id, standing)
        self.proved[hand.id] = standing._replace(unproved=standing.unproved & earlier.unproved)
        self.proved_ids[hand.slot].add(hand.id)
        self.has_pledge |= bool(hand.pledges)

    def ids_at(self, slot: Slot) -> set[bytes]:
        return self.receipts.ids[slot] | self.proved_ids[slot]

    def hands(self) -> Iterator[tuple[Slot | None, bytes | None]]:
        """Yields the slot and the id of each hand that counts. Either is None if it is unknown."""
        for hand_id, receipts in self.receipts.by_hand.items():
            openings: defaultdict[Slot, set[bytes | None]] = defaultdict(set)
            for receipt in receipts:
                openings[receipt.slot].add(receipt.shown)

            for slot, shown in openings.items():
                is_counted_by_id = not hand_id and self.ids_at(slot)
                if is_counted_by_id:
                    continue
                # Each opening that the house has shown is a deal of its own.
                deals = max(1, len(shown - {None}))
                for _ in range(deals):
                    yield slot, hand_id

        with_evidence = self.unchecked | self.false | self.proved.keys()
        for hand_id in with_evidence - self.receipts.by_hand.keys():
            if hand_id in self.proved:
                yield self.proved[hand_id].slot, hand_id
            else:
                yield None, hand_id

        for _ in range(self.receipts.torn):
            yield None, None

    def cause_of(self, slot: Slot | None, hand_id: bytes | None) -> str | None:
        has_rival = bool(slot and self.ids_at(slot) - {hand_id})
        if hand_id in self.false:
            return "false"
        if hand_id in self.proved:
            return self.proved[hand_id].cause(has_rival)
        return "replaced" if has_rival else "without evidence"

    def lacks_evidence(self) -> bool:
        return any(self.cause_of(*hand) == "without evidence" for hand in self.hands())

    def summary(self) -> Iterator[str]:
        by_cause: defaultdict[str | None, list[Slot | None]] = defaultdict(list)
        for slot, hand_id in self.hands():
            by_cause[self.cause_of(slot, hand_id)].append(slot)

        full = len(by_cause[None])
        total = sum(len(slots) for slots in by_cause.values())
        yield f"Cuts: {full} of {total} hands count as full."
        for cause in CAUSES:
            if slots := by_cause[cause]:
                known_slots = sorted(slot for slot in slots if slot)
                yield f"  {len(slots)} {cause}{named(known_slots, len(slots))}"

        counted = {slot for slots in by_cause.values() for slot in slots if slot}
        yield from not_counted_lines(counted, self.receipts.range_ends, self.listed)

        if not full:
            yield "No hand counts as full, so nothing limits how far the house can have moved your results."
            return

        # The share of hands that are not full, in tenths of a percent, rounded up.
        tenths = (1000 * (total - full) + total - 1) // total
        yield (
            "By picking among deals, the house can have moved your expected chance in an average hand "
            f"by at most {tenths / 10:.1f} percentage points."
        )
        yield (
            "That is no bound on chips. It assumes true decks, and that you saw exactly these hands, cards and actions."
        )
