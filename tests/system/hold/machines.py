"""Runs one dealer with its own copy of the keys, at an address that stays the same when it restarts."""

import json
import os
import shutil
import signal
from contextlib import ExitStack, suppress
from pathlib import Path

from dealer import Client, find_holds
from postgres import choose_address
from programs import PATIENCE, Failed, run_program, start_program, wait_until
from stores import numbers


class Machine(Client):
    def __init__(self, stack: ExitStack, binary: Path, keys: Path, token: str, kind: str) -> None:
        super().__init__(*choose_address(), token)
        self.stack, self.binary, self.keys, self.kind = stack, binary, keys, kind
        self.name = f"{kind}-{next(numbers)}"
        self.folder = shutil.copytree(keys, keys.parent / self.name)
        # The logs that have not been judged yet, one for each start.
        self.logs: list[Path] = []
        self.excused: list[str] = []

    def build_environment(self, database: dict[str, str]) -> dict[str, str]:
        files = {"RAZZ_KEY_FILE": "deck.key", "RAZZ_TLOG_KEY_FILE": "tlog.key", "RAZZ_TOKEN_KEYS": "token-keys.json"}
        paths = {name: str(self.folder / file) for name, file in files.items() if (self.folder / file).exists()}
        return os.environ | paths | database

    def run(self, database: dict[str, str], *arguments: str | Path, **options: object) -> str:
        return run_program(self.binary, *arguments, env=self.build_environment(database), cwd=self.folder, **options)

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

    def wait_until_ready(self) -> None:
        wait_until(f"{self.name} is ready", lambda: self.process.poll() is not None or self.is_ready())
        self.check_runs()

    def check_runs(self) -> None:
        if self.process.poll() is not None:
            raise Failed(f"{self.name} has exited with {self.process.returncode}: {self.log.read_text()[-500:]}")

    def read_witness_size(self) -> int:
        for file in self.folder.glob("*.witness"):
            with suppress(FileNotFoundError):
                return int(json.loads(file.read_text())["size"])
        return 0

    def excuse_holds(self) -> None:
        """Forgets the holds so far, which the model has expected."""
        self.logs = [self.log]
        self.excused = find_holds(self.log)

    def check_not_held(self) -> None:
        if holds := [line for log in self.logs for line in find_holds(log) if line not in self.excused]:
            raise Failed(f"{self.name} was held, although nothing was lost: {holds[0]}")
        self.check_runs()
