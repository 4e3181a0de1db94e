"""Ranks the players of a tournament and divides the prizes, without calling the dealer."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import groupby

from ...log_entry_pb2 import TableChange


@dataclass
class Hand:
    """A hand in which players were eliminated."""

    # The sort key: completed hand-for-hand rounds, time and table ID. The hands of a round have only the round's number
    # as their key, so they tie.
    order: tuple[int, int, str]
    starting_stacks: dict[str, int] = field(default_factory=dict)


class Places:
    def __init__(self) -> None:
        self._hands: dict[tuple[str, int], Hand] = {}
        self._rounds = 0

    def add_elimination(self, change: TableChange) -> None:
        first = Hand((self._rounds, change.time.ToNanoseconds(), change.table_id))
        hand = self._hands.setdefault((change.table_id, change.hand_number), first)
        hand.starting_stacks[change.player_id] = change.starting_stack

    def end_round(self, hand_numbers: Mapping[str, int]) -> None:
        """Records these hands as one hand-for-hand round. First add all eliminations up to and including them."""
        self._rounds += 1
        for key in hand_numbers.items():
            if key in self._hands:
                self._hands[key].order = (self._rounds, 0, "")

    def ranking(self, players: Iterable[str]) -> list[list[str]]:
        """Returns the players from first place to last. Tied players share a list, in the order of `players`.

        Among players eliminated in one hand, the larger starting stack ranks higher (R44). In a hand-for-hand round,
        the best-ranked eliminated players of all tables tie, then the second best, and so on.
        """
        ranks = dict.fromkeys(players, (self._rounds + 1, 0, "", 0))
        for hand in self._hands.values():
            stacks = sorted(set(hand.starting_stacks.values()), reverse=True)
            for player, stack in hand.starting_stacks.items():
                ranks[player] = (*hand.order, -stacks.index(stack))

        best_first = sorted(ranks, key=lambda player: ranks[player], reverse=True)
        return [list(tied) for _, tied in groupby(best_first, key=ranks.get)]


def split(amount: int, shares: Sequence[int]) -> list[int]:
    """Splits `amount` in proportion to `shares`. The odd chips go to the first parts, one each."""
    parts = [amount * share // sum(shares) for share in shares]
    odd = amount - sum(parts)
    return [part + (index < odd) for index, part in enumerate(parts)]


def prizes(ranking: list[list[str]], pool: int, shares: Sequence[int]) -> Iterator[tuple[int, str, int]]:
    """Yields each player's place, ID and prize. Tied players split the prizes of the places that they cover."""
    by_place = split(pool, shares[: sum(map(len, ranking))])
    ahead = 0
    for tied in ranking:
        together = sum(by_place[ahead : ahead + len(tied)])
        for player, prize in zip(tied, split(together, [1] * len(tied)), strict=True):
            yield ahead + 1, player, prize
        ahead += len(tied)
