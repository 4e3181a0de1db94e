"""What a hand must pay: pots, rake, winners and shares."""

from collections import Counter
from itertools import pairwise
from typing import NamedTuple

from .protobuf import Message
from .records import Event, event_of
from .schema import CLUBS_HIGH, HIGH_CARD


class Pot(NamedTuple):
    amount: int
    contenders: list[int]


def pots_of(put_in: dict[int, int], live: list[int]) -> list[Pot]:
    """Returns the main pot and the side pots. Each total that a live seat has put in ends one pot."""
    levels = sorted({put_in[seat] for seat in live} - {0})
    pots = []
    for below, level in pairwise([0, *levels]):
        # The last pot also gets what folded seats have put in above its level.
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
    """Splits the rake in proportion to the pots. The first pots pay the odd chips, one each."""
    total = sum(pot.amount for pot in pots)
    parts = [pot.amount * rake // total for pot in pots]
    left_over = rake - sum(parts)
    return [part + 1 if index < left_over else part for index, part in enumerate(parts)]


def rank_of(card: int) -> int:
    """Returns 0 for an ace, up to 12 for a king. A card is 4 * rank + suit, with suit 0 for clubs."""
    return card // 4


def low(cards: list[int]) -> tuple[list[int], list[int]]:
    """The best five cards (R28): how often each rank occurs, then the ranks. A smaller value is a better hand."""
    held = Counter(rank_of(card) for card in cards)

    # Take one card of each rank before the second card of any.
    by_preference = sorted((copy, rank) for rank, count in held.items() for copy in range(count))
    best_five = Counter(rank for _, rank in by_preference[:5])

    # Hands are compared by their largest groups first, and then by their highest ranks.
    groups = sorted(((count, rank) for rank, count in best_five.items()), reverse=True)
    return [count for count, _ in groups], [rank for _, rank in groups]


def suit_place(card: int, suit_order: int) -> int:
    """Returns the place of the card's suit, from 0 for the highest to 3 for the lowest (R11)."""
    suit = card % 4
    return suit if suit_order == CLUBS_HIGH else 3 - suit


def best_suits(cards: list[int], suit_order: int) -> list[int]:
    """For each rank of the hand from the highest down, the place of the best suit among the cards."""
    _, ranks = low(cards)
    return [
        min(suit_place(card, suit_order) for card in cards if rank_of(card) == rank)
        for rank in sorted(ranks, reverse=True)
    ]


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
    for number, (pot, pot_rake) in enumerate(zip(pots, split_rake(rake, pots), strict=True)):
        winners = winners_of(pot, shown, rules)
        share, odd_chips = divmod(pot.amount - pot_rake, len(winners))
        shares = dict.fromkeys(winners, share)
        for seat in winners[:odd_chips]:
            shares[seat] += 1
        awards.append(event_of("pot_awarded", pot=number, amount=pot.amount, rake=pot_rake, shares=by_seat(shares)))
    return awards
