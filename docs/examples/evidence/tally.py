"""Counts the hands that are full: "The summary" in docs/audit/cut-format.md."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import groupby, islice
from typing import NamedTuple
from uuid import UUID

from .checks import Checked
from .receipts import Receipts, Slot

CAUSES = ("false", "replaced", "without evidence", "voided", "none", "partial", "timed out", "down cards not proved")
MAX_NAMED = 20
JUDGE_ALL = " But the house can spoil deals that it dislikes, so judge all your hands."


class Standing(NamedTuple):
    """What proved evidence says. `unproved` are the user's seats that have a down card without proof."""

    slot: Slot
    grade: str
    is_voided: bool
    is_timed_out: bool
    unproved: set[int]

    def cause(self, has_rival: bool) -> str | None:
        causes = {
            "voided": self.is_voided,
            self.grade: self.grade != "full",
            "replaced": has_rival,
            "timed out": self.is_timed_out,
            "down cards not proved": bool(self.unproved),
        }
        return next((cause for cause, applies in causes.items() if applies), None)


def standing_of(checked: Checked) -> Standing:
    hand, table, seats = checked.hand, checked.table, checked.grade.seats
    return Standing(
        slot=hand.slot,
        grade=checked.grade.name,
        is_voided=bool(hand.all_of("hand_voided")),
        is_timed_out=any(one.seat in seats for one in hand.all_of("timed_out")),
        unproved={seat for seat in seats if not set(table.down_positions(seat)) <= table.known.keys()},
    )


def grade_lines(checked: Checked, receipts: Receipts) -> Iterator[str]:
    hand, grade = checked.hand, checked.grade
    if hand.pledges or receipts.paths:
        cause = grade.name == "full" and standing_of(checked).cause(bool(receipts.ids[hand.slot] - {hand.id}))
        limit = JUDGE_ALL if grade.name == "full" else ""
        but = f" But the summary counts it against the house: {cause}." if cause else limit
        yield f"Cut: {grade.name}. {grade.why}{but}"


def named(in_order: Iterable[Slot], count: int) -> str:
    first, parts = list(islice(in_order, MAX_NAMED)), []
    for table, group in groupby(first, key=lambda slot: slot[0]):
        numbers = [str(number) for _, number in group]
        parts.append(f"{'hands' if numbers[1:] else 'hand'} {', '.join(numbers)} of table {UUID(bytes=table)}")

    if len(first) < count:
        parts.append(f"and {count - len(first)} more")
    return ": " + "; ".join(parts) if first else ""


def spans_of(hands: set[Slot]) -> dict[bytes, tuple[int, int]]:
    """For each table in order, the lowest number and the one after the highest."""
    tables = (list(group) for _, group in groupby(sorted(hands), key=lambda slot: slot[0]))
    return {slots[0][0]: (slots[0][1], slots[-1][1] + 1) for slots in tables}


def not_counted_lines(counted: set[Slot], range_ends: set[Slot], listed: set[Slot]) -> Iterator[str]:
    if own := sorted(listed - counted):
        hands = named(own, len(own))
        yield f"Not counted: {len(own)} of your hands without a receipt{hands}. Nothing shows that you cut them."

    inner, known = spans_of(counted), counted | listed
    in_order, between, outside = sorted(known), [], []
    for table, (start, end) in spans_of(counted | range_ends).items():
        low, high = inner.get(table, (end, end))
        between.append((table, low, high))
        outside += [(table, start, low), (table, high, end)]

    for ranges, place in [
        (between, "in between, without receipt or evidence"),
        (outside, "before or after your hands, as when you sit out or have no seat"),
    ]:
        if count := sum(
            end - start - (bisect_left(in_order, (table, end)) - bisect_left(in_order, (table, start)))
            for table, start, end in ranges
        ):
            slots = ((table, number) for table, start, end in ranges for number in range(start, end))
            hands = named((slot for slot in slots if slot not in known), count)
            yield f"Not counted: {count} {place}{hands}. Did you play them?"


class Tally:
    """Hands are known by their ids."""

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
        earlier = self.proved.get(hand.id, standing)
        self.proved[hand.id] = standing._replace(unproved=standing.unproved & earlier.unproved)
        self.proved_ids[hand.slot].add(hand.id)
        self.has_pledge |= bool(hand.pledges)

    def ids_at(self, slot: Slot) -> set[bytes]:
        return self.receipts.ids[slot] | self.proved_ids[slot]

    def hands(self) -> Iterator[tuple[Slot | None, bytes | None]]:
        """Each hand that counts, with what is known of it."""
        for hand_id, lines in self.receipts.by_hand.items():
            openings: defaultdict[Slot, set[bytes | None]] = defaultdict(set)
            for one in lines:
                openings[one.slot].add(one.shown)
            for slot, shown in openings.items():
                if hand_id or not self.ids_at(slot):
                    yield from [(slot, hand_id)] * max(1, len(shown - {None}))

        for hand_id in (self.unchecked | self.false | self.proved.keys()) - self.receipts.by_hand.keys():
            yield self.proved[hand_id].slot if hand_id in self.proved else None, hand_id
        yield from [(None, None)] * self.receipts.torn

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

        full, total = len(by_cause[None]), sum(map(len, by_cause.values()))
        yield f"Cuts: {full} of {total} hands count as full."
        for cause in CAUSES:
            if slots := by_cause[cause]:
                yield f"  {len(slots)} {cause}{named(sorted(filter(None, slots)), len(slots))}"

        counted = {slot for slots in by_cause.values() for slot in slots if slot}
        yield from not_counted_lines(counted, self.receipts.range_ends, self.listed)

        if not full:
            yield "No hand counts as full, so nothing limits how far the house can have moved your results."
            return

        tenths = (1000 * (total - full) + total - 1) // total
        yield (
            "By picking among deals, the house can have moved your expected chance in an average hand "
            f"by at most {tenths / 10:.1f} percentage points."
        )
        yield (
            "That is no bound on chips. It assumes true decks, and that you saw exactly these hands, cards and actions."
        )
