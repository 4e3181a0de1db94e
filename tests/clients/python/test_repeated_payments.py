"""Runs the two readers of docs/api/feed.md as they stand there, through a restore that repeats payments.

RAZZ_DEALER names the program.
"""

import base64
import json
import os
import re
import sqlite3
import subprocess
import sys
import time
import unittest
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import razz.dealer.v1 as razz

PAGE = (Path(__file__).resolve().parents[3] / "docs/api/feed.md").read_text(encoding="utf-8")
READER, RECEIVER = re.findall(r"^```python\n(.*?)^```$", PAGE, re.MULTILINE | re.DOTALL)
DEALER = os.path.realpath(os.environ["RAZZ_DEALER"])
DEADLINE_SECONDS = 120

# The operator's list. The readers have seen the first three payments, but bob's with the amount 70.
REPEATED = [
    {"call": "Deposit", "playerId": "ann", "amount": 500, "requestId": "bank-1"},
    {"call": "Withdraw", "playerId": "ann", "amount": 200, "requestId": "bank-2"},
    {"call": "Deposit", "playerId": "bob", "amount": 60, "requestId": "bank-3"},
    # Each of these differs from the first line in only one part of its key.
    {"call": "Deposit", "playerId": "cy", "amount": 500, "requestId": "bank-1"},
    {"call": "Deposit", "playerId": "ann", "currency": "play", "amount": 500, "requestId": "bank-1"},
    {"call": "Deposit", "playerId": "ann", "amount": 500, "requestId": "bank-4"},
]
# Ann has 10 from before the backup. Bob's first booking stands until somebody reviews it.
BALANCES = {("", "ann"): 10 + 500 - 200 + 500, ("", "bob"): 70, ("", "cy"): 500, ("play", "ann"): 500}
ENTRIES_BEFORE_RESTORE = 4


class RepeatedPayments(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        self.serve_options: list[str] = []

    def spawn(self, *command: str, env: dict[str, str] | None = None) -> tuple[subprocess.Popen[bytes], Path]:
        log = self.folder / f"{time.monotonic_ns()}.log"
        with log.open("w") as file:
            process = self.enterContext(subprocess.Popen(command, cwd=self.folder, env=env, stdout=file, stderr=file))
        self.addCleanup(process.kill)
        return process, log

    def eventually(self, what: str, find: Callable[[], Any]) -> Any:
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not (found := find()):
            if time.monotonic() > deadline:
                self.fail(f"expected {what}:\n" + "".join(log.read_text() for log in self.folder.glob("*.log")))
            time.sleep(0.02)
        return found

    def run_dealer(self, *arguments: str) -> None:
        ended = subprocess.run([DEALER, *arguments], cwd=self.folder, env={}, capture_output=True, text=True)
        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)

    def serve(self) -> tuple[subprocess.Popen[bytes], str]:
        process, log = self.spawn(DEALER, "serve", "--listen=127.0.0.1:0", *self.serve_options, env={})
        return process, self.eventually("an address", lambda: re.search(r"serving address=(\S+)\s", log.read_text()))[1]

    def query(self, file: str, sql: str) -> list[Any]:
        with closing(sqlite3.connect(self.folder / file, timeout=DEADLINE_SECONDS)) as db, db:
            has_table = db.execute("SELECT 1 FROM sqlite_master WHERE name = 'entries'").fetchone()
            return db.execute(sql).fetchall() if has_table else []

    def wait_for_entries(self, file: str, count: int) -> None:
        self.eventually(f"{count} entries", lambda: len(self.query(file, "SELECT 1 FROM entries")) == count)

    def back_up_and_pay(self, address: str) -> None:
        with razz.Client(address) as dealer:
            dealer.deposit(player_id="ann", amount=10)
            self.run_dealer("backup", "--database=razz-dealer.db", "--out=backup.db")
            dealer.deposit(player_id="ann", amount=500, request_id="bank-1")
            dealer.withdraw(player_id="ann", amount=200, request_id="bank-2")
            dealer.deposit(player_id="bob", amount=70, request_id="bank-3")

    def restore(self, dealer: subprocess.Popen[bytes]) -> None:
        dealer.terminate()
        dealer.wait(DEADLINE_SECONDS)
        for suffix in ("-wal", "-shm"):
            (self.folder / f"razz-dealer.db{suffix}").unlink(missing_ok=True)
        (self.folder / "backup.db").replace(self.folder / "razz-dealer.db")

        (self.folder / "lost.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in REPEATED))
        self.run_dealer("recover", "--database=razz-dealer.db", "--hold")
        self.run_dealer("recover", "--database=razz-dealer.db", "--resume=lost.jsonl")

    def start_reader(self, address: str) -> subprocess.Popen[bytes]:
        return self.spawn(sys.executable, "-Bc", READER.replace("127.0.0.1:50051", address))[0]

    def start_receiver(self) -> None:
        secret = self.folder / "webhook.secret"
        secret.touch(0o600)
        secret.write_text(f"whsec_{base64.b64encode(os.urandom(32)).decode()}")

        last_line = 'HTTPServer(("127.0.0.1", 8080), Receiver).serve_forever()'
        self.assertIn(last_line, RECEIVER)
        on_free_port = 'server = HTTPServer(("127.0.0.1", 0), Receiver); print("port", server.server_port)'
        program = RECEIVER.replace(last_line, f"{on_free_port}; server.serve_forever()")
        _, log = self.spawn(sys.executable, "-Buc", program)
        port = self.eventually("a port", lambda: re.search(r"port (\d+)\n", log.read_text()))[1]
        self.serve_options = [f"--webhook-url=http://127.0.0.1:{port}/", f"--webhook-secret-file={secret}"]

    def test_the_feed_reader_books_each_payment_once_and_sets_another_amount_aside(self) -> None:
        dealer, address = self.serve()
        reader = self.start_reader(address)
        self.back_up_and_pay(address)
        self.wait_for_entries("books.db", ENTRIES_BEFORE_RESTORE)
        reader.kill()
        reader.wait(DEADLINE_SECONDS)
        self.restore(dealer)

        self.query("books.db", "UPDATE entries SET n = NULL")
        self.start_reader(self.serve()[1])
        self.wait_for_entries("books.db", ENTRIES_BEFORE_RESTORE + len(REPEATED))

        sums = self.query("books.db", "SELECT currency, player, sum(amount) FROM bookings GROUP BY currency, player")
        self.assertEqual({(currency, player): amount for currency, player, amount in sums}, BALANCES)
        ((problem,),) = self.query("books.db", "SELECT problem FROM entries WHERE problem != ''")
        self.assertIn("booked as 70, but repeated as 60", problem)
        (list_lost,) = re.findall(r"`(SELECT bookings.*?)`", PAGE)
        self.assertEqual([row[1:] for row in self.query("books.db", list_lost)], [("", "bob", "wallet", 70, "bank-3")])

    def test_the_webhook_receiver_accepts_each_payment_once_and_sets_another_amount_aside(self) -> None:
        self.start_receiver()
        dealer, address = self.serve()
        self.back_up_and_pay(address)
        self.wait_for_entries("inbox.db", ENTRIES_BEFORE_RESTORE)
        self.restore(dealer)

        self.serve()
        self.wait_for_entries("inbox.db", ENTRIES_BEFORE_RESTORE + len(REPEATED))

        statuses = [status for (status,) in self.query("inbox.db", "SELECT status FROM entries ORDER BY rowid")]
        after_restore = ["repeated", "repeated", "set aside", "new", "new", "new"]
        self.assertEqual(statuses, ["new"] * ENTRIES_BEFORE_RESTORE + after_restore)


if __name__ == "__main__":
    unittest.main()
