"""Cancellation and time limits with asyncio."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from .errors import RazzError, cancelled

T = TypeVar("T")


def retrieve_exception(task: asyncio.Future[Any]) -> None:
    """Marks a task's exception as seen, so that asyncio does not log it if the task was abandoned."""
    if not task.cancelled():
        task.exception()


class Scope:
    """The cancellation scope of one call or stream. It supports only one `wait` at a time."""

    def __init__(self, is_cancelled: bool) -> None:
        self.is_cancelled = is_cancelled
        # The gRPC call of the current attempt, kept so that it can be cancelled even while no task is reading it.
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
        """Calls `start` and awaits its result. After `limit` seconds, raises the error that `late` returns."""
        self.check()

        # Use a separate task, so that the CancelledError of a cancelled gRPC call does not reach the caller's task.
        work = asyncio.ensure_future(start())
        self._work = work
        work.add_done_callback(retrieve_exception)

        try:
            done, _ = await asyncio.wait([work], timeout=limit)
        finally:
            self._work = None
            was_running = work.cancel()
            if was_running:
                await asyncio.wait([work])

        self.check()
        if not done:
            raise late()
        return work.result()
