"""Sets up the database, the dealers and the outsiders of one sequence."""

import base64
import json
import os
import random
import signal
import subprocess
from contextlib import ExitStack
from pathlib import Path

from dealer import Json
from machines import Machine
from model import State
from outsiders import Platform, Watcher, Webhook
from programs import Failed, run_program, wait_until
from stores import RELEASE, Backup, PostgresStore, SqliteStore

# A dealer reads the stamps and saves its witness each second.
SECONDS_TO_JUDGE = 1.2


class Installation:
    """All its processes and files last until the stack closes."""

    def __init__(self, stack: ExitStack, binary: Path, folder: Path, state: State, generator: random.Random) -> None:
        self.stack, self.binary, self.folder = stack, binary, folder
        self.route, self.is_sqlite, self.is_signed = state.route, state.is_sqlite, state.log != "unsigned"
        self.store = SqliteStore(binary, folder) if self.is_sqlite else PostgresStore(stack, binary, folder, self.route)
        self.platform, self.webhook, self.watcher = Platform(generator), Webhook(stack), Watcher()
        self.keys = folder / "keys"
        self.backup: Backup | None = None
        self.absent: Machine | None = None
        # What the key files and the first dealer's witness file had when the backup was taken.
        self.keys_of_backup: dict[str, list[str]] = {}
        self.witness_of_backup: Json = {}
        # The lines of the key files that rotations have replaced, and those of them that count as stolen.
        self.replaced_keys: set[str] = set()
        self.stolen_keys: set[str] = set()
        # What `recover --old` has printed in each restore.
        self.lists: list[str] = []

        self.install(state.log)
        if self.backup:
            self.keys_of_backup = self.read_keys()
        self.dealers = [self.create_machine(kind) for kind in state.dealers]
        self.start_all()
        self.platform.table = self.dealers[0].create_table()
        self.use()

    def install(self, log: str) -> None:
        if log == "0.8.0":
            self.keys.mkdir()
            for name, file in json.loads((RELEASE / "sqlite/init/folder.json").read_text())["files"].items():
                (self.keys / name).touch(0o600)
                (self.keys / name).write_text(file["text"])
            self.backup = self.store.load_release()
        elif log == "signed":
            owner = [] if self.is_sqlite else ["--owner-database", self.store.database.owner_url]
            run_program(self.binary, "init", self.keys, "--database", self.store.database.url, *owner)
        else:
            # This creates the keys, with a database that nobody uses.
            run_program(self.binary, "init", self.keys)
            for file in (*self.keys.glob("tlog.*"), *self.keys.glob("razz.*")):
                file.unlink()
            self.store.migrate(self.store.database)

        roles = ["--role=platform", "--role=cashier", "--role=operator"]
        key = self.keys / "token-key.pem"
        self.token = run_program(self.binary, "tokens", "issue", "--key", key, "--name=platform", *roles)
        (self.folder / "webhook.secret").touch(0o600)
        (self.folder / "webhook.secret").write_text(f"whsec_{base64.b64encode(os.urandom(32)).decode()}")

    def read_keys(self) -> dict[str, list[str]]:
        """Returns the lines of the deck key's file and of the log key's file."""
        files = [file for name in ("deck.key", "tlog.key") if (file := self.keys / name).exists()]
        return {file.name: [line for line in file.read_text().splitlines() if line[:1].isalpha()] for file in files}

    def create_machine(self, kind: str) -> Machine:
        return Machine(self.stack, self.binary, self.keys, self.token, kind)

    def locate_database(self, dealer: Machine) -> dict[str, str]:
        is_pooled = self.route == "pgbouncer" or dealer.kind == "pooled"
        return {"RAZZ_DATABASE": self.store.url(is_pooled)} | ({"RAZZ_DATABASE_POOLER": "true"} if is_pooled else {})

    def start(self, dealer: Machine) -> None:
        # Another dealer takes over the webhook of a killed one after twice the timeout.
        webhook = [f"--webhook-url={self.webhook.url}", "--webhook-secret-file=webhook.secret"]
        dealer.start(self.locate_database(dealer), *webhook, "--webhook-timeout-ms=2000")

    def start_all(self) -> None:
        """Starts the first dealer first, because only its address is sure to have a stamp."""
        for dealer in self.dealers:
            self.start(dealer)
            dealer.wait_until_ready()

    def stop_all(self, how: signal.Signals = signal.SIGKILL) -> None:
        for dealer in self.dealers:
            dealer.stop(how)

    def operate(self, *arguments: str | Path, **options: object) -> str:
        """Runs a command on the first dealer's machine."""
        return self.dealers[0].run(self.locate_database(self.dealers[0]), *arguments, **options)

    def launch(self, *arguments: str | Path, **options: object) -> subprocess.Popen[str]:
        return self.dealers[0].launch(self.locate_database(self.dealers[0]), *arguments, **options)

    def use(self) -> None:
        """Pays and plays through every dealer."""
        for dealer in self.dealers:
            dealer.wait_until_ready()
            self.platform.use(dealer)

    def wait_until_published(self) -> None:
        """Waits until the webhook and the watcher have the latest payment."""
        request_id = self.platform.acknowledged[-1][1]["requestId"]
        wait_until("the webhook has the last payment", lambda: request_id in self.webhook.request_ids)
        if self.is_signed:
            leaves = self.store.database.count_leaves()
            wait_until("the last payment is signed", lambda: self.watcher.read(self.store.database) >= leaves)
        self.watcher.check()

    def wait_until_all_have_seen(self) -> None:
        self.wait_until_published()
        for dealer in self.dealers:
            dealer.wait_until_witness_has(self.store.database)
        self.check_witnesses()

    def check_witnesses(self) -> None:
        for dealer in self.dealers:
            dealer.check_witness()

    def read_stored_hold(self) -> str:
        return self.store.database.query("SELECT lost FROM stamps WHERE lost IS NOT NULL")

    def check_not_held(self) -> None:
        for dealer in self.dealers:
            dealer.check_not_held()
        if cause := self.read_stored_hold():
            raise Failed(f"a hold is stored, although nothing was lost: {cause}")

        self.platform.check_books(self.store.database)
        self.wait_until_published()
