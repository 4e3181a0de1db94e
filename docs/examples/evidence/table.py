"""The chips and cards of a hand, at one point of its play."""

from collections import Counter

from .payments import Pot, low, pots_of, rank_of, suit_place
from .protobuf import Message

THIRD, FIFTH, SEVENTH = 3, 5, 7


def clockwise(seats: list[int], first: int) -> list[int]:
    """Returns the seats in order from `first`, followed by the lower ones."""
    return sorted(seats, key=lambda seat: (seat < first, seat))


def bank_used_before(opened: Message) -> Counter[int]:
    """The milliseconds of the time bank that each seat has used in earlier hands."""
    return Counter({one.seat: one.bank_ms for one in opened.time_used})


class Table:
    """The state of a hand. A position is a place in the deck, and `known` has the known cards by position.

    Seats are always listed in seat order.
    """

    def __init__(self, opened: Message, known: dict[int, int]) -> None:
        self.known = known
        self.settings: Message = opened.settings
        self.rules: Message = opened.settings.rules

        # The stack with which each seat began the hand.
        self.brought: dict[int, int] = {one.seat: one.stack for one in opened.dealt_in}
        # The chips that are not in a pot.
        self.stacks = dict(self.brought)
        self.won: Counter[int] = Counter()
        self.bank_used = bank_used_before(opened)

        # The seats that have not folded, and those that have shown their cards.
        self.live = list(self.brought)
        self.shown: set[int] = set()
        self.street = THIRD

        # The seat that got each position, or None for the common card, in the order dealt.
        self.dealt: dict[int, int | None] = {}
        # The positions in the order that the cuts have given. It is empty in a hand without a cut.
        self.positions = b""

        # The seat that has posted the bring-in.
        self.opener: int | None = None
        # The street and the seat of each bet and raise.
        self.aggressors: list[tuple[int, int]] = []

    def with_chips(self) -> list[int]:
        """The live seats that are not all-in."""
        return [seat for seat in self.live if self.stacks[seat]]

    def pots(self) -> list[Pot]:
        put_in = {seat: self.brought[seat] - stack for seat, stack in self.stacks.items()}
        return pots_of(put_in, self.live)

    def deal(self, seat: int | None) -> int:
        """Gives the seat the position that is due (R47), and returns it."""
        if self.positions and seat:
            # After a cut, each round of cards has a place for every seat that was dealt in, even if it has folded.
            seats = list(self.brought)
            rounds_dealt = len(self.positions_of(seat))
            position = self.positions[rounds_dealt * len(seats) + seats.index(seat)]
        else:
            position = len(self.dealt)

        self.dealt[position] = seat
        return position

    def positions_of(self, seat: int) -> list[int]:
        """Returns the positions of a seat's cards, including the common card if the seat is live."""
        owners = [seat, None] if seat in self.live else [seat]
        return [position for position, owner in self.dealt.items() if owner in owners]

    def down_positions(self, seat: int) -> list[int]:
        """Returns the positions of a seat's first, second and seventh cards."""
        own = [position for position, owner in self.dealt.items() if owner == seat]
        return own[:2] + own[6:]

    def cards_of(self, seat: int) -> list[int]:
        """Returns those of a seat's cards that are known."""
        return [self.known[position] for position in self.positions_of(seat) if position in self.known]

    def board(self, seat: int) -> list[int]:
        """Returns a seat's up cards, which are its third to sixth."""
        return [self.known[position] for position in self.positions_of(seat)[2:6]]

    def first_to_act(self) -> int:
        """Returns the seat that opens the street (R10, R11, R25, R26). It may be all-in."""
        if self.street == THIRD:
            return max(self.live, key=self.up_card_order)
        return self.lowest_board()

    def up_card_order(self, seat: int) -> tuple[int, int]:
        """Returns a sort key for a seat's first up card: by rank, and then by suit, with the highest last."""
        card = self.board(seat)[0]
        return rank_of(card), -suit_place(card, self.rules.suit_order)

    def lowest_board(self) -> int:
        return min(self.live, key=lambda seat: low(self.board(seat)))
