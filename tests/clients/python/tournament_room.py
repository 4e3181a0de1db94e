"""Real dealers for the tests of the director, and the checks of a finished tournament. RAZZ_DEALER is the program."""

import os
import re
import shutil
import signal
import subprocess
import time
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

import razz.dealer.v1 as razz

EXAMPLES = Path(__file__).resolve().parents[3] / "docs/examples"
POSTGRES = os.environ.get("RAZZ_TEST_POSTGRES_URL", "")
CASH = 1000


def results(output: str) -> list[tuple[int, str, int]]:
    found = re.findall(r"^Place (\d+): (\S+) wins (\d+)$", output, re.MULTILINE)
    return [(int(place), player, int(prize)) for place, player, prize in found]


class Room(unittest.TestCase):
    def setUp(self) -> None:
        # A deadline for all waits of a test. The traceback shows which one hangs.
        signal.signal(signal.SIGALRM, lambda *_: self.fail("the test does not end"))
        signal.alarm(300)
        self.addCleanup(signal.alarm, 0)
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        self.program = Path(shutil.which(os.environ["RAZZ_DEALER"])).resolve()
        self.name, self.database, self.options = "cup", "razz.db", []

    def spawn(self, *command: object, **options: object) -> subprocess.Popen:
        process = self.enterContext(subprocess.Popen(command, text=True, cwd=self.folder, env={}, **options))
        self.addCleanup(process.kill)
        return process

    def run_to_end(self, *command: object, code: int = 0) -> str:
        done = subprocess.run(command, capture_output=True, text=True, check=False, env={}, cwd=self.folder)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stderr if code else done.stdout

    def sql(self, url: str, statement: str) -> None:
        subprocess.run(["psql", "-qX", "-c", statement, url], check=True)

    def use_postgres(self) -> None:
        name = f"director_{uuid4().hex}"
        self.sql(POSTGRES, f"CREATE DATABASE {name}")
        self.addCleanup(self.sql, POSTGRES, f"DROP DATABASE {name} WITH (FORCE)")
        self.database = re.sub(r"(//[^/]*/)[^?]*", rf"\g<1>{name}", POSTGRES, count=1)
        self.run_to_end(self.program, "migrate", "--database", self.database)
        self.run_to_end(self.program, "keys", "new", "deck.key")
        self.options = ["--key-file=deck.key"]

    def serve(self, address: str = "127.0.0.1:0") -> tuple[subprocess.Popen, str]:
        log = self.folder / f"{uuid4()}.log"
        with log.open("w") as file:
            service = self.spawn(self.program, "serve", "--listen", address, "--database", self.database,
                                 *self.options, stdout=file, stderr=file)
        while not (found := re.search(r"(?<![@/])127\.0\.0\.1:[1-9]\d*\b(?=\D)", log.read_text())):
            self.assertIsNone(service.poll(), log.read_text())
            time.sleep(0.02)
        return service, found[0]

    def open(self) -> None:
        """With Postgres, staff and players call another dealer than the director."""
        self.service, self.address = self.serve()
        other = self.serve()[1] if self.database.startswith("postgres") else self.address
        self.dealer = self.enterContext(razz.Client(other, timeout=120))

    def restart_dealer(self) -> None:
        self.service.kill()
        self.assertEqual(self.service.wait(), -9)
        self.service, _ = self.serve(self.address)

    def enter(self, players: dict[str, str]) -> None:
        lines = [f"{player} {name}\n" for player, name in players.items()]
        (self.folder / "players").write_text("".join([*lines, "penniless\n"]), encoding="utf-8")
        for player in players:
            self.dealer.deposit(player_id=player, amount=CASH)

    def transfers(self, player: str) -> list[tuple[int, str]]:
        found = self.dealer.each.list_transfers(player_id=player, oldest_first=True)
        return [(transfer.amount, transfer.reference.removeprefix(f"{self.name}: ")) for transfer in found]

    def tables(self) -> list[razz.TableSummary]:
        return list(self.dealer.each.list_tables(currency=self.name, include_closed=True))

    def hands(self, player: str = "") -> list[razz.HandSummary]:
        return list(self.dealer.each.list_hands(filter=razz.HandFilter(player_id=player, currency=self.name)))

    def check_books(self, output: str, players: dict[str, str], fee: int, chips: int) -> None:
        """The prizes add up to the fees, the winner has all chips, and who did not play has lost nothing."""
        places = results(output)
        self.assertEqual(sum(prize for _, _, prize in places), fee * len(places))
        self.assertEqual([place for place, _, _ in places[:2]], [1, 2])
        for place, player, prize in places:
            won = [(prize, f"place {place}")] if prize else []
            self.assertEqual(self.transfers(player), [(CASH, ""), (-fee, "fee"), *won])
            wallet = self.dealer.get_wallet(player_id=player, currency=self.name).wallet
            self.assertEqual(wallet.balance, chips * len(places) if place == 1 else 0)
        for player in set(players) - {player for _, player, _ in places}:
            self.assertIn(self.transfers(player)[1:], ([], [(-fee, "fee"), (fee, "refund")]))
            self.assertFalse(self.hands(player))
        for player in ("penniless", "house"):
            self.assertFalse(self.transfers(player))
        self.assertEqual(self.dealer.get_wallet(player_id="prize pool").wallet.balance, 0)
        self.assertEqual({(one.status, len(one.player_ids)) for one in self.tables()}, {(razz.TABLE_STATUS_CLOSED, 0)})
        self.run_to_end(self.program, "reconcile", "--connect", self.address)
