"""For test_seamless.py: a dealer that can be killed and restored, and a proxy that stops at each step of a call."""

import io
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
import time
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Lock
from typing import Any
from urllib.parse import urlsplit
from uuid import uuid4

import grpc
import razz.dealer.v1 as razz
import seamless

PROGRAM = os.environ["RAZZ_DEALER"]


class Dealer:
    def __init__(self, stack: ExitStack, postgres: str, uses_tokens: bool = False) -> None:
        """`postgres` is the URL of a superuser, or empty for SQLite."""
        self.stack, self.postgres = stack, postgres
        self.folder = Path(stack.enter_context(TemporaryDirectory()))
        self.running = stack.enter_context(ExitStack())
        self.run(PROGRAM, "keys", "new", "deck.key")
        self.token = None
        if uses_tokens:
            self.run(PROGRAM, "tokens", "new-key", "tokens.pem", "--jwks=tokens.json")
            self.token = self.issue("staff", "platform", "cashier")
        self.metadata = [("authorization", f"Bearer {self.token}")] if self.token else []
        self.database = self.new_database()
        self.restart(*(["--migrate"] if postgres else []))

    def run(self, *command: str | Path) -> str:
        done = subprocess.run(command, cwd=self.folder, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    def issue(self, name: str, *roles: str) -> str:
        options = [f"--role={role}" for role in roles]
        return self.run(PROGRAM, "tokens", "issue", "--key=tokens.pem", f"--name={name}", *options)

    def new_database(self, source: str = "") -> str:
        name = f"seamless_{uuid4().hex}"
        if self.postgres:
            programs = self.run(Path(__file__).resolve().parents[2] / "postgres", "programs", self.folder)
            psql = partial(self.run, f"{programs}/psql", self.postgres, "-Xc")
            psql(f"CREATE DATABASE {name} TEMPLATE {source or 'template0'}")
            self.stack.callback(psql, f"DROP DATABASE {name} WITH (FORCE)")
        elif source:
            with closing(sqlite3.connect(self.folder / source)) as db:
                db.execute("VACUUM INTO ?", (str(self.folder / name),))
            shutil.copy(self.folder / f"{source}.tlog-key", self.folder / f"{name}.tlog-key")
        return name

    def database_options(self) -> list[str]:
        url = urlsplit(self.postgres)._replace(path=self.database).geturl()
        return [f"--database={url}", "--key-file=deck.key"]

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def restart(self, *options: str) -> None:
        self.running.close()
        command = [PROGRAM, "serve", "--listen=127.0.0.1:0", *self.database_options(), *options]
        if self.token:
            command.append("--token-keys=tokens.json")
        log = self.folder / "log"
        with log.open("w") as file:
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=file, stderr=file, env={})
        self.running.callback(self.process.wait)
        self.running.callback(self.process.kill)
        deadline = time.monotonic() + 120
        while not (found := re.search(r"serving.*?(127\.0\.0\.1:\d+)\D", log.read_text())):
            assert self.process.poll() is None and time.monotonic() < deadline, log.read_text()
            time.sleep(0.01)
        self.address = found[1]
        self.client = self.running.enter_context(razz.Client(self.address, token=self.token))
        channel = grpc.insecure_channel(self.address, razz.channel_options(self.address))
        self.channel = self.running.enter_context(channel)

    def back_up(self) -> str:
        self.kill()
        copy = self.new_database(self.database)
        self.restart()
        return copy

    def restore(self, database: str) -> None:
        """Follows docs/operate/restore.md, which repeats no payment of a seamless wallet."""
        self.kill()
        self.database = database
        nothing_lost = self.folder / "lost.jsonl"
        nothing_lost.write_text("\n")
        for step in ("--hold", f"--resume={nothing_lost}"):
            self.run(PROGRAM, "recover", *self.database_options(), step)
        self.restart()
        self.client.resume_play()


def without_seq(path: str, request: bytes) -> bytes:
    if not path.endswith("/Withdraw"):
        return request
    withdrawal = razz.WithdrawRequest.FromString(request)
    withdrawal.ClearField("expected_seq")
    return withdrawal.SerializeToString()


class Proxy(grpc.GenericRpcHandler):
    """`on_step` gets steps such as "after Deposit". If it returns True, the request or its answer is lost."""

    def __init__(self, stack: ExitStack, dealer: Dealer) -> None:
        self.dealer, self.lock = dealer, Lock()
        self.on_step: Callable[[str], object] | None = None
        self.requests: list[tuple[str, bytes]] = []
        server = grpc.server(ThreadPoolExecutor(16), [self])
        self.address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        stack.callback(server.stop, None)

    @contextmanager
    def stepping(self, on_step: Callable[[str], object]) -> Iterator[None]:
        self.on_step = on_step
        try:
            yield
        finally:
            with self.lock:
                self.on_step = None

    def step(self, name: str) -> bool:
        with self.lock:
            return bool(self.on_step and self.on_step(name))

    def service(self, details: Any) -> Any:
        return grpc.unary_stream_rpc_method_handler(partial(self.forward, details.method))

    def forward(self, path: str, request: bytes, context: Any) -> Iterator[bytes]:
        method = path.rpartition("/")[2]

        def step(when: str) -> None:
            if context.is_active() and self.step(f"{when} {method}"):
                context.abort(grpc.StatusCode.UNAVAILABLE, "the connection broke")

        if is_write := method not in ("WatchLog", "GetTable", "GetWallet", "ListWallets", "ListTransfers"):
            self.requests.append((path, request))
            step("before")
        with self.lock:
            call = self.dealer.channel.unary_stream(path)(request, metadata=self.dealer.metadata)
        if not context.add_callback(call.cancel):
            call.cancel()
        if is_write:
            step("during")
        try:
            for message in list(call) if is_write else call:
                step("after")
                yield message
        except grpc.RpcError as error:
            step("after")
            context.set_trailing_metadata(error.trailing_metadata() or ())
            context.abort(error.code(), error.details())

    def send_late(self, method: str = "") -> list[grpc.StatusCode]:
        """Delivers a copy of each earlier request. Withdrawals lose `expected_seq`, as if an old library sent them."""
        chosen = [(path, without_seq(path, request)) for path, request in self.requests if path.endswith(method)]
        return [self.dealer.channel.unary_unary(path).future(request, metadata=self.dealer.metadata).code()
                for path, request in chosen]


class Scene(unittest.TestCase):
    postgres = ""
    uses_tokens = False

    @classmethod
    def setUpClass(cls) -> None:
        stack = cls.enterClassContext(ExitStack())
        cls.dealer = Dealer(stack, cls.postgres, cls.uses_tokens)
        cls.proxy = Proxy(stack, cls.dealer)

    @property
    def client(self) -> razz.Client:
        return self.dealer.client

    def setUp(self) -> None:
        # A deadline for all waits of a case. The traceback shows which one hangs.
        signal.signal(signal.SIGALRM, lambda *_: self.fail("the test does not end"))
        signal.alarm(300)
        self.addCleanup(signal.alarm, 0)
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        shutil.copy(seamless.__file__, self.folder)
        self.address, self.file, self.currency = self.proxy.address, self.folder / "accounts.db", uuid4().hex
        self.table, self.other = self.new_table(), self.new_table()
        self.proxy.requests.clear()
        self.call("fund f ann 1000")

    def new_table(self, **more: Any) -> str:
        settings = {"currency": self.currency, "stakes": {"small_bet": 20}, "rake": {"none": True}} | more
        request = razz.TableSettings(rules={"preset": razz.RULES_PRESET_FULL_TILT}, **settings)
        return self.client.create_table(table_id=str(uuid4()), settings=request).table.table_id

    def arguments(self, words: str) -> list[str]:
        words = words.replace("TABLE", self.table).replace("OTHER", self.other)
        return [self.address, str(self.file), self.currency, *words.split()]

    def call(self, words: str, code: int | tuple[int, ...] = 0, says: str = "") -> str:
        """Runs a command in this process, which is quicker."""
        with redirect_stdout(io.StringIO()) as output, redirect_stderr(output):
            found = seamless.main(self.arguments(words))
        self.assertIn(found, code if isinstance(code, tuple) else (code,), f"{words}: {output.getvalue()}")
        self.assertIn(says, output.getvalue())
        return output.getvalue()

    def spawn(self, words: str, *program: str) -> subprocess.Popen[str]:
        """Runs the copy, which can import nothing of the checkout."""
        process = subprocess.Popen([sys.executable, "-I", *program, *self.arguments(words)], cwd=self.folder, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def chips(self, player: str = "ann") -> tuple[int, int, int]:
        """In the account, in the dealer's wallet, and at the tables."""
        with closing(sqlite3.connect(self.file)) as db:
            (account,) = db.execute("SELECT balance FROM accounts WHERE player = ?", (player,)).fetchone()
        tables = [self.client.get_table(table_id=table).table for table in (self.table, self.other)]
        seated = sum(each.chips for table in tables for each in table.players if each.player_id == player)
        return account, self.client.get_wallet(player_id=player, currency=self.currency).wallet.balance, seated

    def settles_at(self, *chips: int, says: str = "") -> None:
        self.assertEqual((self.call("sync"), self.chips()), (says, chips))

    def leave(self, player: str = "ann") -> None:
        self.client.leave_seat(table_id=self.table, player_id=player)

    def move(self, amount: int, **more: Any) -> None:
        """As another cashier."""
        call = self.client.deposit if amount > 0 else self.client.withdraw
        call(**{"player_id": "ann", "amount": abs(amount), "currency": self.currency} | more)
