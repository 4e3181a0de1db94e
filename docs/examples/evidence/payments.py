"""What a hand must pay: pots, rake, winners and shares."""

from collections import Counter
from typing import NamedTuple

from .protobuf import Message
from .records import Event, event_of
from .schema import CLUBS_HIGH, HIGH_CARD


class Pot(NamedTuple):
    amount: int
    contenders: list[int]


def pots_of(put_in: dict[int, int], live: list[int]) -> list[Pot]:
    levels = sorted({put_in[seat] for seat in live} - {0})
    pots = []
    for below, level in zip([0, *levels], levels, strict=False):
        top = max(put_in.values()) if level == levels[-1] else level
        amount = sum(max(0, min(chips, top) - below) for chips in put_in.values())
        pots.append(Pot(amount, [seat for seat in live if put_in[seat] > below]))
    return pots


def rake_of(rake: Message | None, total: int, seat_count: int, is_over_on_third: bool) -> int:
    if rake is None or (rake.none_on_third_street and is_over_on_third):
        return 0
    caps = [cap.cap for cap in rake.caps if cap.players == seat_count]
    return int(min([rake.amount * (total // rake.step), *caps]))


def split_rake(rake: int, pots: list[Pot]) -> list[int]:
    total = sum(pot.amount for pot in pots)
    parts = [pot.amount * rake // total for pot in pots]
    left_over = rake - sum(parts)
    return [part + (index < left_over) for index, part in enumerate(parts)]


def low(cards: list[int]) -> tuple[list[int], list[int]]:
    """The best five cards (R28): how often each rank occurs, then the ranks. A smaller value is a better hand."""
    held = Counter(card // 4 for card in cards)
    # Take one card of each rank before the second card of any.
    best = sorted((copy, rank) for rank, count in held.items() for copy in range(count))[:5]
    groups = sorted(((count, rank) for rank, count in Counter(rank for _, rank in best).items()), reverse=True)
    return [count for count, _ in groups], [rank for _, rank in groups]


def suit_place(card: int, suit_order: int) -> int:
    """0 for the highest suit (R11)."""
    return card % 4 if suit_order == CLUBS_HIGH else 3 - card % 4


def best_suits(cards: list[int], suit_order: int) -> list[int]:
    """For each rank of the hand from the highest down, the place of the best suit among the cards."""
    ranks = sorted(low(cards)[1], reverse=True)
    return [min(suit_place(card, suit_order) for card in cards if card // 4 == rank) for rank in ranks]


def winners_of(pot: Pot, shown: dict[int, list[int]], rules: Message) -> list[int]:
    """The winners, in the order in which they get odd chips."""
    if len(pot.contenders) == 1:
        return pot.contenders

    lows = {seat: low(shown[seat]) for seat in pot.contenders if seat in shown}
    winners = [seat for seat, value in lows.items() if value == min(lows.values())]
    if rules.odd_chip == HIGH_CARD:
        winners.sort(key=lambda seat: best_suits(shown[seat], rules.suit_order))
    return winners


def by_seat(chips: dict[int, int]) -> list[Message]:
    return [Message(seat=seat, chips=chips[seat]) for seat in sorted(chips)]


def awards_of(pots: list[Pot], rake: int, shown: dict[int, list[int]], rules: Message) -> list[Event]:
    """The awards, the main pot first. `shown` has the seven cards of each seat that has shown."""
    awards = []
    for number, (pot, part) in enumerate(zip(pots, split_rake(rake, pots), strict=True)):
        winners = winners_of(pot, shown, rules)
        each, odd = divmod(pot.amount - part, len(winners))
        shares = {seat: each + (place < odd) for place, seat in enumerate(winners)}
        awards.append(event_of("pot_awarded", pot=number, amount=pot.amount, rake=part, shares=by_seat(shares)))
    return awards
