"""Uses one dealer as a platform does, and records the results."""

import json
import socket
import time
from collections.abc import Callable
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple

from dealer import PLAYERS, Dealer, Json, deposit, expecting_network_errors, new_id, receive, shorten
from programs import Failed, Loops

# The probes that each kind of traffic runs once a second. The probes `ready` and `stream` always run.
TRAFFIC = {"idle": (), "cashier": ("read", "pay"), "play": ("read", "pay", "act", "clock")}
NOT_READY = "not ready"


class Result(NamedTuple):
    """One result of a probe. The time is the system's, so that it can be compared with the database's."""

    time: float
    probe: str
    error: str | None


class Caller:
    def __init__(self, dealer: Dealer) -> None:
        self.dealer, self.name = dealer, dealer.login
        self.traffic = "idle"
        self.results: list[Result] = []
        self.loops = Loops()
        self.is_ready = True
        self.stream: socket.socket | None = None

        self.wallet = f"saver-{self.name}"
        self.payment_id = new_id()
        self.acknowledged_payments = 0

        self.table = dealer.create_table()
        self.hand: Json | None = None
        self.clock_table = dealer.create_table(timeToAct="2s")
        self.clock_turn: str | None = None

    def start(self, watched: "Caller") -> None:
        """Starts the probes. The stream watches the table at which `watched` plays."""
        self.watched = watched
        self.loops.start(partial(self.run_probe, "ready", self.check_readiness), pause=0.5)
        self.loops.start(self.watch, pause=0.5)
        for probe, work in ("read", self.read), ("pay", self.pay), ("act", self.act), ("clock", self.tend_clock):
            self.loops.start(partial(self.run_probe, probe, work), pause=1)

    def stop(self) -> None:
        self.loops.stopped.set()
        if self.stream:
            with suppress(OSError):
                self.stream.shutdown(socket.SHUT_RDWR)
        self.loops.stop()

    @property
    def probes(self) -> tuple[str, ...]:
        return TRAFFIC[self.traffic]

    def record(self, probe: str, error: str | None = None) -> None:
        self.results.append(Result(time.time(), probe, error))

    def run_probe(self, probe: str, work: Callable[[], None]) -> None:
        """A probe records its own success, because not every run of `clock` has a result."""
        if probe == "ready" or probe in self.probes:
            try:
                work()
            except Failed as error:
                self.record(probe, str(error))

    def check_readiness(self) -> None:
        self.is_ready = self.dealer.is_ready()
        self.record("ready", None if self.is_ready else NOT_READY)

    def read(self) -> None:
        self.dealer.call("Wallet/ListTransfers", playerId=PLAYERS[0], pageSize=1)
        self.record("read")

    def pay(self) -> None:
        """Pays one chip. A failed payment is retried with its ID."""
        receive(self.dealer.send(*deposit(self.wallet, request_id=self.payment_id)))
        self.payment_id = new_id()
        self.acknowledged_payments += 1
        self.record("pay")

    def act(self) -> None:
        # A failed action may have been stored, so the hand is then read again.
        hand, self.hand = self.hand, None
        self.hand = self.dealer.advance(self.table, hand or self.dealer.get_hand(self.table))
        self.record("act")

    def tend_clock(self) -> None:
        """Deals at a table where nobody acts. It succeeds when a turn has passed, which only a time-out can cause."""
        hand = self.dealer.get_hand(self.clock_table)
        earlier_turn, self.clock_turn = self.clock_turn, hand.get("turn", {}).get("playerId")
        if earlier_turn not in (None, self.clock_turn):
            self.record("clock")

        if self.clock_turn is None:
            for player in PLAYERS:
                self.dealer.command("Table/SitIn", tableId=self.clock_table, playerId=player)
            self.clock_turn = self.dealer.advance(self.clock_table, hand).get("turn", {}).get("playerId")

    def watch(self) -> None:
        """Records a success for each message with events, and a failure when the stream ends."""
        # A load balancer sends nothing to a dealer that is not ready.
        if not self.is_ready:
            return

        try:
            ending = self.read_stream()
        except Failed as error:
            ending = str(error)
        if not self.loops.stopped.is_set():
            self.record("stream", f"the stream ended: {shorten(ending)}")

    def read_stream(self) -> str:
        """Returns the last message."""
        message = ""
        connection = self.dealer.send("Watch/WatchTable", {"tableId": self.watched.table})
        self.stream = connection.sock

        with closing(connection), expecting_network_errors():
            response = connection.getresponse()
            while not self.loops.stopped.is_set() and (line := response.readline().decode()):
                if response.status != 200:
                    return line
                if line.startswith("data:") and line.endswith("\n"):
                    message = line.removeprefix("data:").strip()
                    if json.loads(message).get("events"):
                        self.record("stream")
        return message
