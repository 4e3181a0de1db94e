"""Builds a room with a past. A real dealer plays each day, on a clock that is set back, so the room passes an audit.

Each day has the same uneven shape. Half of its hands are at one table that never closes, and the others at small tables
that close on the same day. One wallet has as many payments as the room has hands, and an auditor opens one deck.
"""

import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from http import HTTPStatus
from http.client import HTTPConnection
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from uuid import uuid4

import razz.dealer.v1 as razz
from processes import ROOT, output, sql
from sandbox import PATHS

REGULARS = ["ann", "bob", "cat", "dan", "eve", "fay"]
BUSY_WALLET = "agent"
HANDS_PER_SMALL_TABLE = 5
STACK = 10**7
LIMIT_SECONDS = 1800
SETTINGS = {
    "stakes": {"smallBet": 20},
    "rake": {"amount": 1, "step": 20},
    "rules": {"preset": "RULES_PRESET_FULL_TILT"},
}
PASSIVE = ["ACTION_TYPE_CHECK", "ACTION_TYPE_BRING_IN", "ACTION_TYPE_CALL", "ACTION_TYPE_SHOW"]


class Player:
    """Plays the past. Bare JSON calls take a small part of the CPU time that a library needs."""

    def __init__(self, address: str) -> None:
        self.connection = HTTPConnection(address, timeout=LIMIT_SECONDS)

    def call(self, name: str, **fields: object) -> Any:
        if "request_id" in getattr(razz, f"{name}Request").DESCRIPTOR.fields_by_name:
            fields["requestId"] = str(uuid4())
        body, deadline = json.dumps(fields).encode(), time.monotonic() + 60
        while True:
            self.connection.request("POST", PATHS[name], body, {"Content-Type": "application/json"})
            response = self.connection.getresponse()
            answer = json.load(response)
            if response.status == HTTPStatus.OK:
                return answer
            if response.status != HTTPStatus.SERVICE_UNAVAILABLE or time.monotonic() > deadline:
                raise SystemExit(f"{name} has failed: {answer}")
            time.sleep(0.1)

    def play_hand(self, table: str, number: int) -> str:
        """Returns the hand's ID. Every 25th hand goes to the showdown. In the others, everybody folds."""
        hand = self.call("Deal", tableId=table, handNumber=number)["hand"]
        while turn := hand.get("turn"):
            legal = [each["action"] for each in turn["legalActions"]]
            action = legal[0] if number % 25 else next(each for each in PASSIVE if each in legal)
            ids = {"handId": hand["handId"], "playerId": turn["playerId"]}
            hand = self.call("Act", **ids, expectedSeq=hand["seq"], action=action)["hand"]
        return str(hand["handId"])

    def open_table(self, players: list[str]) -> str:
        table = str(uuid4())
        self.call("CreateTable", tableId=table, settings=SETTINGS)
        for player in players:
            self.call("Deposit", playerId=player, amount=STACK)
            self.call("TakeSeat", tableId=table, playerId=player, buyIn=STACK)
        return table

    def play_small_table(self, index: int, hands: int) -> None:
        table = self.open_table([REGULARS[index % 3], REGULARS[3 + index // 3 % 3]])
        for number in range(1, hands + 1):
            self.play_hand(table, number)
        self.call("CloseTable", tableId=table, afterHand=True)


class Room:
    def __init__(self, program: str, folder: Path, store: str) -> None:
        self.program, self.folder, self.has_postgres = (program, folder, store == "postgres")
        self.url = f"sqlite:{folder}/razz.db"
        self.today = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
        self.yesterday = self.today - timedelta(days=1)
        self.long_table = self.hand_id = ""
        self.hand_numbers = count(1)
        self.running = ExitStack()

    def run(self, *arguments: str) -> str:
        ended = subprocess.run([self.program, *arguments], cwd=self.folder, text=True, capture_output=True, check=False)
        if ended.returncode:
            raise SystemExit(f"{ended.args} has failed:\n{ended.stdout}{ended.stderr}")
        return ended.stdout

    def start_postgres(self, stack: ExitStack, clock: dict[str, str]) -> None:
        if self.has_postgres:
            cluster = stack.enter_context(self.cluster(clock))
            self.postgres_pid = int((cluster / "data/postmaster.pid").read_text().split()[0])

    @contextmanager
    def cluster(self, clock: dict[str, str]) -> Iterator[Path]:
        folder = self.folder / "postgres"
        folder.mkdir(exist_ok=True)
        start = [ROOT / "tests/postgres", "start", folder]
        self.url = subprocess.check_output(start, env=os.environ | clock, text=True).strip()
        # The past is played without waiting for the disk.
        sql(self.url, f"ALTER SYSTEM SET fsync = {not clock}", "SELECT pg_reload_conf()")
        try:
            yield folder
        finally:
            output("tests/postgres", "stop", folder)

    def set_up(self) -> None:
        self.run("keys", "new", "deck.key")
        self.run("tlog", "new-key", "tlog.key", "--name=poker.example/bench")
        (self.folder / "tlog.key.pub").write_text(self.run("tlog", "verifier-key", "tlog.key"))
        if self.has_postgres:
            self.run("migrate", "--database", self.url)
        self.run("tlog", "start", "--database", self.url, "--tlog-key-file=tlog.key")

    def start_dealer(self, clock: dict[str, str]) -> None:
        log = self.folder / "dealer.log"
        options = "--listen=127.0.0.1:0 --console=127.0.0.1:0 --http-json --platform-rate=0"
        command = [self.program, "serve", *options.split(), *self.store_options()]
        with log.open("w") as file:
            self.dealer = subprocess.Popen(command, cwd=self.folder, env=clock, stdout=file, stderr=file)
        self.running.callback(self.dealer.wait)
        self.running.callback(self.dealer.send_signal, signal.SIGTERM)

        self.address = wait_for_output(self.dealer, log, r"serving address=(\S+)\s")
        self.console = wait_for_output(self.dealer, log, r"(http://127\.0\.0\.1:\d+)\D")
        self.client = self.running.enter_context(razz.Client(self.address, timeout=LIMIT_SECONDS))

    def stop_dealer(self) -> None:
        self.running.close()

    def store_options(self) -> list[str]:
        return ["--database", self.url, "--key-file=deck.key", "--tlog-key-file=tlog.key"]

    def play_day(self, hands: int) -> None:
        def play_long_table(player: Player) -> None:
            self.long_table = self.long_table or player.open_table(REGULARS[:3])
            for _ in range(hands // 2):
                self.hand_id = player.play_hand(self.long_table, next(self.hand_numbers))
            player.call("OpenDeck", handId=self.hand_id, openedBy="auditor", reason="a sample")

        def make_payments(player: Player) -> None:
            for _ in range(hands // 2):
                player.call("Deposit", playerId=BUSY_WALLET, amount=100)
                player.call("Withdraw", playerId=BUSY_WALLET, amount=90)

        tables = range(hands // 2 // HANDS_PER_SMALL_TABLE)
        small = (partial(Player.play_small_table, index=index, hands=HANDS_PER_SMALL_TABLE) for index in tables)
        self.play(play_long_table, make_payments, *small)

    def play(self, *jobs: Callable[[Player], None]) -> None:
        """Runs the jobs side by side, and waits until the reports have counted them."""

        def run_job(job: Callable[[Player], None]) -> None:
            player = Player(self.address)
            with closing(player.connection):
                job(player)

        pool = ThreadPoolExecutor(6)
        try:
            list(pool.map(run_job, jobs))
        finally:
            # After a failure, the running jobs end when the dealer stops.
            pool.shutdown(wait=False, cancel_futures=True)
        self.wait_for_reports()

    def wait_for_reports(self) -> None:
        deadline = time.monotonic() + LIMIT_SECONDS
        while self.dealer.poll() is None and self.client.get_rake_report().coverage.pending_count:
            if time.monotonic() > deadline:
                raise SystemExit("the reports do not catch up")
            time.sleep(0.05)


def wait_for_output(process: subprocess.Popen[bytes], log: Path, pattern: str) -> str:
    """Returns the last group of the pattern, or the whole match."""
    deadline = time.monotonic() + LIMIT_SECONDS
    while not (found := re.search(pattern, log.read_text())):
        if process.poll() is not None or time.monotonic() > deadline:
            raise SystemExit(f"{process.args!r} did not print {pattern}:\n{log.read_text()}")
        time.sleep(0.01)
    return found[found.lastindex or 0]


def set_clock_to(moment: datetime) -> dict[str, str]:
    """Returns the variables that make a process's clock continue from `moment`."""
    offset = round((moment - datetime.now(UTC)).total_seconds())
    library = output("faketime", "-m", "now", "printenv", "LD_PRELOAD")
    return {"LD_PRELOAD": library, "DONT_FAKE_MONOTONIC": "1", "FAKETIME": f"{offset:+}"}


@contextmanager
def open_room(program: str, store: str, days: int, hands: int) -> Iterator[Room]:
    """Yields a room whose dealer runs on the real clock, after `days` days of play that end yesterday."""
    with TemporaryDirectory() as folder:
        # Postgres runs as another user.
        Path(folder).chmod(0o755)
        room = Room(program, Path(folder), store)

        for age in range(days, -1, -1):
            clock = set_clock_to(room.today - timedelta(days=age, hours=-12)) if age else {}
            with ExitStack() as stack:
                room.start_postgres(stack, clock)
                if age == days:
                    room.set_up()
                if age == 0 and room.has_postgres:
                    # A vacuum in the background would count as the cost of a row.
                    sql(room.url, "VACUUM ANALYZE", "ALTER SYSTEM SET autovacuum = off", "SELECT pg_reload_conf()")

                stack.callback(room.stop_dealer)
                # With Postgres, the dealer takes the time from the database.
                room.start_dealer({} if room.has_postgres else clock)
                if age:
                    room.play_day(hands)
                else:
                    yield room
