"""Runs all clients during one fault, and later checks what they experienced."""

import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import contextmanager
from datetime import UTC, datetime
from threading import Event

from callers import Caller, Cashier, Table
from client import Answer, Client, Stream
from dealer import Dealer
from invariant import find_undone_facts, load_history
from programs import wait_until
from readers import READS, keep_reading

BUSY_TABLES = 4
SECONDS_OF_NORMAL_PLAY = 5
# More than there are tasks, so that a stalled call delays no other.
THREADS = 50


class Room:
    def __init__(self, seconds_to_act: int, *dealers: Dealer) -> None:
        """Each client starts at the first dealer."""
        self.dealers = dealers
        self.journal: list[Answer] = []
        self.problems: list[str] = []
        self.cashier = Cashier(self.connect())
        self.tables = [Table(self.connect(), seconds_to_act) for _ in range(BUSY_TABLES)]

        self.pool = ThreadPoolExecutor(THREADS)
        self.callers: dict[Caller, Future[None]] = {}
        self.streams: dict[Stream, Future[None]] = {}
        self.readers: list[Future[None]] = []

    def connect(self, token: str | None = None) -> Client:
        return Client(self.journal, *self.dealers, token=token)

    def watch(self, method: str, token: str | None = None, **request: object) -> Stream:
        stream = Stream(self.connect(token), method, **request)
        self.streams[stream] = self.pool.submit(stream.follow)
        return stream

    def wait_until_streams_begin(self) -> None:
        wait_until("the streams begin", lambda: all(stream.latest for stream in self.streams))

    def deal_at_new_table(self, dealer: Dealer, seconds_to_act: int) -> Table:
        table = Table(Client(self.journal, dealer), seconds_to_act)
        table.deal()
        self.tables.append(table)
        return table

    def start(self, stop: Event, waits_for_streams: bool) -> None:
        self.watch("LogService/WatchLog", fromNow=True)
        for table in self.tables:
            # Only a stream with the player's own token counts as their connection.
            tokens = [self.dealers[0].issue_token("player", player) for player in table.players]
            table.streams = [self.watch("WatchService/WatchTable", token, tableId=table.id) for token in tokens]
        self.wait_until_streams_begin()

        self.callers[self.cashier] = self.pool.submit(self.cashier.run, stop)
        self.callers |= {table: self.pool.submit(table.run, stop, waits_for_streams) for table in self.tables}
        wait_until("play begins", lambda: self.cashier.transfers and all(table.actions for table in self.tables))

        subjects = (self.tables.copy(), self.cashier)
        self.readers = [self.pool.submit(keep_reading, self.connect(), method, *subjects, stop) for method in READS]

    @contextmanager
    def playing(self, waits_for_streams: bool = False) -> Iterator[None]:
        stop = Event()
        try:
            self.start(stop, waits_for_streams)
            time.sleep(SECONDS_OF_NORMAL_PLAY)
            yield
        finally:
            stop.set()
            wait(self.callers.values())
            self.closing_time = datetime.now(UTC)
            for stream in self.streams:
                stream.close()
            self.pool.shutdown()

    def wait_until_play_continues(self) -> None:
        now = time.monotonic()
        wait_until("play continues", lambda: all(it.last_sent > now or self.callers[it].done() for it in self.callers))

    @property
    def pause(self) -> float:
        return max(caller.longest_wait for caller in self.callers)

    def find_disconnects(self, auditor: Client, table: Table) -> Iterator[str]:
        for change in auditor.list_all("AuditService/ListTableChanges", "changes", tableId=table.id):
            was_watching = datetime.fromisoformat(change["time"]) < self.closing_time
            if change["type"] == "TABLE_CHANGE_TYPE_DISCONNECTED" and was_watching:
                yield f"{change['playerId']} was recorded as disconnected at {change['time']}"

    def find_problems(self, platform: Client, auditor: Client) -> Iterator[str]:
        yield from self.problems
        tasks = (*self.callers.values(), *self.streams.values(), *self.readers)
        yield from (repr(task.exception()) for task in tasks if task.exception())

        yield from self.cashier.find_problems(platform)
        for table in self.tables:
            yield from table.find_problems(platform)
            yield from self.find_disconnects(auditor, table)
        yield from find_undone_facts(self.journal, load_history(platform, auditor, self.tables, self.cashier))
