"""Chooses the dealer for each attempt, following docs/api/libraries.md#several-dealers."""

import logging
from collections.abc import Callable
from threading import Event, RLock, Thread
from time import monotonic
from typing import TypeVar

import grpc

from ..server_service_pb2 import GetServerInfoResponse
from .address import Address
from .arguments import wrong_type
from .errors import RazzError
from .proxy import channel_options, split_target
from .remedies import CA_OPTION, CERTIFICATE_OPTION, Remedies
from .room import Room

OPTIONS = (
    # Without this option, all channels to the same address would share one connection.
    ("grpc.use_local_subchannel_pool", 1),
    # The history of a long hand can exceed the default limit of 4 MiB.
    ("grpc.max_receive_message_length", -1),
    ("grpc.http2.max_pings_without_data", 0),
)
PING_OPTIONS = ("grpc.keepalive_time_ms", "grpc.keepalive_timeout_ms", "grpc.http2.ping_timeout_ms")
# Pings detect a dead connection early enough for a call to retry before its deadline.
PING_MS = 10_000
# If another dealer can take over, a dead one must be noticed within a player's turn. This also limits connecting.
FAILOVER_MS = 2_000

# How long a dealer of another room gets no calls before it is asked again. Its operator may correct it.
EXCLUSION_SECONDS = 30

PROBE_INTERVAL = 1
# A `grpc.health.v1.HealthCheckRequest` for the dealer's readiness, and the response that means SERVING.
READINESS_REQUEST = b"\x0a\x1crazz.dealer.v1.DealerService"
SERVING = b"\x08\x01"

TLS_USAGE = f"For your own CA, pass {CA_OPTION}. For a public CA, https:// in the address is enough"

Channel = TypeVar("Channel")


class Endpoint:
    """The way to one dealer."""

    def __init__(
        self, address: Address, has_token: bool, tls: grpc.ChannelCredentials | None, has_alternative: bool
    ) -> None:
        self.target = address.target
        is_tls_for_token = has_token and address.scheme is None and not address.is_on_this_machine()
        has_tls = is_tls_for_token or address.scheme == "https"
        if tls and not isinstance(tls, grpc.ChannelCredentials):
            raise TypeError(f"{wrong_type('tls', 'channel credentials', tls)}. {TLS_USAGE}")
        if tls and not has_tls:
            raise ValueError("with tls, the address must begin with https://")

        self._tls = (tls or grpc.ssl_channel_credentials()) if has_tls else None
        self._has_alternative = has_alternative
        self.remedies = Remedies(has_tls, opt_out=f"http://{self.target}" if is_tls_for_token and not tls else None)
        self.is_down = False
        self.prober: Thread | None = None
        self.excluded_until = 0.0

    @property
    def is_excluded(self) -> bool:
        """Whether the dealer was recently found to serve another room."""
        return monotonic() < self.excluded_until

    def open(self, insecure_channel: Callable[..., Channel], secure_channel: Callable[..., Channel]) -> Channel:
        options: list[tuple[str, int | str]] = [*OPTIONS, *channel_options(self.target)]
        options += [(name, FAILOVER_MS if self._has_alternative else PING_MS) for name in PING_OPTIONS]
        if self._has_alternative:
            # Despite its name, the first option is the time limit for connecting. It does not cover the DNS lookup.
            options += [("grpc.min_reconnect_backoff_ms", FAILOVER_MS), ("grpc.dns_ares_query_timeout", FAILOVER_MS)]

        # gRPC would send a whole list of addresses as the host, which HTTP/2 servers reject.
        first, *others = split_target(self.target)
        if others and not self.target.startswith("unix"):
            options.append(("grpc.default_authority", first))

        if not self._tls:
            return insecure_channel(self.target, options)
        try:
            return secure_channel(self.target, self._tls, options)
        except TypeError as error:
            # gRPC does not check the types of the key and the certificate before this point.
            raise TypeError(f"tls: expected bytes, not a path or str, as in {CERTIFICATE_OPTION}") from error

    def is_ready(self) -> bool:
        """Runs a health check on a new connection. It blocks, so the async client calls it in a thread too."""
        with self.open(grpc.insecure_channel, grpc.secure_channel) as channel:
            check = channel.unary_unary("/grpc.health.v1.Health/Check", bytes, bytes)
            try:
                return bool(check(READINESS_REQUEST, timeout=FAILOVER_MS / 1000) == SERVING)
            except grpc.RpcError:
                return False


class Endpoints:
    """All dealers of a client. Every client with the same addresses chooses the same dealer for a table."""

    def __init__(
        self, addresses: list[Address], has_token: bool, tls: grpc.ChannelCredentials | None, closed: Event
    ) -> None:
        by_name = {address.target.lower(): address for address in addresses}
        self.all = [Endpoint(by_name[name], has_token, tls, len(by_name) > 1) for name in sorted(by_name)]
        self._closed = closed
        self._lock = RLock()
        self._room = Room()

    def choose(self, table_id: str | None, failures: int) -> Endpoint:
        """Returns the dealer for a call that has already failed `failures` times."""
        first = int(table_id[-8:], 16) % len(self.all) if table_id else 0
        in_order = self.all[first:] + self.all[:first]
        in_order = [endpoint for endpoint in in_order if not endpoint.is_excluded] or in_order

        # A forked process inherits which dealers are down, but not the threads that probe them.
        for endpoint in in_order:
            if endpoint.is_down:
                self.suspect(endpoint, is_down=False)

        # One failure does not move a table, but a dealer can be ready and still be too busy for this call.
        if ready := [endpoint for endpoint in in_order if not endpoint.is_down]:
            return ready[failures // 2 % len(ready)]
        return in_order[failures % len(in_order)]

    def require_same_room(self, endpoint: Endpoint, info: GetServerInfoResponse) -> None:
        """If the dealer serves another room, excludes it, and raises an error after which the call is retried."""
        if self._room.admit(endpoint.target, info):
            return

        problem = (
            f"the dealer at {endpoint.target} serves another room than this client's first dealer, so it gets no "
            "calls. All addresses of a client must lead to dealers of one Postgres database"
        )
        if not endpoint.is_excluded:
            logging.getLogger("razz.dealer").warning(problem)
        endpoint.excluded_until = monotonic() + EXCLUSION_SECONDS
        raise RazzError(grpc.StatusCode.UNAVAILABLE, problem)

    def suspect(self, endpoint: Endpoint, *, is_down: bool) -> None:
        """Probes a dealer until it is ready. No call waits for a dealer that may be dead."""
        if len(self.all) == 1:
            return

        with self._lock:
            endpoint.is_down |= is_down
            if not (endpoint.prober and endpoint.prober.is_alive()):
                endpoint.prober = Thread(target=self._probe, args=(endpoint,), daemon=True)
                endpoint.prober.start()

    def _probe(self, endpoint: Endpoint) -> None:
        # A dealer that has just lost its database still says that it is ready, so calls must not return at once.
        if endpoint.is_down:
            self._closed.wait(PROBE_INTERVAL)

        while not self._closed.is_set():
            endpoint.is_down = not endpoint.is_ready()
            self._closed.wait(PROBE_INTERVAL)

            with self._lock:
                if not endpoint.is_down:
                    endpoint.prober = None
                    return
