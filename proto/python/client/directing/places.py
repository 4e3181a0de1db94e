"""Ranks the players of a tournament and divides the prizes, without calling the dealer."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby
from typing import NamedTuple

from ...log_entry_pb2 import TableChange


class Order(NamedTuple):
    """The sort key for when a hand ended. The hands of a hand-for-hand round have only `rounds`, so they tie."""

    # The number of completed hand-for-hand rounds.
    rounds: int
    nanoseconds: int = 0
    table_id: str = ""


@dataclass
class Hand:
    """A hand in which players were eliminated."""

    order: Order
    # The stack with which each eliminated player began the hand.
    starting_stacks: dict[str, int] = field(default_factory=dict)


class Places:
    """Collects the eliminations of a tournament, and ranks its players."""

    def __init__(self) -> None:
        # The hands by table ID and hand number.
        self._hands: dict[tuple[str, int], Hand] = {}
        self._rounds = 0

    def add_elimination(self, change: TableChange) -> None:
        order = Order(self._rounds, change.time.ToNanoseconds(), change.table_id)
        hand = self._hands.setdefault((change.table_id, change.hand_number), Hand(order))
        hand.starting_stacks[change.player_id] = change.starting_stack

    def end_round(self, hand_numbers: Mapping[str, int]) -> None:
        """Records these hands as one hand-for-hand round. First add all eliminations up to and including them."""
        self._rounds += 1
        for table_id, number in hand_numbers.items():
            if hand := self._hands.get((table_id, number)):
                hand.order = Order(self._rounds)

    def ranking(self, players: Iterable[str]) -> list[list[str]]:
        """Returns the players from first place to last. Tied players share a list, in the order of `players`.

        Among players eliminated in one hand, the larger starting stack ranks higher (R44). In a hand-for-hand round,
        the best-ranked eliminated players of all tables tie, then the second best, and so on.
        """
        # A greater rank is better. Players who are still in rank as if they went out after everybody else.
        still_in = Order(self._rounds + 1), 0
        ranks = dict.fromkeys(players, still_in)
        for hand in self._hands.values():
            stacks = sorted(set(hand.starting_stacks.values()), reverse=True)
            for player, stack in hand.starting_stacks.items():
                larger_stacks = stacks.index(stack)
                ranks[player] = hand.order, -larger_stacks

        best_first = sorted(ranks, key=lambda player: ranks[player], reverse=True)
        return [list(tied) for _, tied in groupby(best_first, key=ranks.get)]


def split(amount: int, shares: Sequence[int]) -> list[int]:
    """Splits `amount` in proportion to `shares`. The odd chips go to the first parts, one each."""
    parts = [amount * share // sum(shares) for share in shares]
    odd_chips = amount - sum(parts)
    return [part + 1 if index < odd_chips else part for index, part in enumerate(parts)]


def prizes(ranking: list[list[str]], pool: int, shares: Sequence[int]) -> Iterator[tuple[int, str, int]]:
    """Yields each player's place, ID and prize. Tied players split the prizes of the places that they cover."""
    player_count = sum(len(tied) for tied in ranking)
    by_place = split(pool, shares[:player_count])

    players_ahead = 0
    for tied in ranking:
        together = sum(by_place[players_ahead : players_ahead + len(tied)])
        equal_parts = split(together, [1] * len(tied))
        for player, prize in zip(tied, equal_parts, strict=True):
            yield players_ahead + 1, player, prize
        players_ahead += len(tied)
