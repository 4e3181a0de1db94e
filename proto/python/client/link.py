"""What each attempt needs: a connection and a token."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from threading import Event, Lock, RLock

import grpc

from .errors import RazzError, cancelled, unpack

# The dealer allows this many streams on a connection.
CALLS_PER_CONNECTION = 100
OPTIONS = (
    # Otherwise all channels to one address share a connection.
    ("grpc.use_local_subchannel_pool", 1),
    # The history of a long hand can pass the default of 4 MiB.
    ("grpc.max_receive_message_length", -1),
    # Pings find a dead connection while a call still has time for a retry.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
)

Headers = tuple[tuple[str, str], ...]


@dataclass(eq=False)
class Connection:
    channel: grpc.Channel
    calls: int = 0
    is_retired: bool = False


class Link:
    def __init__(
        self, address: str, token: str | Callable[[], str] | None, tls: grpc.ChannelCredentials | None
    ) -> None:
        parts = re.fullmatch(r"(?:(https?)://)?([\w.-]+|\[[\w:.]+\])(:\d+)?/?", address)
        if not parts or not (parts[1] or parts[3]):
            raise ValueError(f"the address must be HOST:PORT or https://HOST:PORT, not {address!r}")
        if tls and parts[1] != "https":
            raise ValueError("with tls, the address must begin with https://")
        self._tls = (tls or grpc.ssl_channel_credentials()) if parts[1] == "https" else None
        self._target = parts[2] + (parts[3] or (":443" if self._tls else ":80"))
        self._token = token
        self._headers: Headers = ()
        self._token_lock = Lock()
        self._connections: list[Connection] = []
        # Reentrant, because the garbage collector can end an abandoned stream at any point.
        self._lock = RLock()
        self.closed = Event()
        self.can_renew_token = callable(token)

    @contextmanager
    def attempt(self) -> Iterator[tuple[grpc.Channel, Headers]]:
        """Lends a connection and a token. If one of them causes a failure, it is not lent again."""
        headers = self._authorize()
        connection = self._acquire()
        try:
            yield connection.channel, headers
        except (grpc.RpcError, RazzError) as cause:
            error = cause if isinstance(cause, RazzError) else unpack(cause)
            if error.code == grpc.StatusCode.UNAUTHENTICATED and self._headers is headers:
                self._headers = ()
            if error.reason is None or (error.reason == "OVERLOADED" and error.retry_after is None):
                connection.is_retired = True
            raise error from None
        except ValueError:
            # That is how gRPC refuses a channel that another thread has just closed.
            if self.closed.is_set():
                raise cancelled() from None
            raise
        finally:
            self._release(connection)

    def close(self) -> None:
        with self._lock:
            self.closed.set()
            connections = list(self._connections)
        for connection in connections:
            connection.channel.close()

    def _authorize(self) -> Headers:
        with self._token_lock:
            headers = self._headers
            if not headers and self._token is not None:
                token = (self._token() if callable(self._token) else self._token).strip()
                if not re.fullmatch(r"[!-~]+", token):
                    raise ValueError("the token must be one word of ASCII characters, without 'Bearer'")
                headers = self._headers = (("authorization", f"Bearer {token}"),)
            return headers

    def _acquire(self) -> Connection:
        with self._lock:
            if self.closed.is_set():
                raise cancelled()
            usable = (each for each in self._connections if not each.is_retired and each.calls < CALLS_PER_CONNECTION)
            connection = next(usable, None)
            if connection is None:
                connection = Connection(
                    grpc.secure_channel(self._target, self._tls, OPTIONS)
                    if self._tls
                    else grpc.insecure_channel(self._target, OPTIONS)
                )
                self._connections.append(connection)
            connection.calls += 1
            return connection

    def _release(self, connection: Connection) -> None:
        with self._lock:
            connection.calls -= 1
            if connection.calls or not connection.is_retired:
                return
            self._connections.remove(connection)
        connection.channel.close()
