"""The retry and resume logic of calls and streams.

It does no I/O and reads no clock, so the blocking and the async client share it.
"""

import math
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from google.protobuf.message import Message
from grpc import StatusCode

from .errors import RazzError
from .requests import identify
from .retry import Backoff
from .withdrawal import DebitRequest, Withdrawal


def within(delay: float | None, seconds_left: float) -> float | None:
    """Returns `delay`, or None if there is no time left for it."""
    if delay is not None and delay < seconds_left:
        return delay
    return None


class CallState:
    """The retry state of one call. Its constructor also generates a missing `request_id`."""

    def __init__(self, request: Message, deadline: float, can_renew_token: bool) -> None:
        self.deadline = deadline
        self._backoff = Backoff(can_renew_token)
        self._request_id = identify(request)
        self._may_have_run = False

        self.withdrawal: Withdrawal | None = None
        if isinstance(request, DebitRequest) and not request.HasField("expected_seq"):
            self.withdrawal = Withdrawal(request)
        # The message that each attempt sends.
        self.request: Message = self.withdrawal.request if self.withdrawal else request

    @property
    def failures(self) -> int:
        """The number of attempts that have failed in a row."""
        return self._backoff.failures

    def resend_after(self, error: RazzError, now: float) -> float | None:
        """Returns the seconds to wait before resending a withdrawal, or None if the error is one for the caller."""
        delay = self.withdrawal.resend_after(error) if self.withdrawal else None
        if delay is None:
            return None

        if now >= self.deadline:
            # As after any timeout, the caller must retry to learn the outcome.
            self._may_have_run = True
            raise RazzError(StatusCode.DEADLINE_EXCEEDED, "other transfers kept changing the wallet") from None
        return min(delay, (self.deadline - now) / 2)

    def delay_after(self, error: RazzError, now: float) -> float | None:
        """Returns the seconds to wait before retrying, or None to give up."""
        error.request_id = self._request_id
        if error.reason in (None, "OUTCOME_UNKNOWN", "INTERNAL"):
            self._may_have_run = True
        return within(self._backoff.after(error), self.deadline - now)

    @contextmanager
    def reporting_outcome(self) -> Iterator[None]:
        """Sets `request_id` and `outcome_unknown` on the final error, so that the caller can retry safely."""
        try:
            yield
        except RazzError as error:
            error.request_id = self._request_id
            error.outcome_unknown = self._may_have_run and self._request_id is not None
            raise


class StreamState:
    """The retry state of one stream. Each `on_` method returns the messages that are ready for the reader."""

    def __init__(self, path: str, request: Any, patience: float, silence: float, can_renew_token: bool) -> None:
        """`patience` is how many seconds to keep retrying, and `silence` how many to wait for a message."""
        self.path, self.request = path, request
        self.is_complete = False
        self._can_resume = hasattr(request, "resume_token")
        # Only resumable streams have a heartbeat, so the silence limit applies only to them.
        self.silence = silence if self._can_resume else None

        self._name = path.rpartition("/")[2]
        self._patience, self._can_renew_token = patience, can_renew_token
        self._backoff, self._deadline = Backoff(can_renew_token), math.inf
        self._can_repeat = True
        # The latest chunk of an export, if the reader does not have it yet.
        self._held: list[Any] = []

    @property
    def failures(self) -> int:
        """The number of attempts that have failed in a row."""
        return self._backoff.failures

    def on_message(self, message: Any) -> list[Any]:
        if self._name != "ExportHands":
            return [self._deliver(message)]

        # Hold back the last chunk until the status arrives, because resuming after that chunk would hide a DATA_LOSS.
        ready = self._release()
        self._held = [message]
        return ready

    def on_end(self) -> list[Any]:
        """Handles a stream that ended with the status OK. Raises a retryable error if it should have continued."""
        if self._name in ("WatchTable", "WatchLog", "Reconcile"):
            raise RazzError(StatusCode.UNAVAILABLE, "the stream ended early")
        self.is_complete = True
        return self._release()

    def on_error(self, error: RazzError) -> list[Any]:
        # After a network error, the resumed stream sends the held chunk again.
        if not error.reason:
            self._held = []
        return self._release()

    def delay_after(self, error: RazzError, now: float) -> float | None:
        """Returns the seconds to wait before retrying, or None to give up."""
        delay = self._backoff.after(error) if self._can_repeat else None

        # Only these two streams can restart without a token, because each message carries the full state. The feed or
        # an export would deliver everything twice.
        can_start_over = self._name in ("WatchTable", "WatchHand") and self.request.resume_token
        if error.reason == "RESUME_TOKEN_INVALID" and can_start_over:
            self.request.resume_token = ""
            delay = 0

        # The time for retries begins at the first error since the last message.
        self._deadline = min(self._deadline, now + self._patience)
        return within(delay, self._deadline - now)

    def _release(self) -> list[Any]:
        """Delivers the held chunk, if there is one."""
        held, self._held = self._held, []
        return [self._deliver(message) for message in held]

    def _deliver(self, message: Any) -> Any:
        """Records that the reader gets `message`, so that a retry continues after it. Returns the message."""
        self._backoff, self._deadline = Backoff(self._can_renew_token), math.inf
        if self._name.startswith("Watch"):
            # A message proves that the address is correct, so keep retrying through an outage of any length.
            self._patience = math.inf

        is_reconcile = self._name == "Reconcile"
        is_progress_update = is_reconcile and not message.findings and not message.currency_totals
        if self._can_resume:
            self.request.resume_token = message.resume_token or self.request.resume_token
        elif not is_progress_update:
            # Restarting would deliver this message twice, which is acceptable only for progress updates.
            self._can_repeat = False

        if is_reconcile and message.HasField("summary"):
            self.is_complete = True
        return message
