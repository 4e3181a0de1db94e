"""Suspensions and the clock, at dealers that may not have them yet."""

from collections.abc import Iterable

import razz.dealer.v1 as razz
from google.protobuf.field_mask_pb2 import FieldMask

from .connection import Dealer, expecting


def is_suspended(dealer: Dealer, player_id: str) -> bool:
    with expecting("METHOD_NOT_FOUND", "UPGRADE_NOT_FINISHED"):
        for record in dealer.each.list_staff_records(subject=player_id):
            if record.kind in (razz.STAFF_RECORD_KIND_PLAYER_SUSPENDED, razz.STAFF_RECORD_KIND_PLAYER_REINSTATED):
                return record.kind == razz.STAFF_RECORD_KIND_PLAYER_SUSPENDED
    return False


def stop_in_outages(dealer: Dealer, table_ids: Iterable[str]) -> bool:
    """Sets `stops_in_outage`. Returns False if the dealers cannot stop a clock yet.

    An older dealer refuses this update. It would ignore the setting in CreateTable, and a repeat of that call would
    then fail at a newer one.
    """
    settings = razz.TableSettings(tournament=razz.Tournament(stops_in_outage=True))
    mask = FieldMask(paths=["tournament.stops_in_outage"])
    with expecting("FIELD_INVALID", "UPGRADE_NOT_FINISHED"):
        for table_id in table_ids:
            dealer.update_table(table_id=table_id, settings=settings, update_mask=mask, request_id="outages")
        return True
    return False
