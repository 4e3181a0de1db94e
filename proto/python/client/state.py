"""What a call, a list or a stream does next. It has no I/O and no clock, so both clients use it."""

import logging
import math
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from google.protobuf.message import Message
from grpc import StatusCode

from .errors import RazzError
from .requests import identify
from .retry import Backoff


def within(delay: float | None, seconds_left: float) -> float | None:
    return delay if delay is not None and delay < seconds_left else None


class CallState:
    """The attempts of one call. It gives the request its id."""

    def __init__(self, request: Message, deadline: float, can_renew_token: bool) -> None:
        self.deadline = deadline
        self._backoff = Backoff(can_renew_token)
        self._request_id, self._is_unknown = identify(request), False

    def delay_after(self, error: RazzError, now: float) -> float | None:
        """The seconds until the next attempt. None if there must be none."""
        error.request_id = self._request_id
        self._is_unknown |= error.reason in (None, "OUTCOME_UNKNOWN", "INTERNAL")
        return within(self._backoff.after(error), self.deadline - now)

    @contextmanager
    def reporting_outcome(self) -> Iterator[None]:
        """Adds to the final error what its reader needs to repeat the command."""
        try:
            yield
        except RazzError as error:
            error.request_id = self._request_id
            error.outcome_unknown = self._is_unknown and self._request_id is not None
            raise


def turn_page(request: Any, page: Any) -> bool:
    """Makes the request ask for the next page, if there is one. A short or empty page is not the end."""
    for field in ("damaged_hand_ids", "damaged_table_ids"):
        if ids := getattr(page, field, None):
            logging.getLogger("razz").warning("a list is not complete: %s has %s", field, ", ".join(ids))
    request.page_token = page.next_page_token
    return bool(request.page_token)


class StreamState:
    """The attempts of one stream. Each `on_` method returns the messages that the reader gets now."""

    def __init__(self, path: str, request: Any, patience: float, silence: float, can_renew_token: bool) -> None:
        self.path, self.request = path, request
        self.is_complete = False
        self._can_resume = hasattr(request, "resume_token")
        # A stream that cannot resume has no heartbeat either.
        self.silence = silence if self._can_resume else None
        self._name = path.rpartition("/")[2]
        self._patience, self._can_renew_token = patience, can_renew_token
        self._backoff, self._deadline = Backoff(can_renew_token), math.inf
        self._can_repeat = True
        self._held: list[Any] = []

    def on_message(self, message: Any) -> list[Any]:
        if self._name != "ExportHands":
            return [self._deliver(message)]
        # The last part comes only with the status. Resuming after that part would hide a DATA_LOSS.
        ready = self._release()
        self._held = [message]
        return ready

    def on_end(self) -> list[Any]:
        """The status was OK. For a stream that must go on, this raises an error to retry."""
        if self._name in ("WatchTable", "WatchLog", "Reconcile"):
            raise RazzError(StatusCode.UNAVAILABLE, "the stream ended early")
        self.is_complete = True
        return self._release()

    def on_error(self, error: RazzError) -> list[Any]:
        if not error.reason:
            self._held = []
        return self._release()

    def delay_after(self, error: RazzError, now: float) -> float | None:
        """The seconds until the next attempt. None if there must be none."""
        delay = self._backoff.after(error) if self._can_repeat else None
        # Each message of these has the whole state. The feed or an export would deliver everything twice.
        can_start_over = self._name in ("WatchTable", "WatchHand") and self.request.resume_token
        if error.reason == "RESUME_TOKEN_INVALID" and can_start_over:
            self.request.resume_token, delay = "", 0
        self._deadline = min(self._deadline, now + self._patience)
        return within(delay, self._deadline - now)

    def _release(self) -> list[Any]:
        held, self._held = self._held, []
        return [self._deliver(message) for message in held]

    def _deliver(self, message: Any) -> Any:
        self._backoff, self._deadline = Backoff(self._can_renew_token), math.inf
        if self._name.startswith("Watch"):
            # The address is right, so wait for the dealer through any outage.
            self._patience = math.inf
        if self._can_resume:
            self.request.resume_token = message.resume_token or self.request.resume_token
        elif self._name != "Reconcile" or message.findings or message.currency_totals:
            # Only progress may come twice.
            self._can_repeat = False
        self.is_complete |= self._name == "Reconcile" and message.HasField("summary")
        return message
