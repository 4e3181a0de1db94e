"""A director's connection to the dealer, which retries through outages of any length."""

import argparse
import re
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from copy import copy
from functools import partial
from itertools import count
from pathlib import Path
from threading import Event
from typing import Any, TypeVar

import grpc
from google.protobuf.message import Message

from ...log_entry_pb2 import WatchLogResponse
from ...wallet_service_pb2 import DepositRequest, PayFromHouseRequest, PayFromPoolRequest
from ..address import Address, list_addresses, parse_address
from ..calls import M
from ..errors import RazzError
from ..methods import Client
from ..proxy import SCHEME
from ..reasons import Reason
from ..retry import FIRST_DELAY, MAX_DELAY, TRANSIENT
from ..text_files import read_pem, read_text
from ..withdrawal import DebitRequest

T = TypeVar("T")
PaymentRequest = DebitRequest | DepositRequest | PayFromHouseRequest | PayFromPoolRequest
ATTEMPT_SECONDS = 10
# The pause before a loop reads the dealer's state again, or reopens the feed.
POLL_SECONDS = 0.2


def is_transient(error: RazzError) -> bool:
    # An error without a reason comes from the network or a proxy.
    return error.reason is None or error.code in TRANSIENT


@contextmanager
def expecting(*reasons: Reason) -> Iterator[None]:
    """Suppresses a `RazzError` that has one of these reasons, like `contextlib.suppress`."""
    try:
        yield
    except RazzError as error:
        if error.reason not in reasons:
            raise


@contextmanager
def one_attempt(*expected: Reason) -> Iterator[None]:
    """Suppresses transient errors and the `expected` reasons, for a loop that rereads the state before it retries."""
    try:
        yield
    except RazzError as error:
        if not is_transient(error) and error.reason not in expected:
            raise
        time.sleep(POLL_SECONDS)


def renew_token_only(error: RazzError) -> None:
    """An `on_retry` callback that stops the client's own retries, except with a new token. `Dealer` does the rest."""
    if error.reason != "NOT_AUTHENTICATED":
        raise error


class Dealer(Client):
    """A client that retries each call until the dealer responds, and reports the retries on stderr.

    A call with an explicit `timeout` is attempted only once.
    """

    def __init__(
        self,
        address: str | Sequence[str],
        *,
        token: Callable[[], str] | None = None,
        tls: grpc.ChannelCredentials | None = None,
    ) -> None:
        """Creates a client. `address` may also be a gRPC target, such as `ipv4:10.0.0.1:50051,10.0.0.2:50051`."""
        self._bare_scheme = "https" if tls else None
        super().__init__(address, token=token, tls=tls, timeout=ATTEMPT_SECONDS, on_retry=renew_token_only)

    def _parse_addresses(self, addresses: str | Sequence[str]) -> list[Address]:
        # A gRPC target has commas of its own.
        is_target = isinstance(addresses, str) and SCHEME.match(re.sub("^https?://", "", addresses))
        return [self._parse_target(each) for each in ([str(addresses)] if is_target else list_addresses(addresses))]

    def _parse_target(self, address: str) -> Address:
        if not re.match("https?://", address.strip()):
            return Address(address.strip(), self._bare_scheme)

        scheme, _, target = address.partition("://")
        return Address(target, scheme) if SCHEME.match(target) else parse_address(address)

    def _call(
        self, path: str, request: Message, response: type[M], timeout: float | None, stop: Event | None = None
    ) -> M:
        # Every attempt sends the same `request_id`, so the command runs at most once.
        attempt = partial(super()._call, path, request, response, timeout, stop)
        return attempt() if timeout else self._retry(type(request), attempt)

    def _retry(self, request_type: type[Message], attempt: Callable[[], T]) -> T:
        delay = FIRST_DELAY
        while True:
            try:
                return attempt()
            except RazzError as error:
                if not self._can_retry(error):
                    raise
                print(f"Retrying {request_type.__name__}: {error.code.name}", file=sys.stderr)
                is_first_failure = delay == FIRST_DELAY
                if is_first_failure:
                    print(f"  {error.message}", file=sys.stderr)

            time.sleep(delay)
            delay = min(2 * delay, MAX_DELAY)

    def _can_retry(self, error: RazzError) -> bool:
        return is_transient(error) and not self._link.closed.is_set()

    def feed(self, token: str = "") -> Iterator[WatchLogResponse]:
        """Yields the feed after a resume token, without gaps or duplicates. Without a token, starts with new entries.
        """
        while True:
            try:
                with self.watch_log(resume_token=token, from_now=True) as stream:
                    for message in stream:
                        token = message.resume_token
                        yield message
            except RazzError as error:
                if not self._can_retry(error):
                    raise
            time.sleep(POLL_SECONDS)


class TournamentDealer(Dealer):
    """A `Dealer` that falls back to KEY~2, KEY~3 and so on if staff have already used an idempotency key.

    The sequence is deterministic, so a restarted director ends up with the same key.
    """

    # The prefix of the `reference` of every payment that the tournament itself makes.
    reference_prefix: str

    def _call(self, path: str, request: Any, response: type[M], timeout: float | None, stop: Event | None = None) -> M:
        key = getattr(request, "request_id", "")
        suffixes = count(2)
        while True:
            try:
                return super()._call(path, request, response, timeout, stop)
            except RazzError as error:
                if error.reason != "REQUEST_ID_REUSED":
                    raise
                if isinstance(request, PaymentRequest) and self._is_paid(request, error):
                    print(f"Another cashier has made the payment {key} of {request.player_id}", file=sys.stderr)
                    return response()

            print(f"Another caller has used the request id {request.request_id}", file=sys.stderr)
            request = copy(request)
            request.request_id = f"{key}~{next(suffixes)}"

    def _is_paid(self, request: PaymentRequest, error: RazzError) -> bool:
        """Returns whether the payment that already uses this key has the same amount.

        Raises `error` if that payment is the tournament's own.
        """
        signed_amount = -request.amount if isinstance(request, DebitRequest) else request.amount
        for transfer in self.each.list_transfers(player_id=request.player_id, currency=request.currency):
            is_foreign = not transfer.table_id and not transfer.reference.startswith(self.reference_prefix)
            if is_foreign and transfer.request_id == request.request_id:
                return transfer.amount == signed_amount
        raise error


def add_access_options(parser: argparse.ArgumentParser) -> None:
    """Adds the address argument and the access options that `connect` reads."""
    parser.add_argument("address", help="the dealer, as in 127.0.0.1:50051, or https://HOST:PORT for TLS. With a "
                        "token, an address beyond loopback means TLS unless it begins with http://. Separate several "
                        "dealers with commas")
    group = parser.add_argument_group("access")
    group.add_argument("--token-file", type=Path, metavar="FILE", help="a token with the roles platform and cashier")
    group.add_argument("--ca", type=Path, metavar="FILE", help="use TLS, and trust the authorities in this PEM file")
    group.add_argument("--certificate", type=Path, metavar="FILE", help="a client certificate, instead of a token")
    group.add_argument("--certificate-key", type=Path, metavar="FILE", help="its private key")


def connect(args: argparse.Namespace, *, tournament: str = "") -> Dealer:
    """Creates a `Dealer` from the arguments that `add_access_options` defines.

    The token file is read again whenever the dealer rejects the token, so you can renew it during a tournament.

    tournament: The tournament's name. If set, a call switches to another idempotency key when staff have already used
        its key, and a payment that a cashier has already made returns an empty response. The references of the
        tournament's payments must begin with "NAME: ".
    """
    if bool(args.certificate) != bool(args.certificate_key):
        raise ValueError("Give --certificate and --certificate-key together")

    ca = read_pem(args.ca) if args.ca else None
    key = read_pem(args.certificate_key) if args.certificate_key else None
    certificate = read_pem(args.certificate) if args.certificate else None
    tls = grpc.ssl_channel_credentials(ca, key, certificate) if ca or certificate else None
    token = (lambda: read_text(args.token_file)) if args.token_file else None

    dealer: Dealer
    if tournament:
        dealer = TournamentDealer(args.address, token=token, tls=tls)
        dealer.reference_prefix = f"{tournament}: "
    else:
        dealer = Dealer(args.address, token=token, tls=tls)

    # Make connection errors name the command's options instead of the library's.
    for endpoint in dealer._link.endpoints.all:
        endpoint.remedies.tls_option = "--ca"
        endpoint.remedies.ca_option = "--ca FILE"
        endpoint.remedies.certificate_option = "--certificate FILE --certificate-key FILE"
    return dealer
