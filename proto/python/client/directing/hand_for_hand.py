"""Deals one hand at a time at each table of a tournament, while its clock stands still.

A tournament has one pause, which the director shares with staff. The staff records tell whose it is. Each step looks
at the dealer first, and does only what is missing. So it can be repeated after a crash.
"""

import time
from collections.abc import Iterable, Mapping
from itertools import takewhile

import razz.dealer.v1 as razz
from google.protobuf.duration_pb2 import Duration
from google.protobuf.field_mask_pb2 import FieldMask

from .connection import Dealer, one_attempt

# Our request ids begin with this. All other pauses are those of staff.
OURS = "hand-for-hand-"
PAUSED, RESUMED = razz.STAFF_RECORD_KIND_TOURNAMENT_PAUSED, razz.STAFF_RECORD_KIND_TOURNAMENT_RESUMED
OPEN = (razz.HAND_STATUS_PLAYING, razz.HAND_STATUS_PLAYED_OUT)


class Pauses:
    """Follows the staff records of a tournament's tables."""

    def __init__(self, dealer: Dealer, table_ids: Iterable[str]) -> None:
        self._dealer, self._table_ids = dealer, set(table_ids)
        self.latest = self.latest_by_staff = razz.StaffRecord()
        self._read_up_to = next(dealer.each.list_staff_records(page_size=1), self.latest).number
        for table_id in self._table_ids:
            self._note(dealer.each.list_staff_records(subject=table_id))

    def refresh(self) -> None:
        """One list has the records of all tables, as of one moment."""
        newest_first = self._dealer.each.list_staff_records()
        if new := list(takewhile(lambda record: record.number > self._read_up_to, newest_first)):
            self._read_up_to = new[0].number
            self._note(new)

    def _note(self, records: Iterable[razz.StaffRecord]) -> None:
        for record in records:
            if record.kind not in (PAUSED, RESUMED) or record.subject not in self._table_ids:
                continue
            if record.number > self.latest.number:
                self.latest = record
            if record.number > self.latest_by_staff.number and not record.request_id.startswith(OURS):
                self.latest_by_staff = record


class HandForHand:
    """It can begin and end once in a tournament."""

    def __init__(self, dealer: Dealer, table_ids: Iterable[str], deal_after: Duration, stops_clock: bool) -> None:
        """Changes nothing yet.

        table_ids: All tables of the tournament. Staff can also pause it at a closed one.
        stops_clock: False for dealers that cannot pause yet. The levels then keep running.
        """
        self.dealer, self.deal_after = dealer, deal_after
        self._pauses = Pauses(dealer, table_ids) if stops_clock else None

    def begin(self, table_ids: Iterable[str]) -> tuple[dict[str, int], dict[str, int]]:
        """Stops the deals. Returns the number of each table's last hand, and those of them that are still open."""
        # A pause would not be enough, because staff can end it.
        tables = [self._set_deal_after(table_id, None, "begin") for table_id in table_ids]
        last = {table.table_id: table.next_hand_number - 1 for table in tables}
        return last, {table.table_id: last[table.table_id] for table in tables if table.hand.status in OPEN}

    def deal(self, hand_numbers: Mapping[str, int]) -> dict[str, int]:
        """Deals these hands, after any break or pause by staff. Returns those of the tables that had enough players."""
        time.sleep(self.deal_after.ToMilliseconds() / 1000)
        return {table_id: number for table_id, number in hand_numbers.items() if self._deal(table_id, number)}

    def end(self, table_ids: Iterable[str]) -> None:
        """The tables deal by themselves again. A pause by staff goes on."""
        for table_id in table_ids:
            self._set_clock(table_id, stopped=False)
            self._set_deal_after(table_id, self.deal_after, "end")

    def _set_deal_after(self, table_id: str, value: Duration | None, step: str) -> razz.Table:
        return self.dealer.update_table(table_id=table_id, settings=razz.TableSettings(deal_after=value),
                                        update_mask=FieldMask(paths=["deal_after"]), request_id=OURS + step).table

    def _deal(self, table_id: str, number: int) -> bool:
        while (table := self.dealer.get_table(table_id=table_id).table).next_hand_number <= number:
            if len(table.players) < 2:
                return False
            # A break would never end if its clock stood still.
            has_stakes = table.level.HasField("stakes")
            staff_have_paused = self._set_clock(table_id, stopped=has_stakes)
            if staff_have_paused or not has_stakes:
                time.sleep(0.2)
                continue
            with one_attempt("TOURNAMENT_PAUSED", "NOT_ENOUGH_PLAYERS", "HAND_ALREADY_DEALT"):
                self.dealer.deal(table_id=table_id, hand_number=number, during_pause=bool(self._pauses),
                                 request_id=f"{OURS}{number}", timeout=10)
        return True

    def _set_clock(self, table_id: str, *, stopped: bool) -> bool:
        """The clock stands still if we or staff want that. Returns whether staff do.

        It looks again after each change. So if staff pause just before we resume, their pause is restored.
        """
        while self._pauses:
            self._pauses.refresh()
            latest, by_staff = self._pauses.latest, self._pauses.latest_by_staff
            staff_have_paused = by_staff.kind == PAUSED
            must_stop = stopped or staff_have_paused
            if must_stop == (latest.kind == PAUSED):
                return staff_have_paused
            change = self.dealer.pause_tournament if must_stop else self.dealer.resume_tournament
            reason = by_staff.reason if staff_have_paused else "Hand-for-hand"
            with one_attempt():
                change(table_id=table_id, reason=reason, request_id=f"{OURS}{latest.number}", timeout=10)
        return False
