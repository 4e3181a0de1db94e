"""Implements `cut_decks` with asyncio, by running the state machine in `cutter.py`."""

import asyncio
from collections.abc import AsyncGenerator
from concurrent.futures import ThreadPoolExecutor
from contextlib import aclosing
from functools import partial
from inspect import isawaitable
from os import PathLike
from pathlib import Path
from secrets import token_bytes

from ..watch_service_pb2 import WatchTableResponse
from .arguments import lists_parameters
from .async_calls import AsyncCaller
from .cutter import CALL_SECONDS, CUT_BYTES, WATCH, Call, Cutter
from .cutting import OnMiss, OnReceipt, Report, Reporter, check_arguments
from .errors import RazzError
from .receipts import append, read


class AsyncCuttingCaller(AsyncCaller):
    @lists_parameters
    async def cut_decks(
        self,
        table_id: str,
        player_id: str,
        *,
        receipts: str | PathLike[str],
        on_receipt: OnReceipt | None = None,
        on_miss: OnMiss | None = None,
    ) -> None:
        """Cuts the deck of every hand for a player until the table closes. The player need not be seated yet.

        receipts: The file to append receipts to. Check it with `razz-dealer verify --receipts`.
        on_receipt: Called with each receipt once it is on disk.
        on_miss: Called with each receipt that has no cut, and with the receipt and error of each failed `Cut` call.

        The callbacks may be async, and must not block. They run in the calling task, while other tasks do the cutting.
        Raise an exception in a callback to abort the call.
        """
        check_arguments(receipts, on_receipt, on_miss, can_await=True)
        cutter = Cutter(table_id, player_id)
        path = Path(receipts).absolute()

        reports: asyncio.Queue[Report] = asyncio.Queue()
        reporter = Reporter(reports.put_nowait, on_receipt, on_miss)
        watcher = asyncio.create_task(self._cut_all(cutter, path, reporter))
        watcher.add_done_callback(lambda _: reporter.put(None))

        try:
            while (report := await reports.get()) is not None:
                if isinstance(report, BaseException):
                    raise report
                if isawaitable(result := report()):
                    await result
            watcher.result()  # Raises the watcher's error, if it failed.
        finally:
            watcher.cancel()
            await asyncio.gather(watcher, return_exceptions=True)

    async def _cut_all(self, cutter: Cutter, path: Path, reporter: Reporter) -> None:
        """Watches the table until it closes. For each message, saves the receipts and then starts the call."""
        # Each call runs in a separate task, so that a hanging call does not block the stream.
        senders: set[asyncio.Task[None]] = set()
        # Use a dedicated thread, because in the loop's default executor a receipt could queue behind unrelated work.
        disk = ThreadPoolExecutor(1)
        in_thread = partial(asyncio.get_running_loop().run_in_executor, disk)

        try:
            await in_thread(lambda: cutter.remember(read(path)))
            # Appending nothing makes an unwritable file fail before the first pledge.
            await in_thread(partial(append, path, []))

            async with aclosing(self._watch_for(cutter)) as messages:
                async for message in messages:
                    step = cutter.on_message(message, token_bytes(CUT_BYTES))
                    if step.lines:
                        await in_thread(partial(append, path, step.lines))
                    reporter.saved(step.receipts)

                    if step.error:
                        raise step.error
                    if step.call:
                        sender = asyncio.create_task(self._send_for(cutter, step.call, reporter))
                        senders.add(sender)
                        sender.add_done_callback(senders.discard)
                    if step.is_last:
                        break

            await asyncio.gather(*senders)
        finally:
            disk.shutdown(wait=False)
            for sender in senders:
                sender.cancel()
            await asyncio.gather(*senders, return_exceptions=True)

    async def _send_for(self, cutter: Cutter, call: Call, reporter: Reporter) -> None:
        """Sends a cut or a pledge. Queues a permanent error, which `on_failure` raises, for `cut_decks`."""
        try:
            try:
                await self._call(call.path, call.request, call.response, CALL_SECONDS)
            except RazzError as error:
                reporter.missed(call.receipt, error)
                cutter.on_failure(call, error)
        except Exception as error:
            reporter.put(error)

    async def _watch_for(self, cutter: Cutter) -> AsyncGenerator[WatchTableResponse, None]:
        """Yields the table's messages, and opens a new stream after each error that the cutter allows."""
        while True:
            try:
                async with self._stream(WATCH, cutter.watch_request(), WatchTableResponse, None) as stream:
                    async for message in stream:
                        yield message
            except RazzError as error:
                await self._pause(error, cutter.delay_after(error), self._scope())
