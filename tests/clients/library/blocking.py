"""Gives the asyncio client the methods of the blocking one, so that both pass the same cases."""

import asyncio
from collections.abc import AsyncIterator, Callable
from inspect import isawaitable
from threading import Thread
from typing import Any

LOOP = asyncio.new_event_loop()
Thread(target=LOOP.run_forever, daemon=True).start()


def in_loop(function: Callable[..., Any], *arguments: Any, **keywords: Any) -> Any:
    async def call() -> Any:
        result = function(*arguments, **keywords)
        return await result if isawaitable(result) else result

    result = asyncio.run_coroutine_threadsafe(call(), LOOP).result()
    return Blocking(result) if isinstance(result, AsyncIterator) else result


class Blocking:
    """Wraps a client, its `each`, a list or a stream."""

    def __init__(self, inner: Any) -> None:
        self.inner = inner

    def __getattr__(self, name: str) -> Any:
        member = getattr(self.inner, name)
        return (lambda *values, **named: in_loop(member, *values, **named)) if callable(member) else Blocking(member)

    def __iter__(self) -> "Blocking":
        return self

    def __next__(self) -> Any:
        try:
            return in_loop(anext, self.inner)
        except StopAsyncIteration:
            raise StopIteration from None

    def __enter__(self) -> Any:
        return in_loop(self.inner.__aenter__)

    def __exit__(self, *error: object) -> None:
        in_loop(self.inner.__aexit__, *error)
