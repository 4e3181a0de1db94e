"""Decides which errors to retry and when, following docs/api/libraries.md#errors-and-retries."""

import random

from grpc import StatusCode

from .errors import RazzError

FIRST_DELAY = 0.05
MAX_DELAY = 2.0
TRANSIENT = (StatusCode.UNAVAILABLE, StatusCode.DEADLINE_EXCEEDED, StatusCode.RESOURCE_EXHAUSTED)


class Backoff:
    """Exponential backoff for one series of consecutive failures."""

    def __init__(self, can_renew_token: bool) -> None:
        self._can_renew_token = can_renew_token
        self._has_renewed = False
        self._delay = FIRST_DELAY
        self.failures = 0

    def after(self, error: RazzError) -> float | None:
        """Returns the seconds to wait before retrying, or None to give up."""
        if error.code == StatusCode.UNAUTHENTICATED:
            # Renew the token only once: if the new one is rejected too, a third will not help.
            should_renew = self._can_renew_token and not self._has_renewed
            self._has_renewed = True
            return 0 if should_renew else None
        self._has_renewed = False

        # An error without a reason comes from the network or a proxy, and is always retried.
        if error.reason and error.code not in TRANSIENT:
            return None

        self.failures += 1
        delay = self._delay
        self._delay = min(delay * 2, MAX_DELAY)
        # Add jitter, so that clients do not all retry together after a dealer restarts.
        return max(delay, error.retry_after or 0) * random.uniform(1, 1.25)
