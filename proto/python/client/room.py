"""Keeps a client with several addresses in one room, following docs/api/libraries.md#dealers-of-another-room."""

from threading import Lock

from ..server_service_pb2 import DATABASE_TYPE_POSTGRES, DATABASE_TYPE_SQLITE, GetServerInfoResponse

GET_SERVER_INFO = "/razz.dealer.v1.ServerService/GetServerInfo"
# How long a stream waits for a dealer to name its room. A dealer that is starting delays a call by up to five seconds.
CHECK_SECONDS = 6


class Room:
    """The room of the first dealer that has responded."""

    def __init__(self) -> None:
        self._id = ""
        self._is_sqlite = False
        self._members: set[str] = set()
        self._lock = Lock()

    def admit(self, target: str, info: GetServerInfoResponse) -> bool:
        """Adds the dealer at `target` to the room, unless it serves another one. Returns whether it was added."""
        with self._lock:
            is_sqlite = self._is_sqlite or info.database_type == DATABASE_TYPE_SQLITE
            has_peers = any(member != target for member in self._members)
            # An empty room has no ID, and a dealer before 0.10.0 sends none.
            has_other_id = self._id and info.room_id and self._id != info.room_id
            if has_other_id or (is_sqlite and has_peers):
                return False

            self._id, self._is_sqlite = self._id or info.room_id, is_sqlite
            self._members.add(target)
            return True


def will_name_room_later(info: GetServerInfoResponse) -> bool:
    """Returns whether the dealer must be asked again, because its room is still empty and may have other dealers."""
    return info.database_type == DATABASE_TYPE_POSTGRES and not info.room_id
