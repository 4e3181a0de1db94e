"""Hand-for-hand play: deals one hand at a time at each table of a tournament, with its clock paused.

A tournament has a single pause state, which the director shares with staff. The staff records show who paused it. Each
step reads the dealer's state first and does only what is still missing, so it is safe to rerun after a crash.
"""

import time
from collections.abc import Iterable, Mapping
from itertools import takewhile

import razz.dealer.v1 as razz
from google.protobuf.duration_pb2 import Duration
from google.protobuf.field_mask_pb2 import FieldMask

from .connection import ATTEMPT_SECONDS, POLL_SECONDS, Dealer, one_attempt

# The prefix of this module's request IDs. A pause with any other request ID was requested by staff.
OURS = "hand-for-hand-"
PAUSED, RESUMED = razz.STAFF_RECORD_KIND_TOURNAMENT_PAUSED, razz.STAFF_RECORD_KIND_TOURNAMENT_RESUMED
OPEN = (razz.HAND_STATUS_PLAYING, razz.HAND_STATUS_PLAYED_OUT)


class Pauses:
    """Tracks a tournament's pauses and resumptions through the staff records of its tables."""

    def __init__(self, dealer: Dealer, table_ids: Iterable[str]) -> None:
        self._dealer, self._table_ids = dealer, set(table_ids)
        # The latest pause or resumption by anybody, and by staff. An empty record means that there was none.
        self.latest = razz.StaffRecord()
        self.latest_by_staff = razz.StaffRecord()

        newest = next(dealer.each.list_staff_records(page_size=1), None)
        self._read_up_to = newest.number if newest else 0
        for table_id in self._table_ids:
            self._note(dealer.each.list_staff_records(subject=table_id))

    def refresh(self) -> None:
        """Reads the new staff records. A single list covers all tables, so it is a consistent snapshot."""
        newest_first = self._dealer.each.list_staff_records()
        new = list(takewhile(lambda record: record.number > self._read_up_to, newest_first))
        if new:
            self._read_up_to = new[0].number
            self._note(new)

    def _note(self, records: Iterable[razz.StaffRecord]) -> None:
        for record in records:
            if record.kind not in (PAUSED, RESUMED) or record.subject not in self._table_ids:
                continue

            if record.number > self.latest.number:
                self.latest = record
            is_by_staff = not record.request_id.startswith(OURS)
            if is_by_staff and record.number > self.latest_by_staff.number:
                self.latest_by_staff = record


def end_own_pause(dealer: Dealer, table_ids: Iterable[str]) -> None:
    """Resumes the tournament if it is paused for hand-for-hand, and staff have not paused it too."""
    pauses = Pauses(dealer, table_ids)
    if pauses.latest.kind == PAUSED and pauses.latest_by_staff.kind != PAUSED:
        dealer.resume_tournament(table_id=pauses.latest.subject, reason="Hand-for-hand",
                                 request_id=f"{OURS}{pauses.latest.number}")


class HandForHand:
    """Runs hand-for-hand play, which can begin and end only once per tournament."""

    def __init__(self, dealer: Dealer, table_ids: Iterable[str], deal_after: Duration, stops_clock: bool) -> None:
        """Prepares hand-for-hand play. Nothing changes at the dealer until `begin`.

        table_ids: All of the tournament's tables, including closed ones, since staff can pause it through any table.
        stops_clock: Whether to pause the clock. With False, the levels keep running.
        """
        self.dealer, self.deal_after = dealer, deal_after
        self._pauses = Pauses(dealer, table_ids) if stops_clock else None

    def begin(self, table_ids: Iterable[str]) -> tuple[dict[str, int], dict[str, int]]:
        """Turns off automatic deals.

        Returns two dicts of hand numbers by table ID: each table's last hand, and the subset that is still open.
        """
        # Clear `deal_after` instead of relying on a pause, because staff can end a pause.
        tables = [self._set_deal_after(table_id, None, "begin") for table_id in table_ids]

        last_hands = {table.table_id: table.next_hand_number - 1 for table in tables}
        open_hands = {table.table_id: last_hands[table.table_id] for table in tables if table.hand.status in OPEN}
        return last_hands, open_hands

    def deal(self, hand_numbers: Mapping[str, int]) -> dict[str, int]:
        """Deals the given hand at each table, after waiting out any break, staff pause or stop of play.

        Returns the entries of `hand_numbers` whose tables had enough players.
        """
        time.sleep(self.deal_after.ToMilliseconds() / 1000)

        dealt = {}
        for table_id, number in hand_numbers.items():
            if self._deal(table_id, number):
                dealt[table_id] = number
        return dealt

    def end(self, table_ids: Iterable[str]) -> None:
        """Turns automatic deals back on and resumes the clock, unless staff have paused it."""
        for table_id in table_ids:
            self._set_clock(table_id, stopped=False)
            self._set_deal_after(table_id, self.deal_after, "end")

    def _set_deal_after(self, table_id: str, value: Duration | None, step: str) -> razz.Table:
        return self.dealer.update_table(table_id=table_id, settings=razz.TableSettings(deal_after=value),
                                        update_mask=FieldMask(paths=["deal_after"]), request_id=OURS + step).table

    def _deal(self, table_id: str, number: int) -> bool:
        """Keeps trying until the table has dealt this hand. Returns False if it has too few players."""
        while True:
            table = self.dealer.get_table(table_id=table_id).table
            if table.next_hand_number > number:
                return True
            if len(table.players) < 2:
                return False

            # Let the clock run during a break, which would otherwise never end.
            is_break = not table.level.HasField("stakes")
            staff_have_paused = self._set_clock(table_id, stopped=not is_break)
            if table.play_stopped:
                time.sleep(1)
                continue
            if staff_have_paused or is_break:
                time.sleep(POLL_SECONDS)
                continue

            with one_attempt("TOURNAMENT_PAUSED", "NOT_ENOUGH_PLAYERS", "HAND_ALREADY_DEALT"):
                self.dealer.deal(table_id=table_id, hand_number=number, during_pause=bool(self._pauses),
                                 request_id=f"{OURS}{number}", timeout=ATTEMPT_SECONDS)

    def _set_clock(self, table_id: str, *, stopped: bool) -> bool:
        """Pauses the clock if `stopped` or staff require it, and otherwise resumes it. Returns whether staff paused it.

        Rereads the staff records after each change, so a staff pause that lands just before our resume is restored.
        """
        if not self._pauses:
            return False

        while True:
            self._pauses.refresh()
            latest, by_staff = self._pauses.latest, self._pauses.latest_by_staff
            staff_have_paused = by_staff.kind == PAUSED
            must_stop = stopped or staff_have_paused
            is_stopped = latest.kind == PAUSED
            if is_stopped == must_stop:
                return staff_have_paused

            change = self.dealer.pause_tournament if must_stop else self.dealer.resume_tournament
            reason = by_staff.reason if staff_have_paused else "Hand-for-hand"
            with one_attempt():
                change(table_id=table_id, reason=reason, request_id=f"{OURS}{latest.number}", timeout=ATTEMPT_SECONDS)
