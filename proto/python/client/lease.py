"""Keeps the platform's lease, following docs/api/tables.md#when-your-platform-is-down."""

import asyncio
import logging
from threading import Thread
from time import monotonic

from ..server_service_pb2 import RenewLeaseRequest, RenewLeaseResponse
from .async_cutting import AsyncCuttingCaller
from .cutting import CuttingCaller

RENEW_LEASE = "/razz.dealer.v1.ServerService/RenewLease"
INTERVAL = 1
# A renewal lasts 3 seconds. If a dealer hangs, this leaves time to renew through another one.
RENEWAL_TIMEOUT = 1.5


def log_failure(error: Exception) -> None:
    logging.getLogger("razz.dealer").warning("the lease was not renewed: %s", error)


class LeaseKeeper(CuttingCaller):
    _renewals: Thread | None = None

    def keep_lease(self) -> None:
        """Renews the lease now, and then each second in a thread until the client is closed.

        Once the renewals stop, all clocks in the room wait. So call this only in a server that relays players' actions,
        and never in a script that exits. If the server forks, call it in each worker and not in their parent. Only the
        first renewal raises errors. Later ones are logged.
        """
        self._call(RENEW_LEASE, RenewLeaseRequest(), RenewLeaseResponse, None)
        # In a forked process, the parent's thread is not alive.
        if not (self._renewals and self._renewals.is_alive()):
            self._renewals = Thread(target=self._renew_until_closed, daemon=True)
            self._renewals.start()

    def _renew_until_closed(self) -> None:
        began = monotonic()
        while not self._link.closed.wait(began + INTERVAL - monotonic()):
            began = monotonic()
            try:
                self._call(RENEW_LEASE, RenewLeaseRequest(), RenewLeaseResponse, RENEWAL_TIMEOUT)
            except Exception as error:  # The functions `token`, `headers` and `on_retry` can raise anything.
                if not self._link.closed.is_set():
                    log_failure(error)


class AsyncLeaseKeeper(AsyncCuttingCaller):
    _renewals: "asyncio.Task[None] | None" = None

    async def keep_lease(self) -> None:
        """Renews the lease now, and then each second in a task until the client is closed.

        Once the renewals stop, all clocks in the room wait. So call this only in a server that relays players' actions,
        and never in a script that exits. Only the first renewal raises errors. Later ones are logged.
        """
        await self._call(RENEW_LEASE, RenewLeaseRequest(), RenewLeaseResponse, None)
        self._renewals = self._renewals or asyncio.create_task(self._renew_until_cancelled())

    async def close(self) -> None:
        """Cancels all calls and streams, and closes the connections."""
        if self._renewals:
            self._renewals.cancel()
            await asyncio.wait([self._renewals])
        await super().close()

    async def _renew_until_cancelled(self) -> None:
        began = monotonic()
        while True:
            await asyncio.sleep(began + INTERVAL - monotonic())
            began = monotonic()
            try:
                await self._call(RENEW_LEASE, RenewLeaseRequest(), RenewLeaseResponse, RENEWAL_TIMEOUT)
            except Exception as error:  # The functions `token`, `headers` and `on_retry` can raise anything.
                log_failure(error)
