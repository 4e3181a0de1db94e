"""The state machine for "A cutting program" in docs/audit/cut-format.md.

It does no I/O and reads no clock, so the blocking and the async client share it.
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
from .receipts import PLAYER_ID, UUID, NotCounted, Receipt, is_count, is_valid, matches
from .retry import TRANSIENT

WATCH = "/razz.dealer.v1.WatchService/WatchTable"
# The timeout for `Cut` and `PledgeCut`. No hand waits longer than this for a cut.
CALL_SECONDS = 10
REWATCH_SECONDS = 1
MAX_UNUSED = 8
MAX_NOT_SHOWN = 10_000


@dataclass(eq=False)
class Call:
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
    is_barred = error.code in (StatusCode.PERMISSION_DENIED, StatusCode.UNAUTHENTICATED, StatusCode.UNIMPLEMENTED)
    return not is_barred and error.reason not in ("TABLE_NOT_FOUND", "RECORD_DAMAGED")


class Cutter:
    def __init__(self, table_id: str, player_id: str) -> None:
        if not matches(UUID, table_id):
            raise ValueError("table_id: expected a UUID in lower case, as a str")
        if not matches(PLAYER_ID, player_id):
            raise ValueError("player_id: expected 1 to 64 printable ASCII characters without spaces, as a str")
        self._table_id, self._player_id = table_id, player_id

        # An index of the saved receipts: the hand IDs and seats for each hand number, the hand numbers that were cut,
        # and the openings for each hand ID.
        self._noted: dict[int, set[tuple[str | None, int]]] = {}
        self._cut_numbers: set[int] = set()
        self._openings: dict[str | None, dict[str, Receipt]] = {}

        # The hand number and seat of the file's latest line. A range of uncounted hands must repeat them, so it stays
        # in `_range` until such a line exists.
        self._last_line: tuple[int, int] | None = None
        self._range: tuple[int, int] | None = None

        # The unused cuts by pledge, oldest first.
        self._unused: dict[bytes, bytes] = {}
        self._sent_pledge: bytes | None = None
        # The `PledgeCut` call for each hand number since the player sat down.
        self._pledges: dict[int, Call] = {}
        self._unanswered: Call | None = None

        # The state as of the previous message. Seat 0 means that the player is not seated.
        self._seat = self._latest = 0
        self._is_sitting_out = self._has_watched = False

    def remember(self, receipts: Iterable[Receipt]) -> None:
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
        if not call.receipt and (error.outcome_unknown or error.code in TRANSIENT):
            self._unanswered = call

    def on_message(self, message: WatchTableResponse, fresh: bytes) -> Step:
        """Returns the effects of a message. `fresh` must be 32 new random bytes, in case a new cut is needed."""
        table, hand = message.table, message.table.hand
        before = self._latest if self._has_watched else None
        self._has_watched = True

        seat = next((player.seat for player in hand.players if player.player_id == self._player_id), None)
        note = self._receipt(hand.hand_number, 1 if seat is None else seat, hand.hand_id)
        is_shown = is_valid(note) and (not hand.HasField("cut") or len(hand.cut.opening) == 32)
        shown = hand.hand_number if is_shown else None

        step = self._not_shown(table, shown)
        if step.error:
            return step

        if is_shown and seat and (cut := self._cut(hand, note, fresh)) and cut.receipt:
            step.call = cut
            step.receipts.append(cut.receipt)
        elif is_shown:
            if seat and (hand.hand_id, seat) not in self._noted.get(hand.hand_number, ()):
                step.receipts.append(note)
            step.receipts += self._other_opening(hand)
        self.remember(step.receipts)

        if before is not None:
            step.not_counted = self._not_counted(range(before + 1, self._latest + 1), shown)

        pledge = self._follow_seat(message)
        if not step.call and self._seat and pledge not in self._unused:
            step.call = self._pledge(table, fresh)
        step.is_last = table.status == TABLE_STATUS_CLOSED
        return step

    def _receipt(self, number: int, seat: int, hand: str | None = None) -> Receipt:
        return Receipt(table_id=self._table_id, hand_number=number, hand_id=hand, player_id=self._player_id, seat=seat)

    def _not_shown(self, table: Table, shown: int | None) -> Step:
        before, self._latest = self._latest, max(table.hand.hand_number, table.next_hand_number - 1, 0)
        since = range(before + 1, self._latest + 1) if self._seat and not self._is_sitting_out else ()
        missing = (number for number in since if number != shown and number not in self._noted)
        step = Step([self._receipt(number, self._seat) for number in islice(missing, MAX_NOT_SHOWN)])

        if next(missing, None):
            jump = f"the hand number jumped from {before} to {self._latest}"
            step.error = RazzError(StatusCode.DATA_LOSS, f"{jump}: more than {MAX_NOT_SHOWN} hands were not shown")
        return step

    def _not_counted(self, since: range, shown: int | None) -> NotCounted | None:
        if first := next((number for number in since if number not in self._noted), None):
            last = next(number for number in reversed(since) if number not in self._noted)
            low, high = self._range or (first, last)
            self._range = min(low, first), max(high, last)
            if self._is_sitting_out and not first == last == shown:
                self._last_line = self._last_line or (first, self._seat)

        if not self._last_line or not self._range:
            return None

        (number, seat), (low, high) = self._last_line, self._range
        self._range = None
        return NotCounted(
            table_id=self._table_id,
            hand_number=number,
            player_id=self._player_id,
            seat=seat,
            not_counted_from=low,
            not_counted_to=high,
        )

    def _cut(self, hand: Hand, note: Receipt, fresh: bytes) -> Call | None:
        pledge = next((awaited.pledge for awaited in hand.cut.awaited if awaited.seat == note.seat), b"")
        if pledge not in self._unused or hand.hand_number in self._cut_numbers:
            return None

        cut, self._sent_pledge = self._unused.pop(pledge), pledge
        request = CutRequest(hand_id=hand.hand_id, player_id=self._player_id, cut=cut, next_pledge=self._keep(fresh))
        receipt = replace(note, opening=hand.cut.opening.hex(), pledge=pledge.hex())
        return Call("/razz.dealer.v1.FairnessService/Cut", request, CutResponse, receipt)

    def _other_opening(self, hand: Hand) -> list[Receipt]:
        known, opening = self._openings.get(hand.hand_id), hand.cut.opening.hex()
        if not known or not opening or opening in known:
            return []

        # Use the seat from the cut's receipt, because the second opening may omit the player.
        return [replace(next(iter(known.values())), opening=None, pledge=None, other_opening=opening)]

    def _follow_seat(self, message: WatchTableResponse) -> bytes | None:
        """Returns the pledge that the table shows for the player."""
        player = next((player for player in message.table.players if player.player_id == self._player_id), None)
        seat = player.seat if player and is_count(player.seat, 8) else 0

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
        number, time = table.next_hand_number, table.settings.cut_time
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
            del self._unused[next(iter(self._unused))]
        return pledge
