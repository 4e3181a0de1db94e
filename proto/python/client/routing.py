"""Finds the table of a request, so that the client or a load balancer can send all its calls to the same dealer."""

import re
from collections import OrderedDict
from collections.abc import Iterator
from functools import cache
from threading import Lock
from typing import Any

from google.protobuf.message import Message

from ..watch_service_pb2 import WatchTableResponse

MAX_HANDS = 10_000
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Routes:
    """Maps recently used hands to their tables, to route requests that specify only a hand."""

    def __init__(self) -> None:
        # Table IDs by hand ID, least recently used first.
        self._tables: OrderedDict[str, str] = OrderedDict()
        self._lock = Lock()

    def table_of(self, request: Message) -> str | None:
        request_filter = getattr(request, "filter", None)
        table_id = getattr(request, "table_id", "") or getattr(request_filter, "table_id", "")
        hand_id = getattr(request, "hand_id", "").lower()
        with self._lock:
            if not table_id and hand_id in self._tables:
                self._tables.move_to_end(hand_id)
                table_id = self._tables[hand_id]

        # A malformed ID may be illegal in a header. The dealer then reports the invalid ID.
        return table_id.lower() if UUID.fullmatch(table_id.lower()) else None

    def learn(self, response: Message) -> None:
        """Remembers the table of each hand in a response."""
        for hand_id, table_id in hands_in(response):
            if UUID.fullmatch(hand_id) and UUID.fullmatch(table_id):
                with self._lock:
                    self._tables[hand_id] = table_id
                    self._tables.move_to_end(hand_id)
                    if len(self._tables) > MAX_HANDS:
                        self._tables.popitem(last=False)


def hands_in(message: Any) -> Iterator[tuple[str, str]]:
    """Yields the hand ID and table ID of each hand in a message."""
    if isinstance(message, WatchTableResponse):
        yield message.events_hand_id, message.table.table_id
    if has_both_ids(message.DESCRIPTOR):
        yield message.hand_id, message.table_id

    for name in fields_with_hands(message.DESCRIPTOR):
        value = getattr(message, name)
        is_repeated = not isinstance(value, Message)
        if is_repeated:
            for item in value:
                yield from hands_in(item)
        elif message.HasField(name):
            yield from hands_in(value)


@cache
def has_both_ids(descriptor: Any) -> bool:
    return "hand_id" in descriptor.fields_by_name and "table_id" in descriptor.fields_by_name


@cache
def fields_with_hands(descriptor: Any) -> list[str]:
    """Returns the names of the fields that can contain a hand ID with its table ID, at any depth."""
    nested = ((field.name, field.message_type) for field in descriptor.fields if field.message_type)
    return [name for name, kind in nested if has_both_ids(kind) or fields_with_hands(kind)]
