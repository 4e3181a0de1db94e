"""The warnings: facts of a proved hand that can be fraud, and can have an innocent cause."""

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from .actors import DEALER, actor_of, command_of
from .protobuf import Message
from .records import Hand
from .schema import SCRIPTED
from .table import Table, bank_used_before

# How early something may happen, and how far the clock may step back, without a warning. Both are in microseconds.
MARGIN_US = 10_000
MAX_STEP_BACK_US = 1_000_000

# The innocent causes.
SET_BACK = "That can happen if the dealer's clock was set back."
CAME_BACK = "An honest dealer of version 0.1.0 did that if a player was away and came back at that moment."
ONLY_TESTS = "Only a test or a demo should do that."
MAY_VOID = "An operator may void a hand until it is settled (R39)."


class Doubt(NamedTuple):
    name: str
    facts: str
    innocent_cause: str

    def __str__(self) -> str:
        return f"WARNING: {self.name}: {self.facts}. {self.innocent_cause}"


def time_of(record: Message) -> int:
    """Returns the record's time in microseconds. It is decoded without a sign, but can be negative."""
    return int.from_bytes(record.origin.at_us.to_bytes(8, "big"), "big", signed=True)


def in_ms(micros: int) -> str:
    return f"{micros / 1000:.3f}".removesuffix(".000") + " ms"


def bank_event(record: Message) -> Message | None:
    return getattr(record.events[0], "time_bank_used", None)


def is_early(took_us: int, due_ms: int) -> bool:
    return took_us + MARGIN_US < 1000 * due_ms


def about_record(record: Message, settings: Message, took: int, bank_used: dict[int, int]) -> Iterator[Doubt]:
    """Yields the warnings for a record that came `took` microseconds after the one before it."""
    kind, body = command_of(record)
    free_ms = settings.time_to_act_ms

    if kind == "timed_out" and not body.away:
        allowed_ms = free_ms + max(0, settings.time_bank_ms - bank_used[body.seat])
        if not free_ms or is_early(took, allowed_ms):
            limit = f"had {allowed_ms} ms" if free_ms else "the table has no clock"
            yield Doubt("early time-out", f"seat {body.seat} was timed out after {in_ms(took)}, but {limit}", CAME_BACK)

    bank = bank_event(record)
    if bank and is_early(took, free_ms + bank.millis):
        lost = f"seat {bank.seat} lost {bank.millis} ms of its time bank"
        yield Doubt("time bank overcharged", f"{lost}, but took {in_ms(took)} and {free_ms} ms were free", SET_BACK)

    is_settled_by_dealer = kind == "hand_settled" and actor_of(record) == DEALER
    if is_settled_by_dealer and took >= 0 and is_early(took, settings.settle_after_ms):
        facts = f"the dealer settled after {in_ms(took)}, but settle_after is {settings.settle_after_ms} ms"
        yield Doubt("early settlement", facts, SET_BACK)


def about_cuts(hand: Hand, record: Message, took: int) -> Iterator[Doubt]:
    """Yields a warning if the record ends the wait for cuts too early."""
    if command_of(record).kind != "deck_cut" or took < 0:
        return

    since_opening = time_of(record) - time_of(hand.records[0])
    waited = max(since_opening, took)
    if is_early(waited, hand.opened.cut_time_ms):
        facts = f"the dealer waited {in_ms(waited)} for the cuts, but cut_time is {hand.opened.cut_time_ms} ms"
        yield Doubt("cuts not awaited", facts, SET_BACK)


def about_time(hand: Hand) -> Iterator[Doubt]:
    """Yields the warnings about the times of the records. Each record gets only the first one that applies."""
    bank_used = bank_used_before(hand.opened)
    latest = time_of(hand.records[0])

    for seq, (before, record) in enumerate(pairwise(hand.records), 2):
        now = time_of(record)
        took = now - time_of(before)
        doubts = [*about_record(record, hand.opened.settings, took, bank_used), *about_cuts(hand, record, took)]

        back = latest - now
        if back > MAX_STEP_BACK_US:
            doubts.append(Doubt("time runs backwards", f"it is {in_ms(back)} older than a record before it", SET_BACK))
            latest = now  # Later records get no warning for the same step.
        else:
            latest = max(latest, now)

        if doubts:
            first = doubts[0]
            yield first._replace(facts=f"record {seq}: {first.facts}")

        if bank := bank_event(record):
            bank_used[bank.seat] += bank.millis


def doubts_of(hand: Hand, table: Table) -> Iterator[Doubt]:
    if hand.opened.deck_origin == SCRIPTED:
        yield Doubt("scripted deck", "the deck was not random: the house chose its order", ONLY_TESTS)
    yield from about_time(hand)
    if table.won and hand.all_of("hand_voided"):
        won = ", ".join(f"seat {seat} had won {chips}" for seat, chips in sorted(table.won.items()))
        yield Doubt("voided after the win", f"record {len(hand.records)}: {won}, and nothing was paid", MAY_VOID)
