"""Who shows when, and who may muck (R29, R30, R41)."""

from collections import Counter
from collections.abc import Iterator
from itertools import combinations_with_replacement

from verify_proof import CARDS

from .payments import low
from .schema import ALL_SHOWN, LAST_AGGRESSOR, SEAT_ORDER, SEVENTH_STREET_THEN_BOARD
from .table import SEVENTH, Table, clockwise

CARDS_PER_HAND = 7


def first_to_show(table: Table) -> int:
    rule = table.rules.first_to_show
    if rule == SEAT_ORDER:
        return table.live[0]

    for street, seat in reversed(table.aggressors):
        street_counts = rule == LAST_AGGRESSOR or street == SEVENTH
        if street_counts and seat in table.live:
            return seat

    if rule == LAST_AGGRESSOR and table.opener in table.live:
        return table.opener
    if rule == SEVENTH_STREET_THEN_BOARD:
        return table.lowest_board()
    return table.live[0]


def yet_to_show(table: Table) -> list[int]:
    return [seat for seat in clockwise(table.live, first_to_show(table)) if seat not in table.shown]


def opens_all_hands(table: Table) -> bool:
    """Whether all hands are turned face up once the betting is over (R41)."""
    is_anybody_all_in = table.with_chips() != table.live
    return bool(table.rules.open_all_in_hands) and is_anybody_all_in


def club_of_same_rank(card: int) -> int:
    return card - card % 4


def possible_hands(table: Table, seat: int) -> Iterator[list[int]]:
    """Each hand that the seat can have, by the known cards. Suits do not count, so a guessed card is a club."""
    held = table.cards_of(seat)
    unseen_cards = set(range(CARDS)) - set(table.known.values())
    unseen = Counter(club_of_same_rank(card) for card in unseen_cards)

    for guess in combinations_with_replacement(sorted(unseen, reverse=True), CARDS_PER_HAND - len(held)):
        has_enough_of_each_rank = Counter(guess) <= unseen
        if has_enough_of_each_rank:
            yield [*held, *guess]


def may_muck(table: Table, seat: int) -> bool:
    """Whether the hand can lose to a shown one, in each contested pot that it could win."""
    if table.rules.losing_hands == ALL_SHOWN or opens_all_hands(table):
        return False

    best_of_each_pot = []
    for pot in table.pots():
        if seat in pot.contenders and len(pot.contenders) > 1:
            shown = [low(table.cards_of(other)) for other in pot.contenders if other in table.shown]
            if not shown:
                return False
            best_of_each_pot.append(min(shown))

    def loses_every_pot(cards: list[int]) -> bool:
        return all(low(cards) > best for best in best_of_each_pot)

    return any(loses_every_pot(cards) for cards in possible_hands(table, seat))
