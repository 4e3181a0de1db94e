"""A director's connection to the dealer, which outlasts any outage."""

import argparse
import re
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event

import grpc
from google.protobuf.message import Message

from ...log_entry_pb2 import WatchLogResponse
from ..calls import M
from ..errors import RazzError
from ..methods import Client
from ..reasons import Reason
from ..retry import FIRST_DELAY, MAX_DELAY, TRANSIENT


def is_transient(error: RazzError) -> bool:
    # An error without a reason comes from the network or a proxy.
    return error.reason is None or error.code in TRANSIENT


@contextmanager
def expecting(*reasons: Reason) -> Iterator[None]:
    """A refusal for one of these reasons only ends the block."""
    try:
        yield
    except RazzError as error:
        if error.reason not in reasons:
            raise


@contextmanager
def one_attempt(*expected: Reason) -> Iterator[None]:
    """For a loop that looks again before it retries. It goes on after a transient error, and after these reasons."""
    try:
        yield
    except RazzError as error:
        if not is_transient(error) and error.reason not in expected:
            raise
        time.sleep(0.2)


def renew_token_only(error: RazzError) -> None:
    if error.reason != "NOT_AUTHENTICATED":
        raise error


class Dealer(Client):
    """It retries a call until the dealer answers, and says so on stderr. A call with a `timeout` gets one attempt."""

    def __init__(
        self, address: str, *, token: Callable[[], str] | None = None, tls: grpc.ChannelCredentials | None = None
    ) -> None:
        """The address can also be a target of gRPC, such as `ipv4:10.0.0.1:50051,10.0.0.2:50051`."""
        is_url = re.match("https?://", address)
        url = address if is_url else "https://localhost" if tls else "http://localhost"
        super().__init__(url, token=token, tls=tls, timeout=10, on_retry=renew_token_only)
        if not is_url:
            self._link.target = address

    def _call(
        self, path: str, request: Message, response: type[M], timeout: float | None, stop: Event | None = None
    ) -> M:
        delay = FIRST_DELAY
        while True:
            try:
                # The request keeps its id, so nothing is done twice.
                return super()._call(path, request, response, timeout, stop)
            except RazzError as error:
                if timeout or not self._can_retry(error):
                    raise
                print(f"Retrying {type(request).__name__}: {error.code.name}", file=sys.stderr)
                if delay == FIRST_DELAY:
                    print(f"  {error.message}", file=sys.stderr)
            time.sleep(delay)
            delay = min(2 * delay, MAX_DELAY)

    def _can_retry(self, error: RazzError) -> bool:
        return is_transient(error) and not self._link.closed.is_set()

    def feed(self, token: str = "") -> Iterator[WatchLogResponse]:
        """The feed after the token, without gaps or repeats. Without a token it begins now."""
        while True:
            try:
                with self.watch_log(resume_token=token, from_now=True) as stream:
                    for message in stream:
                        token = message.resume_token
                        yield message
            except RazzError as error:
                if not self._can_retry(error):
                    raise
            time.sleep(0.2)


def add_access_options(parser: argparse.ArgumentParser) -> None:
    """The address and the options that `connect` reads."""
    parser.add_argument("address", help="the dealer, as in 127.0.0.1:50051, or https://HOST:PORT for TLS")
    group = parser.add_argument_group("access")
    group.add_argument("--token-file", type=Path, metavar="FILE", help="a token with the roles platform and cashier")
    group.add_argument("--ca", type=Path, metavar="FILE", help="use TLS, and trust the authorities in this PEM file")
    group.add_argument("--certificate", type=Path, metavar="FILE", help="a client certificate, instead of a token")
    group.add_argument("--certificate-key", type=Path, metavar="FILE", help="its private key")


def read_pem(path: Path) -> bytes:
    if b"-----BEGIN " not in (pem := path.read_bytes()):
        raise ValueError(f"{path} must be a PEM file")
    return pem


def connect(args: argparse.Namespace) -> Dealer:
    """The token's file is read again when the dealer refuses the token, so it can be renewed during a tournament."""
    if bool(args.certificate) != bool(args.certificate_key):
        raise ValueError("Give --certificate and --certificate-key together")
    ca, key, own = (read_pem(path) if path else None for path in (args.ca, args.certificate_key, args.certificate))
    tls = grpc.ssl_channel_credentials(ca, key, own) if ca or own else None
    return Dealer(args.address, token=args.token_file.read_text if args.token_file else None, tls=tls)
