"""Follows the pages of a list, and remembers what the dealer left out of them."""

from typing import Any

from grpc import StatusCode

from .errors import RazzError

# The fields in which a page names what it omits, and their keys in the error's metadata.
DAMAGE_KEYS = {
    "damaged_hand_ids": "damagedHandIds",
    "damaged_table_ids": "damagedTableIds",
    "damaged_records": "damagedRecords",
}


class ListState:
    """The progress of one list. It does no I/O, so the blocking and the async client share it."""

    def __init__(self, request: Any) -> None:
        self._request = request
        self.has_more = True
        self._damaged: dict[str, list[str]] = {}
        self._unreadable_count = self._pending_count = 0

    def on_page(self, page: Any) -> None:
        """Points the request at the next page. A short or empty page is not the end."""
        self._request.page_token = page.next_page_token
        self.has_more = bool(page.next_page_token)

        for field, key in DAMAGE_KEYS.items():
            if omitted := getattr(page, field, None):
                self._damaged.setdefault(key, []).extend(omitted)

        # Every page of a report repeats its coverage.
        if coverage := getattr(page, "coverage", None):
            self._unreadable_count = max(self._unreadable_count, coverage.unreadable_count)
            self._pending_count = max(self._pending_count, coverage.pending_count)

    def require_complete(self) -> None:
        """Raises an error if any page was incomplete. Call it after the reader has had every item."""
        metadata = {key: ",".join(dict.fromkeys(omitted)) for key, omitted in self._damaged.items()}
        if self._unreadable_count:
            metadata["unreadableCount"] = str(self._unreadable_count)
        is_damaged = bool(metadata)
        if self._pending_count:
            metadata["pendingCount"] = str(self._pending_count)

        details = "; ".join(f"{key}: {value}" for key, value in metadata.items())
        if is_damaged:
            message = f"the list lacks what the dealer cannot read ({details}). Call Reconcile to find the cause"
            raise RazzError(StatusCode.DATA_LOSS, message, "RECORD_DAMAGED", metadata)
        if self._pending_count:
            message = f"the report has not counted all entries yet ({details}). Read it again later"
            raise RazzError(StatusCode.UNAVAILABLE, message, metadata=metadata)
