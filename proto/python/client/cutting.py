"""Implements `cut_decks` with threads, by running the state machine in `cutter.py`."""

from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from contextvars import copy_context
from functools import partial
from os import PathLike
from pathlib import Path
from queue import Empty, SimpleQueue
from secrets import token_bytes
from threading import Event, Thread

from ..watch_service_pb2 import WatchTableResponse
from .arguments import check_callback, check_path, lists_parameters, wrong_type
from .calls import Caller, Cancellation
from .cutter import CALL_SECONDS, CUT_BYTES, WATCH, Call, Cutter
from .errors import RazzError
from .receipts import Receipt, append, read

# The dealer's default limit on a player's concurrent calls.
MAX_CALLS = 16
# How often to poll the `stop` event, since a thread cannot wait on a queue and an event together.
POLL_SECONDS = 0.05

OnReceipt = Callable[[Receipt], object]
OnMiss = Callable[[Receipt, RazzError | None], object]
# A callback to run, an error to raise, or None when cutting has finished.
Report = Callable[[], object] | BaseException | None


def check_arguments(receipts: object, on_receipt: object, on_miss: object, *, can_await: bool) -> None:
    check_path("receipts", receipts)
    check_callback("on_receipt", on_receipt, can_await=can_await)
    check_callback("on_miss", on_miss, can_await=can_await)


class Reporter:
    """Queues the user's callbacks, so that a slow callback never delays a cut."""

    def __init__(self, put: Callable[[Report], None], on_receipt: OnReceipt | None, on_miss: OnMiss | None) -> None:
        self.put, self._on_receipt, self._on_miss = put, on_receipt, on_miss

    def saved(self, receipts: list[Receipt]) -> None:
        for receipt in receipts:
            if self._on_receipt:
                self.put(partial(self._on_receipt, receipt))
            if not receipt.opening:
                self.missed(receipt, None)

    def missed(self, receipt: Receipt | None, error: RazzError | None) -> None:
        if receipt and self._on_miss:
            self.put(partial(self._on_miss, receipt, error))


class CuttingCaller(Caller):
    @lists_parameters
    def cut_decks(
        self,
        table_id: str,
        player_id: str,
        *,
        receipts: str | PathLike[str],
        on_receipt: OnReceipt | None = None,
        on_miss: OnMiss | None = None,
        stop: Event | None = None,
    ) -> None:
        """Cuts the deck of every hand for a player until the table closes. The player need not be seated yet.

        receipts: The file to append receipts to. Check it with `razz-dealer verify --receipts`.
        on_receipt: Called with each receipt once it is on disk.
        on_miss: Called with each receipt that has no cut, and with the receipt and error of each failed `Cut` call.
        stop: Set this event to cancel the call. As with `close`, it then raises a `RazzError` with the code CANCELLED.

        The callbacks run in the calling thread, while other threads do the cutting. Raise an exception in a callback to
        abort the call.
        """
        check_arguments(receipts, on_receipt, on_miss, can_await=False)
        if stop and not hasattr(stop, "is_set"):
            raise wrong_type("stop", "a threading.Event", stop)

        cutter = Cutter(table_id, player_id)
        path = Path(receipts).absolute()
        cutter.remember(read(path))
        # Appending nothing makes an unwritable file fail before the first pledge.
        append(path, [])

        reports: SimpleQueue[Report] = SimpleQueue()
        reporter = Reporter(reports.put, on_receipt, on_miss)
        ending = Cancellation()
        # Each thread gets the caller's context, which has the current trace.
        watcher = Thread(target=copy_context().run, args=(self._cut_all, cutter, path, reporter, ending), daemon=True)
        watcher.start()

        try:
            while True:
                if stop and stop.is_set():
                    ending.set()
                try:
                    report = reports.get(timeout=POLL_SECONDS)
                except Empty:
                    continue

                if report is None:
                    return
                if isinstance(report, BaseException):
                    raise report
                report()
        finally:
            ending.set()
            watcher.join()

    def _cut_all(self, cutter: Cutter, path: Path, reporter: Reporter, ending: Cancellation) -> None:
        """Watches the table until it closes. For each message, saves the receipts and then starts the call."""
        # Calls run in a thread pool, so that a hanging call does not block the stream.
        senders = ThreadPoolExecutor(MAX_CALLS)
        try:
            with closing(self._watch_for(cutter, ending)) as messages:
                for message in messages:
                    step = cutter.on_message(message, token_bytes(CUT_BYTES))
                    if step.lines:
                        append(path, step.lines)
                    reporter.saved(step.receipts)

                    if step.error:
                        raise step.error
                    if step.call:
                        senders.submit(copy_context().run, self._send_for, cutter, step.call, reporter, ending)
                    if step.is_last:
                        break

            senders.shutdown()
            reporter.put(None)
        except BaseException as error:
            senders.shutdown(wait=False, cancel_futures=True)
            reporter.put(error)

    def _send_for(self, cutter: Cutter, call: Call, reporter: Reporter, ending: Cancellation) -> None:
        """Sends a cut or a pledge. Queues a permanent error, which `on_failure` raises, for `cut_decks`."""
        try:
            try:
                self._call(call.path, call.request, call.response, CALL_SECONDS, ending)
            except RazzError as error:
                reporter.missed(call.receipt, error)
                cutter.on_failure(call, error)
        except BaseException as error:
            reporter.put(error)

    def _watch_for(self, cutter: Cutter, ending: Cancellation) -> Generator[WatchTableResponse, None, None]:
        """Yields the table's messages, and opens a new stream after each error that the cutter allows."""
        while True:
            try:
                state = self._options.start_stream(WATCH, cutter.watch_request(), None)
                yield from self._resume(state, WatchTableResponse, ending)
            except RazzError as error:
                self._pause(error, cutter.delay_after(error), ending)
