"""Runs calls, lists and streams with asyncio. The generated `async_methods.py` adds the typed methods."""

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Sequence
from contextlib import aclosing
from functools import partial
from inspect import isawaitable
from time import monotonic
from typing import Any, TypeVar
from weakref import WeakSet

import grpc
import grpc.aio
from google.protobuf.message import Message

from ..server_service_pb2 import GetServerInfoResponse
from ..wallet_service_pb2 import GetWalletResponse
from .address import list_addresses, parse_address
from .arguments import check_callback, check_token, lists_parameters
from .errors import RazzError, cancelled, silent
from .headers import HeaderSource, read_headers
from .link import Attempt, Headers, Link
from .options import Options, log_retry
from .pages import ListState
from .room import CHECK_SECONDS, GET_SERVER_INFO
from .routing import Routes
from .scope import Scope
from .state import CallState, StreamState
from .withdrawal import GET_WALLET

M = TypeVar("M", bound=Message)
C = TypeVar("C", bound="AsyncCaller")


class AsyncStream(AsyncIterator[M]):
    """An async iterator over a stream's messages.

    The stream opens at the first read, and closes when you leave its `async with` block.
    """

    def __init__(self, messages: AsyncGenerator[M, None], scope: Scope) -> None:
        self._messages, self._scope = messages, scope
        self._is_reading = self._was_interrupted = False

    async def __anext__(self) -> M:
        if self._is_reading:
            raise RuntimeError("another task reads this stream: give each task a stream of its own")
        # An interrupted generator just stops, so raise an error. Otherwise a partial export would look complete.
        if self._was_interrupted:
            raise cancelled()

        self._is_reading = True
        try:
            return await anext(self._messages)
        except (asyncio.CancelledError, RazzError, ValueError):
            self._was_interrupted = True
            raise
        finally:
            self._is_reading = False

    def cancel(self) -> None:
        """Cancels the stream from any task. The reader gets a `RazzError` with the code CANCELLED."""
        self._scope.cancel()

    async def aclose(self) -> None:
        """Closes the stream, like leaving its `async with` block. From any task but the reader, use `cancel`."""
        self.cancel()
        # Closing the generator releases the connection. If a task is reading, that task releases it instead.
        if not self._is_reading:
            await self._messages.aclose()

    async def __aenter__(self) -> "AsyncStream[M]":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()


class AsyncCaller:
    """The base class of `AsyncClient`. It holds the connections, and sends and retries each call."""

    @lists_parameters
    def __init__(
        self,
        address: str | Sequence[str] = "127.0.0.1:50051",
        *,
        token: str | Callable[[], str | Awaitable[str]] | None = None,
        tls: grpc.ChannelCredentials | None = None,
        timeout: float = 30,
        silence: float = 45,
        on_retry: Callable[[RazzError], object] | None = log_retry,
        headers: HeaderSource | None = None,
    ) -> None:
        """Creates a client, which connects at its first call and is then bound to that call's event loop.

        address: The dealer's HOST:PORT, or https://HOST:PORT for TLS. With a token, HOST:PORT beyond loopback means
            TLS too, and http://HOST:PORT turns it off. For several dealers, pass a list, or put commas between them.
        token: A token, or a function that returns one. The function is called again if the dealer rejects its token.
        tls: TLS credentials, to trust your own CA or to present a client certificate.
        timeout: The time limit for each call in seconds, including retries.
        silence: The number of seconds without a message after which a stream resumes on a new connection.
        on_retry: Called with the error before each retry. Raise an exception in it to abort the call.
        headers: Headers to add, or a function that returns them. It runs before each attempt, in the caller's context.

        `token` and `on_retry` may be async functions. They run in the event loop, so they must not block.
        """
        check_token(token, can_await=True)
        check_callback("on_retry", on_retry, can_await=True)

        has_token = token is not None
        addresses = [parse_address(each) for each in list_addresses(address)]
        self._link = Link(addresses, has_token, tls, grpc.aio.insecure_channel, grpc.aio.secure_channel)
        self._options = Options(timeout, silence, callable(token), headers)
        self._token, self._token_lock = token, asyncio.Lock()
        self._on_retry = on_retry or log_retry
        self._routes = Routes()
        self._scopes: WeakSet[Scope] = WeakSet()
        self._loop: asyncio.AbstractEventLoop | None = None

    async def close(self) -> None:
        """Cancels all calls and streams, and closes the connections."""
        for scope in list(self._scopes):
            scope.cancel()
        for channel in self._link.close():
            await channel.close(None)

    async def __aenter__(self: C) -> C:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def _scope(self) -> Scope:
        """Creates the cancellation scope for a call or stream, and registers it for `close`."""
        scope = Scope(self._link.closed.is_set())
        self._scopes.add(scope)
        return scope

    async def _authorize(self) -> Headers:
        """Returns the token's header, and fetches the token first if none is cached."""
        async with self._token_lock:
            if self._link.headers or self._token is None:
                return self._link.headers

            token = self._token() if callable(self._token) else self._token
            if isawaitable(token):
                token = await token
            return self._link.use_token(token)

    async def _acquire(self, request: Message, failures: int, scope: Scope, limit: float) -> Attempt[grpc.aio.Channel]:
        """Acquires a connection and a token for one attempt. Fetching the token may take `limit` seconds."""
        self._loop = self._loop or asyncio.get_running_loop()
        if self._loop is not asyncio.get_running_loop():
            raise RuntimeError("this client belongs to another event loop: make an AsyncClient for each loop")
        scope.check()

        headers = self._link.headers
        if not headers and self._token is not None:
            headers = await scope.wait(self._authorize, limit, late_token)
        return self._link.acquire(headers, self._routes.table_of(request), failures)

    async def _release(self, attempt: Attempt[grpc.aio.Channel], scope: Scope) -> None:
        scope.end_call()
        if self._link.release(attempt):
            await attempt.channel.close(None)

    async def _pause(self, error: RazzError, delay: float | None, scope: Scope) -> None:
        """Waits `delay` seconds before a retry, or raises `error` if `delay` is None."""
        scope.check()
        if delay is None:
            raise error

        async def report_and_sleep() -> None:
            if isawaitable(report := self._on_retry(error)):
                await report
            await asyncio.sleep(delay)

        await scope.wait(report_and_sleep)

    async def _call(self, path: str, request: Message, response: type[M], timeout: float | None) -> M:
        """Sends a unary call with retries."""
        state = self._options.start_call(request, timeout, monotonic())
        scope = self._scope()

        with state.reporting_outcome():
            while True:
                try:
                    await self._read_wallet(state, scope)
                    return await self._send(path, state.request, response, state, scope)
                except RazzError as error:
                    delay = state.resend_after(error, monotonic())
                    if delay is None:
                        await self._pause(error, state.delay_after(error, monotonic()), scope)
                    else:
                        await scope.wait(partial(asyncio.sleep, delay))

    async def _read_wallet(self, state: CallState, scope: Scope) -> None:
        """Reads the wallet if the call is a withdrawal that needs its `seq`."""
        if state.withdrawal and (request := state.withdrawal.wallet_request()):
            response = await self._send(GET_WALLET, request, GetWalletResponse, state, scope)
            state.withdrawal.on_wallet(response.wallet)

    async def _send(self, path: str, request: Message, response: type[M], state: CallState, scope: Scope) -> M:
        """Sends a unary call once, without retrying."""
        added = read_headers(self._options.headers)
        attempt = await self._acquire(request, state.failures, scope, state.deadline - monotonic())
        try:
            await self._check_room(attempt, added, state.deadline - monotonic(), scope)
            send: Any = attempt.channel.unary_unary(path, type(request).SerializeToString, response.FromString)
            call = scope.call = send(request, timeout=state.deadline - monotonic(), metadata=attempt.headers + added)
            answer: M | None = await scope.wait(lambda: call)
            return self._received(attempt, answer)
        except (grpc.RpcError, RazzError) as cause:
            error = self._link.fail(attempt, cause)
            raise error from error.__cause__
        finally:
            await self._release(attempt, scope)

    async def _check_room(self, attempt: Attempt[grpc.aio.Channel], added: Headers, limit: float, scope: Scope) -> None:
        """Asks a new connection's dealer for its room, and raises a `RazzError` if that is not the client's room."""
        if attempt.connection.needs_room_check:
            ask: Any = attempt.channel.unary_unary(GET_SERVER_INFO, bytes, GetServerInfoResponse.FromString)
            call = scope.call = ask(b"", timeout=limit, metadata=attempt.headers + added)
            info: GetServerInfoResponse | None = await scope.wait(lambda: call)
            self._link.check_room(attempt, self._received(attempt, info))

    async def _pages(self, path: str, request: Message, response: type[M], timeout: float | None) -> AsyncIterator[M]:
        state = ListState(request)
        while state.has_more:
            page = await self._call(path, request, response, timeout)
            state.on_page(page)
            yield page
        state.require_complete()

    def _items(self, items: AsyncGenerator[M, None]) -> AsyncIterator[M]:
        """Wraps `items` so that reads after a failure raise too. Otherwise a partial list would look complete."""
        return AsyncStream(items, self._scope())

    def _stream(self, path: str, request: Message, response: type[M], timeout: float | None) -> AsyncStream[M]:
        state = self._options.start_stream(path, request, timeout)
        scope = self._scope()
        return AsyncStream(self._resume(state, response, self._options.limit(timeout), scope), scope)

    async def _resume(
        self, state: StreamState, response: type[M], token_limit: float, scope: Scope
    ) -> AsyncGenerator[M, None]:
        """Yields a stream's messages, and reopens the stream after each error that allows a retry."""
        while not state.is_complete:
            try:
                async with aclosing(self._read(state, response, token_limit, scope)) as messages:
                    async for message in messages:
                        for ready in state.on_message(message):
                            yield ready
                        if state.is_complete:
                            return
                for ready in state.on_end():
                    yield ready
            except RazzError as error:
                for ready in state.on_error(error):
                    yield ready
                await self._pause(error, state.delay_after(error, monotonic()), scope)

    async def _read(
        self, state: StreamState, response: type[M], token_limit: float, scope: Scope
    ) -> AsyncGenerator[M, None]:
        """Opens the stream once and yields its messages. Time spent in the reader does not count as silence."""
        added = read_headers(self._options.headers)
        request = state.request
        attempt = await self._acquire(request, state.failures, scope, token_limit)
        try:
            await self._check_room(attempt, added, CHECK_SECONDS, scope)
            send: Any = attempt.channel.unary_stream(state.path, type(request).SerializeToString, response.FromString)
            call = scope.call = send(request, metadata=attempt.headers + added)

            while True:
                message = await scope.wait(call.read, state.silence, lambda: silent(state.silence))
                if message is grpc.aio.EOF:
                    return
                yield self._received(attempt, message)
        except StopAsyncIteration:
            # With an interceptor, `read` of an older grpcio raises this instead of returning EOF.
            return
        except (grpc.RpcError, RazzError) as cause:
            # Raise a cancellation before `fail` can retire the connection, which is still usable.
            scope.check()
            error = self._link.fail(attempt, cause)
            raise error from error.__cause__
        finally:
            await self._release(attempt, scope)

    def _received(self, attempt: Attempt[grpc.aio.Channel], message: M | None) -> M:
        # `grpc.aio` returns None instead of raising when it cannot decode a message.
        if message is None:
            raise RazzError(grpc.StatusCode.INTERNAL, "the answer could not be decoded")
        attempt.connection.endpoint.remedies.on_response()
        self._routes.learn(message)
        return message


def late_token() -> RazzError:
    return RazzError(grpc.StatusCode.DEADLINE_EXCEEDED, "the token did not come in time")
