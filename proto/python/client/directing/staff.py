"""Helpers for suspensions and the tournament clock."""

from collections.abc import Iterable

import razz.dealer.v1 as razz
from google.protobuf.field_mask_pb2 import FieldMask

from .connection import Dealer


def is_suspended(dealer: Dealer, player_id: str) -> bool:
    """Returns whether a player is suspended. Staff records are listed newest first, so the first match decides."""
    for record in dealer.each.list_staff_records(subject=player_id):
        if record.kind in (razz.STAFF_RECORD_KIND_PLAYER_SUSPENDED, razz.STAFF_RECORD_KIND_PLAYER_REINSTATED):
            return record.kind == razz.STAFF_RECORD_KIND_PLAYER_SUSPENDED
    return False


def stop_in_outages(dealer: Dealer, table_ids: Iterable[str]) -> bool:
    """Enables `stops_in_outage` at the tables. Returns True, which a director saves as its plan's `stops_clock`."""
    settings = razz.TableSettings(tournament=razz.Tournament(stops_in_outage=True))
    mask = FieldMask(paths=["tournament.stops_in_outage"])
    for table_id in table_ids:
        dealer.update_table(table_id=table_id, settings=settings, update_mask=mask, request_id="outages")
    return True
