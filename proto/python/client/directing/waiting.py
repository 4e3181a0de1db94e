"""Reports on stderr what a director waits for."""

import sys
import time
from collections.abc import Callable, Iterable

from .connection import Dealer
from .hand_for_hand import PAUSED, Pauses


class WaitReport:
    def __init__(self, dealer: Dealer, name: str, table_ids: Callable[[], Iterable[str]], seconds: float) -> None:
        """Prepares the report for the tournament `name`.

        table_ids: Returns the tournament's tables, which are not final until the registration has ended.
        seconds: The shortest time between two lookups.
        """
        self._dealer, self._name, self._table_ids, self._seconds = dealer, name, table_ids, seconds
        self._checked_at = time.monotonic()
        self._awaited = ""

    def update(self) -> None:
        """Looks up what the tournament waits for if a lookup is due, and prints it if it has changed."""
        if time.monotonic() - self._checked_at < self._seconds:
            return

        awaited = "the next hand to end"
        pause = Pauses(self._dealer, self._table_ids()).latest_by_staff
        if pause.kind == PAUSED:
            awaited = f"`razz-dealer resume`, because staff have paused it: {pause.reason}"
        if self._dealer.get_server_info().play_stopped:
            awaited = "`razz-dealer resume-play`, because play is stopped"

        if awaited != self._awaited:
            print(f"{self._name} waits for {awaited}", file=sys.stderr)
        self._checked_at = time.monotonic()
        self._awaited = awaited
