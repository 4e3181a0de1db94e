"""Reads one attempt of a blocking stream, which instrumentation may have wrapped in a plain iterator."""

from collections.abc import Callable, Generator, Iterator
from contextvars import copy_context
from threading import Timer
from time import monotonic
from typing import Any

import grpc

from .errors import silent


class Reader:
    """An open stream. Any thread may call its `cancel`."""

    def __init__(self, messages: Iterator[Any], cancel: Callable[[], object]) -> None:
        self._messages, self.cancel = messages, cancel
        # OpenTelemetry's generator keeps its span current between messages. In the caller's own context, that span
        # would become the parent of unrelated calls.
        self._context = copy_context()

    def receive(self, silence: float | None) -> Any:
        """Returns the next message, or None at the end of the stream.

        Only this wait counts towards `silence`. The time that the caller spends between messages does not.
        """
        if silence is None:
            return self._next()

        began = monotonic()
        timer = Timer(silence, self.cancel)
        timer.daemon = True
        timer.start()

        try:
            return self._next()
        except (grpc.RpcError, ValueError):
            # gRPC raises ValueError if `cancel` closed the channel before the call began.
            if monotonic() - began >= silence:
                raise silent(silence) from None
            raise
        finally:
            timer.cancel()

    def close(self) -> None:
        """Ends the stream, and any span around it."""
        self.cancel()
        if isinstance(self._messages, Generator):
            self._context.run(self._messages.close)

    def _next(self) -> Any:
        return self._context.run(next, self._messages, None)
