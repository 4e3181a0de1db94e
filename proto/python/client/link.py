"""Manages the connections and the token that calls use."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from threading import Event, RLock
from typing import Generic, TypeVar

import grpc

from ..server_service_pb2 import GetServerInfoResponse
from .address import Address
from .arguments import wrong_token
from .endpoints import Endpoint, Endpoints
from .errors import RazzError, cancelled, unpack
from .room import will_name_room_later

# The dealer's limit on concurrent streams per connection.
CALLS_PER_CONNECTION = 100

Headers = tuple[tuple[str, str], ...]
Channel = TypeVar("Channel")


@dataclass(eq=False)
class Connection(Generic[Channel]):
    endpoint: Endpoint
    channel: Channel
    calls: int = 0
    # A retired connection gets no new calls, and is closed when its last call ends.
    is_retired: bool = False
    # Whether the dealer must name its room before it gets a call on this connection.
    needs_room_check: bool = False


@dataclass
class Attempt(Generic[Channel]):
    """The connection and headers that one attempt of a call uses."""

    connection: Connection[Channel]
    token_headers: Headers
    table_id: str | None

    @property
    def headers(self) -> Headers:
        return (*self.token_headers, ("razz-table", self.table_id)) if self.table_id else self.token_headers

    @property
    def channel(self) -> Channel:
        return self.connection.channel


class Link(Generic[Channel]):
    """A connection pool that also caches the token.

    It never blocks, so the blocking and the async client share it. They fetch the token and close the channels.
    """

    def __init__(
        self,
        addresses: list[Address],
        has_token: bool,
        tls: grpc.ChannelCredentials | None,
        insecure_channel: Callable[..., Channel],
        secure_channel: Callable[..., Channel],
    ) -> None:
        self.closed = Event()
        self.endpoints = Endpoints(addresses, has_token, tls, self.closed)
        self._channel_makers = insecure_channel, secure_channel
        self.headers: Headers = ()

        self._connections: list[Connection[Channel]] = []
        # The lock is reentrant because the garbage collector can close an abandoned stream at any point.
        self._lock = RLock()

    def use_token(self, token: object) -> Headers:
        """Checks a token, and caches and returns its header."""
        if not isinstance(token, str):
            raise wrong_token("the result of the token function", "a str", token)

        token = token.lstrip("\ufeff").strip()
        if not token:
            raise ValueError("the token is empty. To call without one, pass token=None")
        if "\0" in token:
            raise ValueError("the token seems to come from a file in UTF-16: read it with razz.read_text(path)")
        if not re.fullmatch(r"[!-~]+", token):
            raise ValueError("the token must be one word of ASCII characters, without 'Bearer'")

        headers = self.headers = (("authorization", f"Bearer {token}"),)
        return headers

    def acquire(
        self, headers: Headers, table_id: str | None, failures: int, *, is_exclusive: bool = False
    ) -> Attempt[Channel]:
        """Begins an attempt on a connection to the table's dealer. An exclusive one is new, and gets no other calls."""
        endpoint = self.endpoints.choose(table_id, failures)
        with self._lock:
            if self.closed.is_set():
                raise cancelled()

            current = (each for each in self._connections if each.endpoint is endpoint and not each.is_retired)
            connection = next((each for each in current if each.calls < CALLS_PER_CONNECTION), None)
            if connection is None or is_exclusive:
                connection = Connection(endpoint, endpoint.open(*self._channel_makers), is_retired=is_exclusive)
                connection.needs_room_check = len(self.endpoints.all) > 1
                self._connections.append(connection)

            connection.calls += 1
            return Attempt(connection, headers, table_id)

    def check_room(self, attempt: Attempt[Channel], info: GetServerInfoResponse) -> None:
        """Raises a `RazzError` if the attempt's dealer, which has sent `info`, serves another room."""
        self.endpoints.require_same_room(attempt.connection.endpoint, info)
        attempt.connection.needs_room_check = will_name_room_later(info)

    def fail(self, attempt: Attempt[Channel], cause: grpc.RpcError | RazzError) -> RazzError:
        """Converts `cause` to a `RazzError`, and stops using the dealer, connection or token if it is to blame.

        Raises ValueError if the server lacks the TLS that the token needs, because no retry can change that.
        """
        error = cause if isinstance(cause, RazzError) else unpack(cause)
        endpoint = attempt.connection.endpoint
        if advice := endpoint.remedies.missing_tls(error):
            attempt.connection.is_retired = True
            raise ValueError(advice) from cause

        if endpoint.remedies.explain(error) and error is not cause:
            error.__cause__ = cause

        # Another call may have renewed the token already.
        has_current_token = self.headers is attempt.token_headers
        if error.code == grpc.StatusCode.UNAUTHENTICATED and has_current_token:
            self.headers = ()

        is_network_error = error.reason is None
        is_connection_full = error.reason == "OVERLOADED" and error.retry_after is None
        if is_network_error or is_connection_full:
            attempt.connection.is_retired = True

        # A dealer without its database keeps each call until the deadline, so the next call must not wait there too.
        is_down = is_network_error or error.code == grpc.StatusCode.DEADLINE_EXCEEDED
        if is_down or error.code == grpc.StatusCode.UNAVAILABLE:
            self.endpoints.suspect(endpoint, is_down=is_down)
        return error

    def release(self, attempt: Attempt[Channel]) -> bool:
        """Ends an attempt, and returns whether the caller must close its channel."""
        connection = attempt.connection
        with self._lock:
            connection.calls -= 1
            if connection.calls or not connection.is_retired:
                return False

            self._connections.remove(connection)
            return True

    def close(self) -> list[Channel]:
        """Rejects further attempts, and returns the channels for the caller to close."""
        with self._lock:
            self.closed.set()
            return [connection.channel for connection in list(self._connections)]
