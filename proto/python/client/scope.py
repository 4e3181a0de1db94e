"""Cancellation and time limits with asyncio."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from .errors import RazzError, cancelled

T = TypeVar("T")


class Scope:
    """The life of one call or stream. It waits for one thing at a time."""

    def __init__(self, is_cancelled: bool) -> None:
        self.is_cancelled = is_cancelled
        # That of the present attempt. It must end also while nobody reads from it.
        self.call: Any = None
        self._work: asyncio.Future[Any] | None = None

    def cancel(self) -> None:
        self.is_cancelled = True
        if self._work:
            self._work.cancel()
        self.end_call()

    def end_call(self) -> None:
        if self.call:
            self.call.cancel()
            self.call = None

    def check(self) -> None:
        if self.is_cancelled:
            raise cancelled() from None

    async def wait(
        self, start: Callable[[], Awaitable[T]], limit: float | None = None, late: Callable[[], RazzError] = cancelled
    ) -> T:
        """Starts some work, and waits for it. After `limit` seconds, it raises the error of `late`."""
        self.check()
        # gRPC raises CancelledError for a cancelled call too. A task of its own keeps that from the caller's task.
        work = asyncio.ensure_future(start())
        self._work = work
        # Otherwise asyncio logs the error of abandoned work.
        work.add_done_callback(lambda ended: ended.cancelled() or ended.exception())
        try:
            done, _ = await asyncio.wait([work], timeout=limit)
        finally:
            self._work = None
            if work.cancel():
                await asyncio.wait([work])
        self.check()
        if not done:
            raise late()
        return work.result()
