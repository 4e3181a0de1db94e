"""The warnings: facts of a proved hand that can be fraud, and can have an innocent cause."""

from collections.abc import Iterator
from itertools import pairwise
from typing import NamedTuple

from .actors import DEALER, actor_of, command_of
from .protobuf import Message
from .records import Hand
from .schema import SCRIPTED
from .table import Table, bank_used_before

MARGIN_US = 10_000
MAX_STEP_BACK_US = 1_000_000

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
    """In microseconds, with its sign."""
    return int.from_bytes(record.origin.at_us.to_bytes(8, "big"), "big", signed=True)


def in_ms(micros: int) -> str:
    return f"{micros / 1000:.3f}".removesuffix(".000") + " ms"


def bank_event(record: Message) -> Message | None:
    return getattr(record.events[0], "time_bank_used", None)


def about_record(record: Message, settings: Message, took: int, bank_used: dict[int, int]) -> Iterator[Doubt]:
    def is_before(millis: int) -> bool:
        return took + MARGIN_US < 1000 * millis

    (kind, body), bank, free = command_of(record), bank_event(record), settings.time_to_act_ms
    if kind == "timed_out" and not body.away:
        allowed = free + max(0, settings.time_bank_ms - bank_used[body.seat])
        if not free or is_before(allowed):
            limit = f"had {allowed} ms" if free else "the table has no clock"
            yield Doubt("early time-out", f"seat {body.seat} was timed out after {in_ms(took)}, but {limit}", CAME_BACK)

    if bank and is_before(free + bank.millis):
        lost = f"seat {bank.seat} lost {bank.millis} ms of its time bank"
        yield Doubt("time bank overcharged", f"{lost}, but took {in_ms(took)} and {free} ms were free", SET_BACK)

    if kind == "hand_settled" and actor_of(record) == DEALER and took >= 0 and is_before(settings.settle_after_ms):
        facts = f"the dealer settled after {in_ms(took)}, but settle_after is {settings.settle_after_ms} ms"
        yield Doubt("early settlement", facts, SET_BACK)


def about_time(hand: Hand) -> Iterator[Doubt]:
    """Each record gets only the first warning that applies."""
    bank_used, latest = bank_used_before(hand.opened), time_of(hand.records[0])
    for seq, (before, record) in enumerate(pairwise(hand.records), 2):
        took, back = time_of(record) - time_of(before), latest - time_of(record)
        doubts = list(about_record(record, hand.opened.settings, took, bank_used))

        waited, due = max(time_of(record) - time_of(hand.records[0]), took), hand.opened.cut_time_ms
        if command_of(record).kind == "deck_cut" and took >= 0 and waited + MARGIN_US < 1000 * due:
            facts = f"the dealer waited {in_ms(waited)} for the cuts, but cut_time is {due} ms"
            doubts.append(Doubt("cuts not awaited", facts, SET_BACK))
        if back > MAX_STEP_BACK_US:
            doubts.append(Doubt("time runs backwards", f"it is {in_ms(back)} older than a record before it", SET_BACK))

        if not 0 <= back <= MAX_STEP_BACK_US:
            latest = time_of(record)
        for doubt in doubts[:1]:
            yield doubt._replace(facts=f"record {seq}: {doubt.facts}")

        if bank := bank_event(record):
            bank_used[bank.seat] += bank.millis


def doubts_of(hand: Hand, table: Table) -> Iterator[Doubt]:
    if hand.opened.deck_origin == SCRIPTED:
        yield Doubt("scripted deck", "the deck was not random: the house chose its order", ONLY_TESTS)
    yield from about_time(hand)
    if table.won and hand.all_of("hand_voided"):
        won = ", ".join(f"seat {seat} had won {chips}" for seat, chips in sorted(table.won.items()))
        yield Doubt("voided after the win", f"record {len(hand.records)}: {won}, and nothing was paid", MAY_VOID)
