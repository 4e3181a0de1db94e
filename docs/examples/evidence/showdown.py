"""Who shows when, and who may muck (R29, R30, R41)."""

from collections import Counter
from collections.abc import Iterator
from itertools import combinations_with_replacement

from verify_proof import CARDS

from .payments import low
from .schema import ALL_SHOWN, LAST_AGGRESSOR, SEAT_ORDER, SEVENTH_STREET_THEN_BOARD
from .table import SEVENTH, Table, clockwise


def first_to_show(table: Table) -> int:
    rule = table.rules.first_to_show
    for street, seat in reversed(table.aggressors):
        if seat in table.live and rule != SEAT_ORDER and (rule == LAST_AGGRESSOR or street == SEVENTH):
            return seat

    if rule == LAST_AGGRESSOR and table.opener in table.live:
        return table.opener
    return table.lowest_board() if rule == SEVENTH_STREET_THEN_BOARD else table.live[0]


def yet_to_show(table: Table) -> list[int]:
    return [seat for seat in clockwise(table.live, first_to_show(table)) if seat not in table.shown]


def opens_all_hands(table: Table) -> bool:
    """Whether R41 applies, once the betting is over."""
    return bool(table.rules.open_all_in_hands) and table.with_chips() != table.live


def possible_hands(table: Table, seat: int) -> Iterator[list[int]]:
    """Each hand that the seat can have, by the known cards. Suits do not count, so a guessed card is a club."""
    held = table.cards_of(seat)
    unseen = Counter(card - card % 4 for card in set(range(CARDS)) - set(table.known.values()))
    for guess in combinations_with_replacement(sorted(unseen, reverse=True), SEVENTH - len(held)):
        if Counter(guess) <= unseen:
            yield [*held, *guess]


def may_muck(table: Table, seat: int) -> bool:
    """Whether the hand can lose to a shown one, in each contested pot that it could win."""
    if table.rules.losing_hands == ALL_SHOWN or opens_all_hands(table):
        return False

    contests = [pot.contenders for pot in table.pots() if seat in pot.contenders and len(pot.contenders) > 1]
    shown = [[low(table.cards_of(other)) for other in seats if other in table.shown] for seats in contests]
    return all(shown) and any(all(low(cards) > min(lows) for lows in shown) for cards in possible_hands(table, seat))
