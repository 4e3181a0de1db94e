"""Runs blocking calls, lists and streams. The generated `methods.py` adds the typed methods."""

from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from sys import is_finalizing
from threading import Event, Lock
from time import monotonic
from typing import Any, TypeVar

import grpc
from google.protobuf.message import Message

from ..server_service_pb2 import GetServerInfoResponse
from ..wallet_service_pb2 import GetWalletResponse
from .address import Address, list_addresses, parse_address
from .arguments import check_callback, check_token, lists_parameters
from .errors import RazzError, cancelled
from .headers import HeaderSource, read_headers
from .link import Attempt, Headers, Link
from .options import Options, log_retry
from .pages import ListState
from .reading import Reader
from .room import CHECK_SECONDS, GET_SERVER_INFO
from .routing import Routes
from .state import CallState, StreamState
from .withdrawal import GET_WALLET

M = TypeVar("M", bound=Message)
C = TypeVar("C", bound="Caller")


class Cancellation(Event):
    """An event that cancels a stream, whether the stream is waiting for a message or for a retry."""

    reader: Reader | None = None

    def set(self) -> None:
        super().set()
        if self.reader:
            self.reader.cancel()


class Stream(Iterator[M]):
    """An iterator over a stream's messages.

    The stream opens at the first read, and closes when you leave its `with` block.
    """

    def __init__(self, messages: Generator[M, None, None], cancellation: Cancellation) -> None:
        self._messages, self._cancellation = messages, cancellation

    def __next__(self) -> M:
        return next(self._messages)

    def cancel(self) -> None:
        """Cancels the stream from any thread. The reader gets a `RazzError` with the code CANCELLED."""
        self._cancellation.set()

    def __enter__(self) -> "Stream[M]":
        return self

    def __exit__(self, *_: object) -> None:
        self.cancel()
        # Closing the generator releases the connection. If another thread is reading, `close` raises ValueError and
        # that thread releases the connection instead.
        with suppress(ValueError):
            self._messages.close()


class Caller:
    """The base class of `Client`. It holds the connections, and sends and retries each call."""

    @lists_parameters
    def __init__(
        self,
        address: str | Sequence[str] = "127.0.0.1:50051",
        *,
        token: str | Callable[[], str] | None = None,
        tls: grpc.ChannelCredentials | None = None,
        timeout: float = 30,
        silence: float = 45,
        on_retry: Callable[[RazzError], object] | None = log_retry,
        headers: HeaderSource | None = None,
    ) -> None:
        """Creates a client, which connects at its first call.

        address: The dealer's HOST:PORT, or https://HOST:PORT for TLS. With a token, HOST:PORT beyond loopback means
            TLS too, and http://HOST:PORT turns it off. For several dealers, pass a list, or put commas between them.
        token: A token, or a function that returns one. The function is called again if the dealer rejects its token.
        tls: TLS credentials, to trust your own CA or to present a client certificate.
        timeout: The time limit for each call in seconds, including retries.
        silence: The number of seconds without a message after which a stream resumes on a new connection.
        on_retry: Called with the error before each retry. Raise an exception in it to abort the call.
        headers: Headers to add, or a function that returns them. It runs before each attempt, in the caller's context.
        """
        check_token(token, can_await=False)
        check_callback("on_retry", on_retry, can_await=False)

        has_token = token is not None
        self._link = Link(self._parse_addresses(address), has_token, tls, grpc.insecure_channel, grpc.secure_channel)
        self._options = Options(timeout, silence, callable(token), headers)
        self._token, self._token_lock = token, Lock()
        self._on_retry = on_retry or log_retry
        self._routes = Routes()

    def _parse_addresses(self, addresses: str | Sequence[str]) -> list[Address]:
        return [parse_address(address) for address in list_addresses(addresses)]

    def _init_from(self, other: "Caller") -> None:
        """Takes the place of `__init__` in a wrapper that shares the connections, token and options of `other`."""
        self._link = other._link
        self._options = other._options
        self._token, self._token_lock = other._token, other._token_lock
        self._on_retry = other._on_retry
        self._routes = other._routes

    def close(self) -> None:
        """Cancels all calls and streams, and closes the connections."""
        for channel in self._link.close():
            channel.close()

    def __enter__(self: C) -> C:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _authorize(self) -> Headers:
        """Returns the token's header, and fetches the token first if none is cached."""
        with self._token_lock:
            cached = self._link.headers
            if cached or self._token is None:
                return cached

            token = self._token() if callable(self._token) else self._token
            return self._link.use_token(token)

    @contextmanager
    def _attempt(
        self, request: Message, failures: int, *, is_exclusive: bool = False
    ) -> Iterator[Attempt[grpc.Channel]]:
        """Provides the channel and headers for one attempt, and converts its gRPC errors to `RazzError`."""
        table_id = self._routes.table_of(request)
        attempt = self._link.acquire(self._authorize(), table_id, failures, is_exclusive=is_exclusive)
        try:
            yield attempt
        except (grpc.RpcError, RazzError) as cause:
            error = self._link.fail(attempt, cause)
            raise error from error.__cause__
        except ValueError:
            # gRPC raises ValueError if another thread has just closed the channel.
            if self._link.closed.is_set():
                raise cancelled() from None
            raise
        finally:
            if self._link.release(attempt):
                close_channel(attempt.channel)

    def _pause(self, error: RazzError, delay: float | None, stop: Event) -> None:
        """Waits `delay` seconds before a retry, or raises `error` if `delay` is None."""
        if stop.is_set() or self._link.closed.is_set():
            raise cancelled() from None
        if delay is None:
            raise error

        self._on_retry(error)
        if stop.wait(delay):
            raise cancelled() from None

    def _call(
        self, path: str, request: Message, response: type[M], timeout: float | None, stop: Event | None = None
    ) -> M:
        """Sends a unary call with retries. Setting `stop` prevents any further retry."""
        state = self._options.start_call(request, timeout, monotonic())
        stop = stop or self._link.closed

        with state.reporting_outcome():
            while True:
                try:
                    self._read_wallet(state)
                    return self._send(path, state.request, response, state)
                except RazzError as error:
                    delay = state.resend_after(error, monotonic())
                    if delay is None:
                        self._pause(error, state.delay_after(error, monotonic()), stop)
                    elif stop.wait(delay):
                        raise cancelled() from None

    def _read_wallet(self, state: CallState) -> None:
        """Reads the wallet if the call is a withdrawal that needs its `seq`."""
        if state.withdrawal and (request := state.withdrawal.wallet_request()):
            state.withdrawal.on_wallet(self._send(GET_WALLET, request, GetWalletResponse, state).wallet)

    def _send(self, path: str, request: Message, response: type[M], state: CallState) -> M:
        """Sends a unary call once, without retrying."""
        added = read_headers(self._options.headers)
        with self._attempt(request, state.failures) as attempt:
            self._check_room(attempt, added, state.deadline - monotonic())
            send = attempt.channel.unary_unary(path, type(request).SerializeToString, response.FromString)
            answer = send(request, timeout=state.deadline - monotonic(), metadata=attempt.headers + added)
            return self._received(attempt, answer)

    def _check_room(self, attempt: Attempt[grpc.Channel], added: Headers, limit: float) -> None:
        """Asks a new connection's dealer for its room, and raises a `RazzError` if that is not the client's room."""
        if attempt.connection.needs_room_check:
            ask = attempt.channel.unary_unary(GET_SERVER_INFO, bytes, GetServerInfoResponse.FromString)
            info = ask(b"", timeout=limit, metadata=attempt.headers + added)
            self._link.check_room(attempt, self._received(attempt, info))

    def _pages(self, path: str, request: Message, response: type[M], timeout: float | None) -> Iterator[M]:
        state = ListState(request)
        while state.has_more:
            page = self._call(path, request, response, timeout)
            state.on_page(page)
            yield page
        state.require_complete()

    def _stream(self, path: str, request: Message, response: type[M], timeout: float | None) -> Stream[M]:
        state = self._options.start_stream(path, request, timeout)
        stop = Cancellation()
        return Stream(self._resume(state, response, stop), stop)

    def _resume(self, state: StreamState, response: type[M], stop: Cancellation) -> Generator[M, None, None]:
        """Yields a stream's messages, and reopens the stream after each error that allows a retry."""
        while not state.is_complete:
            try:
                with closing(self._read(state, response, stop)) as messages:
                    for message in messages:
                        yield from state.on_message(message)
                        if state.is_complete:
                            return
                yield from state.on_end()
            except RazzError as error:
                yield from state.on_error(error)
                self._pause(error, state.delay_after(error, monotonic()), stop)

    def _read(self, state: StreamState, response: type[M], stop: Cancellation) -> Generator[M, None, None]:
        """Opens the stream once and yields its messages, without retrying."""
        with self._open_reader(state, response) as (attempt, reader), closing(reader):
            stop.reader = reader

            try:
                while not stop.is_set():
                    if (message := reader.receive(state.silence)) is None:
                        return
                    yield self._received(attempt, message)
            except (grpc.RpcError, ValueError):
                # gRPC raises ValueError if `stop` closed the channel before the call began.
                if not stop.is_set():
                    raise

        # Raise outside `_attempt`, so that the connection is not retired: it is still usable.
        raise cancelled()

    @contextmanager
    def _open_reader(self, state: StreamState, response: type[M]) -> Iterator[tuple[Attempt[grpc.Channel], Reader]]:
        """Starts one attempt of a stream in such a way that another thread can cancel it."""
        added = read_headers(self._options.headers)

        def start(attempt: Attempt[grpc.Channel]) -> Any:
            self._check_room(attempt, added, CHECK_SECONDS)
            send = attempt.channel.unary_stream(state.path, type(state.request).SerializeToString, response.FromString)
            return send(state.request, metadata=attempt.headers + added)

        with self._attempt(state.request, state.failures) as attempt:
            call = start(attempt)
            if hasattr(call, "cancel"):
                yield attempt, Reader(call, call.cancel)
                return
            del call

        # OpenTelemetry returns a generator instead of the call, and sends nothing before the first read. Only closing
        # the channel can interrupt such a read, so the stream needs a channel of its own.
        with self._attempt(state.request, state.failures, is_exclusive=True) as attempt:
            yield attempt, Reader(start(attempt), lambda: close_channel(attempt.channel))

    def _received(self, attempt: Attempt[grpc.Channel], message: M) -> M:
        attempt.connection.endpoint.remedies.on_response()
        self._routes.learn(message)
        return message


def close_channel(channel: grpc.Channel) -> None:
    # `close` waits for a thread of gRPC, which no longer runs when Python closes an abandoned stream at its exit.
    if not is_finalizing():
        channel.close()
