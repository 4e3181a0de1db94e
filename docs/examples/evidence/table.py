"""The chips and cards of a hand, at one point of its play."""

from collections import Counter

from .payments import Pot, low, pots_of, suit_place
from .protobuf import Message

THIRD, FIFTH, SEVENTH = 3, 5, 7


def clockwise(seats: list[int], first: int) -> list[int]:
    return sorted(seats, key=lambda seat: (seat < first, seat))


def bank_used_before(opened: Message) -> Counter[int]:
    """The milliseconds of the time bank that each seat has used in earlier hands."""
    return Counter({one.seat: one.bank_ms for one in opened.time_used})


class Table:
    """`known` has the known cards by position. Seats are always listed in seat order."""

    def __init__(self, opened: Message, known: dict[int, int]) -> None:
        self.known = known
        self.settings: Message = opened.settings
        self.rules: Message = opened.settings.rules
        self.brought: dict[int, int] = {one.seat: one.stack for one in opened.dealt_in}
        # The chips that are not in a pot.
        self.stacks = dict(self.brought)
        self.won: Counter[int] = Counter()
        self.bank_used = bank_used_before(opened)
        self.live = list(self.brought)
        self.shown: set[int] = set()
        self.street = THIRD

        # The seat that got each position, or None for the common card, in the order dealt.
        self.dealt: dict[int, int | None] = {}
        # The order that the cuts have given, if any.
        self.positions = b""
        self.opener: int | None = None
        # The street and the seat of each bet and raise.
        self.aggressors: list[tuple[int, int]] = []

    def with_chips(self) -> list[int]:
        """The live seats that are not all-in."""
        return [seat for seat in self.live if self.stacks[seat]]

    def pots(self) -> list[Pot]:
        return pots_of({seat: self.brought[seat] - stack for seat, stack in self.stacks.items()}, self.live)

    def deal(self, seat: int | None) -> int:
        """Gives the seat the position that is due (R47), and returns it."""
        position = len(self.dealt)
        if self.positions and seat:
            seats = list(self.brought)
            position = self.positions[len(self.positions_of(seat)) * len(seats) + seats.index(seat)]
        self.dealt[position] = seat
        return position

    def positions_of(self, seat: int) -> list[int]:
        """With that of the common card, if the seat is live."""
        return [at for at, owner in self.dealt.items() if owner == seat or (owner is None and seat in self.live)]

    def down_positions(self, seat: int) -> list[int]:
        own = [at for at, owner in self.dealt.items() if owner == seat]
        return own[:2] + own[6:]

    def cards_of(self, seat: int) -> list[int]:
        """Only those that are known."""
        return [self.known[at] for at in self.positions_of(seat) if at in self.known]

    def board(self, seat: int) -> list[int]:
        return [self.known[at] for at in self.positions_of(seat)[2:6]]

    def first_to_act(self) -> int:
        """R10, R11, R25 and R26. The seat may be all-in."""
        if self.street == THIRD:
            seats = {self.board(seat)[0]: seat for seat in self.live}
            return seats[max(seats, key=lambda card: (card // 4, -suit_place(card, self.rules.suit_order)))]
        return self.lowest_board()

    def lowest_board(self) -> int:
        return min(self.live, key=lambda seat: low(self.board(seat)))
