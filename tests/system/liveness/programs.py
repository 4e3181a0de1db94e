"""Runs programs and threads, and waits for conditions."""

import os
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, TypeVar

import serving
from serving import Failed as Failed

# The seconds for which the test waits for a condition. A test that passes never waits that long.
PATIENCE = 90
# Postgres and pgbouncer refuse to run as root.
AS_POSTGRES: dict[str, Any] = {"user": "postgres", "group": "postgres"} if os.getuid() == 0 else {}
T = TypeVar("T")


def say(text: str) -> None:
    """Prints a line with the time, in the zone of the servers' logs."""
    print(f"{datetime.now(UTC):%H:%M:%S} {text}")


def attempt(work: Callable[[], T]) -> T | None:
    with suppress(Failed):
        return work()
    return None


def wait_until(what: str, condition: Callable[[], T | None]) -> T:
    """Returns the first true result of the condition. It may fail until then."""
    return serving.wait_until(condition, what, seconds=PATIENCE, pause=0.3)


def new_folder(stack: ExitStack, parent: Path | None = None) -> Path:
    """Creates a folder that Postgres can write to, and that exists until the stack closes."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="liveness-", dir=parent)))
    if AS_POSTGRES:
        shutil.chown(folder, **AS_POSTGRES)
    return folder


def run_program(*command: str | Path, **options: Any) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, **options)
    if result.returncode != 0:
        raise Failed(f"{command[0]} failed: {result.stdout}{result.stderr}".strip())
    return str(result.stdout.strip())


def start_program(stack: ExitStack, log: Path, *command: str | Path, **options: Any) -> subprocess.Popen[bytes]:
    """Runs a program until the stack closes."""
    with log.open("a") as file:
        process = subprocess.Popen(command, stdout=file, stderr=file, cwd=log.parent, **options)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


class Loops:
    """Threads that each repeat some work, whether or not it fails."""

    def __init__(self) -> None:
        self.stopped = threading.Event()
        self.threads: list[threading.Thread] = []

    def start(self, work: Callable[[], object], pause: float) -> None:
        def repeat() -> None:
            while not self.stopped.is_set():
                attempt(work)
                self.stopped.wait(pause)

        self.threads.append(threading.Thread(target=repeat, daemon=True))
        self.threads[-1].start()

    def stop(self) -> None:
        """Waits for the work in progress."""
        self.stopped.set()
        for thread in self.threads:
            thread.join()
