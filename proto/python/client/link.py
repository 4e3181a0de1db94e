"""Manages the connections and the token that calls use."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from threading import Event, RLock
from typing import Generic, TypeVar

import grpc

from .address import Address
from .arguments import wrong_token, wrong_type
from .errors import RazzError, cancelled, unpack
from .proxy import channel_options, split_target
from .remedies import CA_OPTION, CERTIFICATE_OPTION, Remedies

# The dealer's limit on concurrent streams per connection.
CALLS_PER_CONNECTION = 100
OPTIONS = (
    # Without this option, all channels to the same address would share one connection.
    ("grpc.use_local_subchannel_pool", 1),
    # The history of a long hand can exceed the default limit of 4 MiB.
    ("grpc.max_receive_message_length", -1),
    # Pings detect a dead connection early enough for a call to retry before its deadline.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
)

TLS_USAGE = f"For your own CA, pass {CA_OPTION}. For a public CA, https:// in the address is enough"

Headers = tuple[tuple[str, str], ...]
Channel = TypeVar("Channel")


@dataclass(eq=False)
class Connection(Generic[Channel]):
    channel: Channel
    calls: int = 0
    # A retired connection gets no new calls, and is closed when its last call ends.
    is_retired: bool = False


@dataclass
class Lease(Generic[Channel]):
    """The connection and headers that one attempt of a call uses."""

    connection: Connection[Channel]
    headers: Headers

    @property
    def channel(self) -> Channel:
        return self.connection.channel


class Link(Generic[Channel]):
    """A connection pool that also caches the token.

    It never blocks, so the blocking and the async client share it. They fetch the token and close the channels.
    """

    def __init__(
        self,
        address: Address,
        has_token: bool,
        tls: grpc.ChannelCredentials | None,
        insecure_channel: Callable[..., Channel],
        secure_channel: Callable[..., Channel],
    ) -> None:
        self.target = address.target
        is_tls_for_token = has_token and address.scheme is None and not address.is_on_this_machine()
        has_tls = is_tls_for_token or address.scheme == "https"
        if tls and not isinstance(tls, grpc.ChannelCredentials):
            raise TypeError(f"{wrong_type('tls', 'channel credentials', tls)}. {TLS_USAGE}")
        if tls and not has_tls:
            raise ValueError("with tls, the address must begin with https://")

        self._tls: grpc.ChannelCredentials | None = None
        if has_tls:
            self._tls = tls or grpc.ssl_channel_credentials()
        self._insecure_channel, self._secure_channel = insecure_channel, secure_channel
        self.headers: Headers = ()
        self.remedies = Remedies(has_tls, opt_out=f"http://{self.target}" if is_tls_for_token and not tls else None)

        self._connections: list[Connection[Channel]] = []
        # The lock is reentrant because the garbage collector can close an abandoned stream at any point.
        self._lock = RLock()
        self.closed = Event()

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

    def acquire(self, headers: Headers, *, is_exclusive: bool = False) -> Lease[Channel]:
        """Leases a connection. An exclusive one is new, and gets no other calls."""
        with self._lock:
            if self.closed.is_set():
                raise cancelled()

            usable = (each for each in self._connections if not each.is_retired and each.calls < CALLS_PER_CONNECTION)
            connection = next(usable, None)
            if connection is None or is_exclusive:
                connection = Connection(self._open(), is_retired=is_exclusive)
                self._connections.append(connection)

            connection.calls += 1
            return Lease(connection, headers)

    def _open(self) -> Channel:
        options: list[tuple[str, int | str]] = [*OPTIONS, *channel_options(self.target)]
        # gRPC would send a whole list of addresses as the host, which HTTP/2 servers reject.
        first, *others = split_target(self.target)
        if others and not self.target.startswith("unix"):
            options.append(("grpc.default_authority", first))

        if not self._tls:
            return self._insecure_channel(self.target, options)
        try:
            return self._secure_channel(self.target, self._tls, options)
        except TypeError as error:
            # gRPC does not check the types of the key and the certificate before this point.
            raise TypeError(f"tls: expected bytes, not a path or str, as in {CERTIFICATE_OPTION}") from error

    def fail(self, lease: Lease[Channel], cause: grpc.RpcError | RazzError) -> RazzError:
        """Converts `cause` to a `RazzError`, and stops using the connection or token if it is to blame.

        Raises ValueError if the server lacks the TLS that the token needs, because no retry can change that.
        """
        error = cause if isinstance(cause, RazzError) else unpack(cause)
        if advice := self.remedies.missing_tls(error):
            lease.connection.is_retired = True
            raise ValueError(advice) from cause

        if self.remedies.explain(error) and error is not cause:
            error.__cause__ = cause

        # Another call may have renewed the token already.
        has_current_token = self.headers is lease.headers
        if error.code == grpc.StatusCode.UNAUTHENTICATED and has_current_token:
            self.headers = ()

        is_network_error = error.reason is None
        is_connection_full = error.reason == "OVERLOADED" and error.retry_after is None
        if is_network_error or is_connection_full:
            lease.connection.is_retired = True
        return error

    def release(self, lease: Lease[Channel]) -> bool:
        """Ends a lease, and returns whether the caller must close its channel."""
        connection = lease.connection
        with self._lock:
            connection.calls -= 1
            if connection.calls or not connection.is_retired:
                return False

            self._connections.remove(connection)
            return True

    def close(self) -> list[Channel]:
        """Rejects further leases, and returns the channels for the caller to close."""
        with self._lock:
            self.closed.set()
            return [connection.channel for connection in list(self._connections)]
