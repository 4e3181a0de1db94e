"""Carries out calls, lists and streams. The generated `methods.py` gives them names and types."""

import logging
import math
from collections.abc import Callable, Generator, Iterator, MutableSequence
from contextlib import closing, suppress
from threading import Event, Timer
from time import monotonic
from typing import Any, TypeVar
from uuid import uuid4

import grpc
from google.protobuf.message import Message

from .errors import RazzError, cancelled
from .link import Link
from .retry import Backoff

M = TypeVar("M", bound=Message)
C = TypeVar("C", bound="Caller")


def build(kind: type[M], request: M | None, /, **fields: Any) -> M:
    """A message that the library may change: a copy of `request`, in which `fields` are replaced."""
    message = kind()
    if request is not None:
        message.CopyFrom(request)
    for name, value in fields.items():
        if value is None:
            continue
        message.ClearField(name)
        # The errors of protobuf do not name the field.
        try:
            message.MergeFrom(kind(**{name: value}))
        except (TypeError, AttributeError) as error:
            expected = type_name(getattr(message, name))
            raise TypeError(f"{name}: expected {expected}, got {type_name(value)}: {error}") from None
        except ValueError as error:
            raise ValueError(f"{name}: {error}") from None
    return message


def type_name(value: object) -> str:
    return "list" if isinstance(value, MutableSequence) else type(value).__name__


def identify(request: Any) -> str | None:
    """Gives a command a `request_id` unless it has one. That of `GetEvidence` is in a nested message."""
    if hasattr(request, "request_id"):
        request.request_id = request.request_id or str(uuid4())
        return str(request.request_id)
    nested = (identify(value) for _, value in request.ListFields() if isinstance(value, Message))
    return next(filter(None, nested), None)


def seconds(name: str, value: float) -> float:
    if not 0 < value <= 86_400:
        raise ValueError(f"{name} must be above 0 and at most 86400 seconds, not {value}")
    return value


def log_retry(error: RazzError) -> None:
    logging.getLogger("razz.dealer").info("retrying after %s", error)


class Cancellation(Event):
    """Ends a stream, whether it waits for a message or for its next attempt."""

    call: grpc.RpcContext | None = None

    def set(self) -> None:
        super().set()
        if self.call:
            self.call.cancel()


class Stream(Iterator[M]):
    """The messages of a stream. It begins at the first read. Leaving a `with` block closes it."""

    def __init__(self, messages: Generator[M, None, None], cancellation: Cancellation) -> None:
        self._messages, self._cancellation = messages, cancellation

    def __next__(self) -> M:
        return next(self._messages)

    def cancel(self) -> None:
        """Any thread may call this. The reader gets a `RazzError` with the code CANCELLED."""
        self._cancellation.set()

    def __enter__(self) -> "Stream[M]":
        return self

    def __exit__(self, *_: object) -> None:
        self.cancel()
        # That returns the connection. It is refused while another thread reads, which then returns it.
        with suppress(ValueError):
            self._messages.close()


class Caller:
    def __init__(
        self,
        address: str = "127.0.0.1:50051",
        *,
        token: str | Callable[[], str] | None = None,
        tls: grpc.ChannelCredentials | None = None,
        timeout: float = 30,
        silence: float = 45,
        on_retry: Callable[[RazzError], object] = log_retry,
    ) -> None:
        """Connects at the first call.

        address: HOST:PORT, or https://HOST:PORT for TLS.
        token: A token, or a function that gives a fresh one. It is called again when the dealer refuses the last.
        tls: For your own authority, or a client certificate.
        timeout: The seconds for a call, with all its attempts.
        silence: After so many seconds without a message, a stream resumes on a new connection.
        on_retry: Gets each error that is retried. It can raise an exception to end the call.
        """
        self._link = Link(address, token, tls)
        self._timeout, self._silence = seconds("timeout", timeout), seconds("silence", silence)
        self._on_retry = on_retry

    def close(self) -> None:
        """Cancels all calls and streams, and closes the connections."""
        self._link.close()

    def __enter__(self: C) -> C:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _limit(self, timeout: float | None) -> float:
        return self._timeout if timeout is None else seconds("timeout", timeout)

    def _pause(self, error: RazzError, delay: float | None, deadline: float, stop: Event) -> None:
        """Waits for the next attempt, or raises the error if there is none."""
        if stop.is_set() or self._link.closed.is_set():
            raise cancelled() from None
        if delay is None or monotonic() + delay >= deadline:
            raise error
        self._on_retry(error)
        if stop.wait(delay):
            raise cancelled() from None

    def _call(self, path: str, request: Message, response: type[M], timeout: float | None) -> M:
        deadline, backoff = monotonic() + self._limit(timeout), Backoff(self._link.can_renew_token)
        request_id, is_unknown = identify(request), False
        try:
            while True:
                try:
                    with self._link.attempt() as (channel, headers):
                        send = channel.unary_unary(path, type(request).SerializeToString, response.FromString)
                        return send(request, timeout=deadline - monotonic(), metadata=headers)
                except RazzError as error:
                    error.request_id = request_id
                    is_unknown |= error.reason in (None, "OUTCOME_UNKNOWN", "INTERNAL")
                    self._pause(error, backoff.after(error), deadline, self._link.closed)
        except RazzError as error:
            error.request_id, error.outcome_unknown = request_id, is_unknown and request_id is not None
            raise

    def _pages(self, path: str, request: Any, response: type[M], timeout: float | None) -> Iterator[M]:
        while True:
            page: Any = self._call(path, request, response, timeout)
            request.page_token = page.next_page_token
            yield page
            # An empty page is not the end.
            if not request.page_token:
                return

    def _stream(self, path: str, request: Message, response: type[M], timeout: float | None) -> Stream[M]:
        stop = Cancellation()
        return Stream(self._resume(path, request, response, self._limit(timeout), stop), stop)

    def _resume(
        self, path: str, request: Any, response: type[Message], patience: float, stop: Cancellation
    ) -> Generator[Any, None, None]:
        name = path.rpartition("/")[2]
        backoff, deadline, can_repeat = Backoff(self._link.can_renew_token), math.inf, True
        while True:
            messages = self._read(path, request, response, stop)
            try:
                with closing(messages):
                    for message in held_back(messages) if name == "ExportHands" else messages:
                        backoff, deadline = Backoff(self._link.can_renew_token), math.inf
                        if name.startswith("Watch"):
                            # The address is right, so wait for the dealer through any outage.
                            patience = math.inf
                        if hasattr(request, "resume_token"):
                            request.resume_token = message.resume_token or request.resume_token
                        elif name != "Reconcile" or message.findings or message.currency_totals:
                            # Only progress may come twice.
                            can_repeat = False
                        yield message
                        if name == "Reconcile" and message.HasField("summary"):
                            return
                if name not in ("WatchTable", "WatchLog", "Reconcile"):
                    return
                raise RazzError(grpc.StatusCode.UNAVAILABLE, "the stream ended early")
            except RazzError as error:
                delay = backoff.after(error) if can_repeat else None
                # Each message of these has the whole state. The feed or an export would deliver everything twice.
                can_start_over = name in ("WatchTable", "WatchHand") and request.resume_token
                if error.reason == "RESUME_TOKEN_INVALID" and can_start_over:
                    request.resume_token, delay = "", 0
                deadline = min(deadline, monotonic() + patience)
                self._pause(error, delay, deadline, stop)

    def _read(
        self, path: str, request: Message, response: type[Message], stop: Cancellation
    ) -> Generator[Any, None, None]:
        """One attempt of a stream."""
        with self._link.attempt() as (channel, headers):
            send = channel.unary_stream(path, type(request).SerializeToString, response.FromString)
            call = stop.call = send(request, metadata=headers)
            # A stream that cannot resume has no heartbeat either.
            silence = self._silence if hasattr(request, "resume_token") else None
            try:
                while not stop.is_set():
                    if (message := receive(call, silence)) is None:
                        return
                    yield message
            except grpc.RpcError:
                if not stop.is_set():
                    raise
            finally:
                call.cancel()
        # Outside the attempt, because the connection is still good.
        raise cancelled()


def receive(call: Any, silence: float | None) -> Any:
    """The next message, or None at the end. Only this wait counts as silence, not the time that the reader takes."""
    if silence is None:
        return next(call, None)
    timer, began = Timer(silence, call.cancel), monotonic()
    timer.daemon = True
    timer.start()
    try:
        return next(call, None)
    except grpc.RpcError:
        if monotonic() - began >= silence:
            raise RazzError(grpc.StatusCode.UNAVAILABLE, f"the stream was silent for {silence} seconds") from None
        raise
    finally:
        timer.cancel()


def held_back(parts: Iterator[M]) -> Iterator[M]:
    """Gives the last part of an export only with its status. Resuming after that part would hide a DATA_LOSS."""
    held: list[M] = []
    try:
        for part in parts:
            yield from held
            held = [part]
    except RazzError as error:
        if error.reason:
            yield from held
        raise
    yield from held
