"""Runs one dealer with its own copy of the keys, at an address that stays the same when it restarts."""

import json
import os
import shutil
import signal
import subprocess
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from dealer import Client, Json, find_holds
from model import Verdict
from postgres import choose_address
from programs import PATIENCE, Failed, run_program, start_program, wait_until
from stores import Database, numbers

# A dealer saves its witness each second. If it does not, the next loss shows what that costs.
SECONDS_TO_SAVE_WITNESS = 30


def find_forgotten(before: Json, after: Json) -> list[str]:
    """Returns the fields in which a witness has lost something that it had."""
    releases = (before["released_at"] or 0, after["released_at"] or 0)
    if releases[0] != releases[1]:
        # After a restore, the dealer begins a new witness.
        return ["released_at"] if releases[1] < releases[0] else []

    def has_gone_back(old: tuple[int, object], new: tuple[int, object]) -> bool:
        return new[0] <= old[0] and new != old

    is_forgotten = {
        "first_leaf": before["first_leaf"] not in (None, after["first_leaf"]),
        "size and root": has_gone_back((before["size"], before["root"]), (after["size"], after["root"])),
        "staff_record": has_gone_back(get_staff_record(before), get_staff_record(after)),
    }
    return [field for field in is_forgotten if is_forgotten[field]]


def get_staff_record(witness: Json) -> tuple[int, int]:
    record = witness.get("staff_record")
    return (record["number"], record["stored_at"]) if record else (-1, 0)


class Machine(Client):
    def __init__(self, stack: ExitStack, binary: Path, keys: Path, token: str, kind: str) -> None:
        super().__init__(*choose_address(), token)
        self.stack, self.binary, self.keys, self.kind = stack, binary, keys, kind
        self.name = f"{kind}-{next(numbers)}"
        self.folder = shutil.copytree(keys, keys.parent / self.name)
        # The logs that have not been judged yet, one for each start.
        self.logs: list[Path] = []
        self.excused: list[str] = []
        # The contents of the witness file at the latest check.
        self.known: Json = {}

    def build_environment(self, database: dict[str, str]) -> dict[str, str]:
        files = {"RAZZ_KEY_FILE": "deck.key", "RAZZ_TLOG_KEY_FILE": "tlog.key", "RAZZ_TOKEN_KEYS": "token-keys.json"}
        paths = {name: str(self.folder / file) for name, file in files.items() if (self.folder / file).exists()}
        return os.environ | paths | database

    def run(self, database: dict[str, str], *arguments: str | Path, **options: object) -> str:
        return run_program(self.binary, *arguments, env=self.build_environment(database), cwd=self.folder, **options)

    def launch(self, database: dict[str, str], *arguments: str | Path, **options: object) -> subprocess.Popen[str]:
        """Starts a command, which ends at the latest when the stack closes."""
        environment = self.build_environment(database)
        process = subprocess.Popen([self.binary, *arguments], env=environment, cwd=self.folder, text=True, **options)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def start(self, database: dict[str, str], *options: str) -> None:
        self.log = self.keys.parent / f"{self.name}.{next(numbers):03}.log"
        self.logs.append(self.log)
        command = [self.binary, "serve", "--http-json", "--listen", f"{self.host}:{self.port}", *options]
        self.process = start_program(self.stack, self.log, *command, env=self.build_environment(database))

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        self.process.send_signal(how)
        self.process.wait(PATIENCE)
        if self.kind == "pod":
            shutil.rmtree(self.folder)
            shutil.copytree(self.keys, self.folder)
            self.known = {}

    def wait_until_ready(self) -> None:
        wait_until(f"{self.name} is ready", lambda: self.process.poll() is not None or self.is_ready())
        self.check_runs()

    def check_runs(self) -> None:
        if self.process.poll() is not None:
            raise Failed(f"{self.name} has exited with {self.process.returncode}: {self.log.read_text()[-500:]}")

    @property
    def is_signing(self) -> bool:
        return (self.folder / "tlog.key").exists()

    @property
    def witness_file(self) -> Path:
        return self.folder / ("tlog.key.witness" if self.is_signing else "deck.key.witness")

    def read_witness(self) -> Json:
        with suppress(FileNotFoundError):
            return dict(json.loads(self.witness_file.read_text()))
        return {}

    def read_witness_size(self) -> int:
        return int(self.read_witness().get("size", 0))

    def replace_witness(self, witness: Json) -> None:
        self.witness_file.unlink(missing_ok=True)
        if witness:
            self.witness_file.write_text(json.dumps(witness))
        self.known = witness

    def check_witness(self) -> None:
        """Fails if the witness file has lost anything since the previous check."""
        before, self.known = self.known, self.read_witness()
        if before and not self.known:
            raise Failed(f"{self.name} has lost its witness file")

        # Without a log key, a witness belongs to the deck key, so a rotation begins a new one.
        if not before or (before["key"] != self.known["key"] and not self.is_signing):
            return
        if fields := find_forgotten(before, self.known):
            raise Failed(f"the witness of {self.name} has forgotten its {fields[0]}: from {before} to {self.known}")

    def wait_until_witness_has(self, database: Database) -> None:
        """Waits for the leaves and the staff records that the database has now."""
        leaves = database.count_leaves()
        staff_record = int(database.query("SELECT coalesce(max(number), -1) FROM staff_records"))

        deadline = time.monotonic() + SECONDS_TO_SAVE_WITNESS
        while time.monotonic() < deadline:
            witness = self.read_witness()
            # The witness of 0.9.0 has no such field.
            has_staff_record = "staff_record" not in witness or get_staff_record(witness)[0] >= staff_record
            if witness.get("size", 0) >= leaves and has_staff_record:
                return
            time.sleep(0.1)

    def expect_explanation(self, verdict: Verdict) -> None:
        lines = wait_until(f"{self.name} logs its hold", lambda: find_holds(self.log))
        if verdict.value not in lines[-1] or "razz-dealer recover" not in lines[-1]:
            raise Failed(f"{self.name} should explain the verdict {verdict.name}, but says: {lines[-1]}")

    def excuse_holds(self) -> None:
        """Forgets the holds so far, which the model has expected."""
        self.logs = [self.log]
        self.excused = find_holds(self.log)

    def check_not_held(self) -> None:
        if holds := [line for log in self.logs for line in find_holds(log) if line not in self.excused]:
            raise Failed(f"{self.name} was held, although nothing was lost: {holds[0]}")
        self.check_runs()
