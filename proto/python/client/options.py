"""The options shared by the blocking and the async client."""

import logging

from google.protobuf.message import Message

from .arguments import seconds
from .errors import RazzError
from .headers import HeaderSource, check_header_source
from .state import CallState, StreamState


def log_retry(error: RazzError) -> None:
    logging.getLogger("razz.dealer").info("retrying after %s", error)


class Options:
    def __init__(
        self, timeout: float, silence: float, can_renew_token: bool, headers: HeaderSource | None = None
    ) -> None:
        check_header_source(headers)

        self.headers = headers
        self._timeout = seconds("timeout", timeout)
        self._silence = seconds("silence", silence)
        self._can_renew_token = can_renew_token

    def limit(self, timeout: float | None) -> float:
        """Returns a call's time limit in seconds: its own `timeout`, or else the client's."""
        return self._timeout if timeout is None else seconds("timeout", timeout)

    def start_call(self, request: Message, timeout: float | None, now: float) -> CallState:
        return CallState(request, now + self.limit(timeout), self._can_renew_token)

    def start_stream(self, path: str, request: Message, timeout: float | None) -> StreamState:
        return StreamState(path, request, self.limit(timeout), self._silence, self._can_renew_token)
