"""Keeps a running director from sending a decision from before a restore to the restored database."""

import time
from collections.abc import Callable, Container, Iterator
from copy import copy
from threading import Event

import razz.dealer.v1 as razz
from google.protobuf.message import Message

from ..calls import M
from ..methods import Each
from .connection import ATTEMPT_SECONDS, POLL_SECONDS, Dealer


class HandLostError(Exception):
    """A restore has removed a hand that the director waits for."""


class GuardedDealer(Dealer):
    """A `Dealer` whose calls raise RESUME_TOKEN_INVALID if the feed has lost anything that it has read or written.

    It remembers a resume token for the end of the feed. A dealer rejects that token if a restore has removed its entry,
    so the token is tried before each call.

    Read the feed with `entries`. Other streams and the lists of `each` are not checked. Use it from one thread only.
    """

    def __init__(self, dealer: Dealer, on_wait: Callable[[], None]) -> None:
        """Wraps `dealer`. `on_wait` is called before each `GetTable`, and after each message of the feed."""
        self._init_from(dealer)
        self._dealer, self._on_wait = dealer, on_wait

        # Hand numbers by table ID. `entries` raises `HandLostError` if a restore removes one of these hands.
        self.awaited_hands: dict[str, int] = {}
        # The resume tokens for the end of the feed at the last check, and for the last message that was read.
        self._end_token = ""
        self._read_token = ""
        self.end_of_feed()  # Sets the first `_end_token`.

    @property
    def each(self) -> Each:
        return self._dealer.each

    def end_of_feed(self) -> str:
        """Checks that the feed has lost nothing, and returns the resume token for its end."""
        self._retry(razz.WatchLogRequest, self._check_feed)
        return self._end_token

    def check_token(self, token: str) -> None:
        """Raises RESUME_TOKEN_INVALID if the feed has lost this position."""
        next(self._messages(token))

    def entries(self, token: str, table_ids: Container[str]) -> Iterator[razz.LogEntry]:
        """Yields all entries after a resume token. With an empty token, starts at the first entry.

        Raises ValueError at an unreadable entry that belongs to one of `table_ids`.
        """
        for message in self._messages(token):
            for entry in message.entries:
                if entry.unreadable.table_id in table_ids:
                    raise ValueError(f"Entry {entry.index} of the feed needs a repair: {entry.unreadable.text}")
                yield entry

    def _call(
        self, path: str, request: Message, response: type[M], timeout: float | None, stop: Event | None = None
    ) -> M:
        if isinstance(request, razz.GetTableRequest):
            self._on_wait()
        if isinstance(request, razz.PauseTournamentRequest | razz.ResumeTournamentRequest):
            request = copy(request)
            request.request_id = self._unused_pause_key(request.table_id, request.request_id)

        def attempt() -> M:
            self._check_feed()
            # With a timeout, the wrapped dealer makes one attempt. Its own retries would skip the check.
            answer = self._dealer._call(path, request, response, timeout or ATTEMPT_SECONDS, stop)

            # A second check moves `_end_token` past the entries that this call has added.
            may_have_written = "/Get" not in path
            if may_have_written:
                self._check_feed()
            return answer

        return attempt() if timeout else self._retry(type(request), attempt)

    def _unused_pause_key(self, table_id: str, key: str) -> str:
        """Returns `key`, extended until no staff record of the table has it.

        The keys of `HandForHand` contain the number of a staff record, which a restore can assign a second time.
        """
        used = {record.request_id for record in self.each.list_staff_records(subject=table_id) if record.request_id}
        while key in used:
            key += "+"
        return key

    def _messages(self, token: str) -> Iterator[razz.WatchLogResponse]:
        """Yields the feed after `token`, and checks for a restore each time that the stream opens."""
        while True:
            try:
                with self._dealer.watch_log(resume_token=token) as stream:
                    for number, message in enumerate(stream):
                        if number == 0:
                            self._check_feed()
                            self._check_hands()
                        token = self._read_token = message.resume_token
                        yield message
                        self._on_wait()
            except razz.RazzError as error:
                if not self._can_retry(error):
                    raise

            time.sleep(POLL_SECONDS)
            self._retry(razz.WatchLogRequest, self._check_feed)

    def _check_feed(self) -> None:
        """Raises RESUME_TOKEN_INVALID if a remembered position is lost, and otherwise remembers the feed's new end."""
        with self._dealer.watch_log(from_now=True) as stream:
            end = next(stream).resume_token

        for token in {self._end_token, self._read_token}:
            if token and token != end:
                with self._dealer.watch_log(resume_token=token) as stream:
                    next(stream)

        # The new end includes all that was read.
        self._end_token, self._read_token = end, ""

    def _check_hands(self) -> None:
        """Raises `HandLostError` if an awaited hand is gone. No token shows that, as open hands are not in the feed."""
        for table_id, number in self.awaited_hands.items():
            if self._dealer.get_table(table_id=table_id).table.next_hand_number <= number:
                raise HandLostError
