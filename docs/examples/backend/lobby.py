"""Follows the dealer's feed, keeps a host for each table, and tells the players what has changed."""

import asyncio
import logging
from collections.abc import Callable

import razz.dealer.v1 as razz
from google.protobuf.json_format import MessageToDict
from host import CURRENCY, Host, can_host


class Lobby:
    def __init__(self, dealer: razz.AsyncClient, pause: float) -> None:
        self.dealer, self.pause = dealer, pause
        self.hosts: dict[str, Host] = {}
        self.tasks: dict[str, asyncio.Task[None]] = {}
        self.rows: dict[str, object] = {}  # What the lobby shows of each table, by table id.
        self.listeners: dict[Callable[..., None], str] = {}  # Each connection's `send`, and its player.

    async def run(self) -> None:
        """Wakes a table's host at each change. One stream covers all tables, and resumes after a dealer's restart."""
        try:
            async with self.dealer.watch_log(from_now=True) as feed:
                await anext(feed)  # Subscribe before listing, so that no table is missed in between.
                await self.wake_all()

                async for message in feed:
                    if not message.entries:
                        # A restore can remove an open hand without any entry, so each heartbeat rereads the tables.
                        for table_id in self.hosts:
                            self.wake(table_id)
                    for entry in message.entries:
                        if CURRENCY in (entry.hand.currency, entry.table_change.currency):
                            self.wake(entry.hand.table_id or entry.table_change.table_id)
        finally:
            for task in self.tasks.values():
                task.cancel()
            await asyncio.gather(*self.tasks.values(), return_exceptions=True)

    async def wake_all(self) -> None:
        try:
            async for table in self.dealer.each.list_tables(currency=CURRENCY):
                self.wake(table.table_id)
        except razz.RazzError as error:
            if error.reason != "RECORD_DAMAGED":
                raise
            # The list has yielded all other tables, and they can play.
            logging.error("a table is missing from the lobby: %s", error)

    def wake(self, table_id: str) -> None:
        if table_id not in self.hosts:
            self.hosts[table_id] = Host(self.dealer, table_id, self.pause, self.notify)
            self.tasks[table_id] = asyncio.create_task(self.run_host(table_id))
        self.hosts[table_id].changed.set()

    async def run_host(self, table_id: str) -> None:
        await self.hosts[table_id].run(self.publish)
        del self.hosts[table_id], self.tasks[table_id]

    def publish(self, host: Host) -> None:
        """Updates the table's row, and sends it to everybody if it has changed. A removed row is sent as None."""
        previous = self.rows.pop(host.table_id, None)
        if can_host(host.table):
            self.rows[host.table_id] = {
                "name": host.table.settings.display_name,
                "stakes": MessageToDict(host.table.settings.stakes),
                "seatCount": host.table.settings.seat_count,
                "players": [seat.player_id for seat in host.table.players],
                "waiting": list(host.waiting),
            }

        if (row := self.rows.get(host.table_id)) != previous:
            for send in self.listeners:
                send(type="lobby", tables={host.table_id: row})

    def notify(self, player: str, **message: object) -> None:
        for send, listener in self.listeners.items():
            if listener == player:
                send(**message)
