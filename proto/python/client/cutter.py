"""The state machine for "A cutting program" in docs/audit/cut-format.md.

A cut is a random secret, and its pledge is its hash. The player pledges before a hand, and sends the cut once the hand
has opened. Each hand gets a receipt, so that the player can later tell which hands the house has hidden or changed.

The state machine does no I/O and reads no clock, so the blocking and the async client share it.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from hashlib import sha256
from itertools import islice

from google.protobuf.message import Message
from grpc import StatusCode

from ..event_pb2 import GAME_EVENT_TYPE_SEAT_TAKEN
from ..fairness_service_pb2 import CutRequest, CutResponse, PledgeCutRequest, PledgeCutResponse
from ..hand_pb2 import Hand
from ..table_service_pb2 import TABLE_STATUS_CLOSED, TABLE_STATUS_OPEN, Table
from ..watch_service_pb2 import WatchTableRequest, WatchTableResponse
from .errors import RazzError
from .receipts import MAX_SEAT, PLAYER_ID, UUID, NotCounted, Receipt, is_count, is_valid, matches
from .retry import TRANSIENT

WATCH = "/razz.dealer.v1.WatchService/WatchTable"
# The timeout for `Cut` and `PledgeCut`. No hand waits longer than this for a cut.
CALL_SECONDS = 10
REWATCH_SECONDS = 1
CUT_BYTES = 32
OPENING_BYTES = 32
# How many unused cuts are kept.
MAX_UNUSED = 8
# How many hands one message may skip before cutting stops with an error.
MAX_NOT_SHOWN = 10_000


@dataclass(eq=False)
class Call:
    """A `Cut` or `PledgeCut` call for the client to send."""

    path: str
    request: Message = field(repr=False)
    response: type[Message]
    # The receipt of a `Cut` call, or None for `PledgeCut`.
    receipt: Receipt | None = None


@dataclass
class Step:
    """The effects of one message, in the order to apply them. The receipts must be on disk before the call starts."""

    receipts: list[Receipt]
    error: RazzError | None = None
    call: Call | None = None
    is_last: bool = False
    not_counted: NotCounted | None = None

    @property
    def lines(self) -> list[Receipt | NotCounted]:
        return [*self.receipts, self.not_counted] if self.not_counted else [*self.receipts]


def can_heal(error: RazzError) -> bool:
    """Returns whether the cause of an error can pass, so that cutting should continue."""
    is_barred = error.code in (StatusCode.PERMISSION_DENIED, StatusCode.UNAUTHENTICATED, StatusCode.UNIMPLEMENTED)
    return not is_barred and error.reason not in ("TABLE_NOT_FOUND", "RECORD_DAMAGED")


class Cutter:
    """Decides, for one player at one table, which receipts to save and which calls to send."""

    def __init__(self, table_id: str, player_id: str) -> None:
        if not matches(UUID, table_id):
            raise ValueError("table_id: expected a UUID in lower case, as a str")
        if not matches(PLAYER_ID, player_id):
            raise ValueError("player_id: expected 1 to 64 printable ASCII characters without spaces, as a str")
        self._table_id, self._player_id = table_id, player_id

        # The hand IDs and seats of the saved receipts, by hand number.
        self._noted: dict[int, set[tuple[str | None, int]]] = {}
        # The numbers of the hands that the player has cut.
        self._cut_numbers: set[int] = set()
        # The saved receipts that have an opening, by hand ID and then by opening.
        self._openings: dict[str | None, dict[str, Receipt]] = {}

        # The hand number and seat of the file's latest line, which the line for a range of uncounted hands repeats.
        self._last_line: tuple[int, int] | None = None
        # The first and last uncounted hand, kept here until there is a line to repeat.
        self._unsaved_range: tuple[int, int] | None = None

        # The unused cuts by pledge, oldest first.
        self._unused: dict[bytes, bytes] = {}
        # The pledge of the last cut that was sent.
        self._sent_pledge: bytes | None = None
        # The `PledgeCut` call for each hand number since the player sat down.
        self._pledges: dict[int, Call] = {}
        # The `PledgeCut` call that needs a retry.
        self._unanswered: Call | None = None

        # The state as of the previous message. Seat 0 means that the player is not seated.
        self._seat = 0
        self._latest_number = 0
        self._is_sitting_out = False
        self._has_watched = False

    def remember(self, receipts: Iterable[Receipt]) -> None:
        """Indexes the saved receipts of this player and table."""
        for receipt in receipts:
            if (receipt.table_id, receipt.player_id) != (self._table_id, self._player_id):
                continue

            self._last_line = receipt.hand_number, receipt.seat
            self._noted.setdefault(receipt.hand_number, set()).add((receipt.hand_id, receipt.seat))
            if receipt.opening:
                self._cut_numbers.add(receipt.hand_number)
            if opening := receipt.opening or receipt.other_opening:
                self._openings.setdefault(receipt.hand_id, {})[opening] = receipt

    def watch_request(self) -> WatchTableRequest:
        return WatchTableRequest(table_id=self._table_id, as_player=self._player_id)

    def delay_after(self, error: RazzError) -> float | None:
        """Returns the seconds to wait before reopening a failed stream, or None to give up."""
        return REWATCH_SECONDS if self._has_watched and can_heal(error) else None

    def on_failure(self, call: Call, error: RazzError) -> None:
        """Raises `error` if it is permanent, or else marks an unanswered pledge for a retry. Thread-safe."""
        if not can_heal(error):
            raise error
        is_pledge = call.receipt is None
        is_unanswered = error.outcome_unknown or error.code in TRANSIENT
        if is_pledge and is_unanswered:
            self._unanswered = call

    def on_message(self, message: WatchTableResponse, fresh: bytes) -> Step:
        """Returns the effects of a message. `fresh` must be 32 new random bytes, in case a new cut is needed."""
        table, hand = message.table, message.table.hand
        is_first_message = not self._has_watched
        self._has_watched = True

        previous_number = self._latest_number
        self._latest_number = max(hand.hand_number, table.next_hand_number - 1, 0)
        new_numbers = range(previous_number + 1, self._latest_number + 1)
        shown_number = hand.hand_number if self._is_shown(hand) else None

        step = self._note_hidden_hands(new_numbers, shown_number)
        if step.error:
            return step

        if shown_number is not None:
            self._cut_or_note(hand, fresh, step)
        self.remember(step.receipts)

        if not is_first_message:
            self._extend_range(new_numbers, shown_number)
            step.not_counted = self._take_range()

        shown_pledge = self._follow_seat(message)
        needs_pledge = self._seat != 0 and shown_pledge not in self._unused
        if needs_pledge and not step.call:
            step.call = self._pledge(table, fresh)

        step.is_last = table.status == TABLE_STATUS_CLOSED
        return step

    def _receipt(self, number: int, seat: int, hand: str | None = None) -> Receipt:
        return Receipt(table_id=self._table_id, hand_number=number, hand_id=hand, player_id=self._player_id, seat=seat)

    def _seat_in(self, hand: Hand) -> int | None:
        return next((player.seat for player in hand.players if player.player_id == self._player_id), None)

    def _is_shown(self, hand: Hand) -> bool:
        """Returns whether the hand fits a receipt. The dealer is not trusted, and a malformed hand counts as hidden."""
        seat = self._seat_in(hand)
        if seat is None:
            seat = 1  # The player is not dealt in. Any valid seat allows the other fields to be checked.

        has_valid_opening = not hand.HasField("cut") or len(hand.cut.opening) == OPENING_BYTES
        return has_valid_opening and is_valid(self._receipt(hand.hand_number, seat, hand.hand_id))

    def _note_hidden_hands(self, new_numbers: range, shown_number: int | None) -> Step:
        """Step 1: makes a receipt for each new hand that the player should have seen, but was not shown."""
        if not self._seat or self._is_sitting_out:
            return Step([])

        hidden = (number for number in new_numbers if number != shown_number and number not in self._noted)
        step = Step([self._receipt(number, self._seat) for number in islice(hidden, MAX_NOT_SHOWN)])

        has_more = next(hidden, None) is not None
        if has_more:
            jump = f"the hand number jumped from {new_numbers.start - 1} to {self._latest_number}"
            step.error = RazzError(StatusCode.DATA_LOSS, f"{jump}: more than {MAX_NOT_SHOWN} hands were not shown")
        return step

    def _cut_or_note(self, hand: Hand, fresh: bytes, step: Step) -> None:
        """Steps 2 and 3: adds a cut to `step` if the hand awaits one, or else receipts for what is new in the hand."""
        if seat := self._seat_in(hand):
            note = self._receipt(hand.hand_number, seat, hand.hand_id)
            step.call = self._cut(hand, note, fresh)
            if step.call and step.call.receipt:
                step.receipts.append(step.call.receipt)
                return

            is_noted = (hand.hand_id, seat) in self._noted.get(hand.hand_number, ())
            if not is_noted:
                step.receipts.append(note)

        step.receipts += self._other_opening(hand)

    def _extend_range(self, new_numbers: range, shown_number: int | None) -> None:
        """Step 4: adds the new hands that have no receipt to the range of uncounted hands."""
        first = next((number for number in new_numbers if number not in self._noted), None)
        if first is None:
            return
        last = next(number for number in reversed(new_numbers) if number not in self._noted)

        low, high = self._unsaved_range or (first, last)
        self._unsaved_range = min(low, first), max(high, last)

        # Hands that are hidden from a player who sits out are saved at once, even without a line to repeat.
        has_hidden_hand = first != shown_number or last != shown_number
        if self._is_sitting_out and has_hidden_hand and not self._last_line:
            self._last_line = first, self._seat

    def _take_range(self) -> NotCounted | None:
        """Returns the line for the range of uncounted hands and clears the range, if it can be saved yet."""
        if not self._last_line or not self._unsaved_range:
            return None

        number, seat = self._last_line
        low, high = self._unsaved_range
        self._unsaved_range = None
        return NotCounted(
            table_id=self._table_id,
            hand_number=number,
            player_id=self._player_id,
            seat=seat,
            not_counted_from=low,
            not_counted_to=high,
        )

    def _cut(self, hand: Hand, note: Receipt, fresh: bytes) -> Call | None:
        """Returns a `Cut` call if the hand awaits one of the unused cuts. No hand number is cut twice."""
        pledge = next((awaited.pledge for awaited in hand.cut.awaited if awaited.seat == note.seat), b"")
        if pledge not in self._unused or hand.hand_number in self._cut_numbers:
            return None

        cut = self._unused.pop(pledge)
        self._sent_pledge = pledge
        request = CutRequest(hand_id=hand.hand_id, player_id=self._player_id, cut=cut, next_pledge=self._keep(fresh))
        receipt = replace(note, opening=hand.cut.opening.hex(), pledge=pledge.hex())
        return Call("/razz.dealer.v1.FairnessService/Cut", request, CutResponse, receipt)

    def _other_opening(self, hand: Hand) -> list[Receipt]:
        """Returns a receipt if the dealer shows a new opening for a hand that the player has already cut."""
        known = self._openings.get(hand.hand_id)
        opening = hand.cut.opening.hex()
        if not known or not opening or opening in known:
            return []

        # Use the seat from the cut's receipt, because the second opening may omit the player.
        cut_receipt = next(iter(known.values()))
        return [replace(cut_receipt, opening=None, pledge=None, other_opening=opening)]

    def _follow_seat(self, message: WatchTableResponse) -> bytes | None:
        """Updates the player's seat and whether they sit out. Returns the pledge that the table shows for them."""
        player = next((player for player in message.table.players if player.player_id == self._player_id), None)
        seat = player.seat if player and is_count(player.seat, MAX_SEAT) else 0

        # A single message can cover the player both leaving and sitting down again.
        arrivals = (event.player_id for event in message.events if event.type == GAME_EVENT_TYPE_SEAT_TAKEN)
        if seat != self._seat or self._player_id in arrivals:
            self._pledges.clear()
        self._seat = seat

        # Sitting out counts only at cash tables, because a tournament deals in every player.
        is_tournament = message.table.HasField("level") or message.table.settings.HasField("tournament")
        self._is_sitting_out = bool(seat and player and player.sitting_out and not is_tournament)
        return player.cut_pledge if player else None

    def _pledge(self, table: Table, fresh: bytes) -> Call | None:
        """Step 5: returns the `PledgeCut` call for the next hand, if it is new or needs a retry."""
        number, time = table.next_hand_number, table.settings.cut_time
        # A `Cut` call that is still under way carries the next pledge itself.
        is_cutting = any(awaited.pledge == self._sent_pledge for awaited in table.hand.cut.awaited)
        takes_cuts = table.status == TABLE_STATUS_OPEN and (time.seconds > 0 or time.nanos > 0)
        if not takes_cuts or is_cutting or number in self._cut_numbers:
            return None

        if number not in self._pledges:
            request = PledgeCutRequest(table_id=self._table_id, player_id=self._player_id, pledge=self._keep(fresh))
            self._pledges[number] = Call("/razz.dealer.v1.FairnessService/PledgeCut", request, PledgeCutResponse)
        elif self._pledges[number] is not self._unanswered:
            return None

        self._unanswered = None
        return self._pledges[number]

    def _keep(self, cut: bytes) -> bytes:
        """Stores an unused cut, and returns its pledge."""
        pledge = sha256(b"razz.pledge.v1" + cut).digest()
        self._unused[pledge] = cut
        if len(self._unused) > MAX_UNUSED:
            oldest = next(iter(self._unused))
            del self._unused[oldest]
        return pledge
