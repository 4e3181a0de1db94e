"""Starts a dealer, and waits for it or for any other condition. All system tests in Python share this module."""

import re
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any, TypeVar

# The seconds for which a test waits, unless it names its own limit. A test that passes never waits that long.
PATIENCE = 300
SERVING = r"serving address=(\S+)\s"
T = TypeVar("T")


class Failed(Exception):
    """A call, a statement or a program has failed, or a condition has never held."""


def wait_until(
    condition: Callable[[], T | None],
    what: str = "the condition holds",
    *,
    process: subprocess.Popen[Any] | None = None,
    seconds: float = PATIENCE,
    pause: float = 0.05,
) -> T:
    """Returns the first true result of the condition, which may raise Failed until then. Fails if the process exits."""
    deadline = time.monotonic() + seconds
    while True:
        # A process may meet the condition just before it exits.
        has_exited, cause = process is not None and process.poll() is not None, ""
        try:
            if result := condition():
                return result
        except Failed as error:
            cause = f": {error}"

        if process and has_exited:
            raise Failed(f"{process.args!r} exited with {process.returncode} before {what}{cause}")
        if time.monotonic() > deadline:
            raise Failed(f"timed out waiting until {what}{cause}")
        time.sleep(pause)


def wait_for_text(log: Path, pattern: str, process: subprocess.Popen[Any], seconds: float = PATIENCE) -> re.Match[str]:
    """Waits until the log of the process matches the pattern. A failure shows the log."""

    def search() -> re.Match[str]:
        if found := re.search(pattern, text := log.read_text(errors="replace")):
            return found
        raise Failed(f"it has\n{text}")

    return wait_until(search, f"the log matches {pattern}", process=process, seconds=seconds)


@contextmanager
def serving(command: Sequence[str | Path], **options: Any) -> Iterator[tuple[str, subprocess.Popen[bytes]]]:
    """Runs a dealer with these options of Popen, yields its address and its process, and then terminates it."""
    with NamedTemporaryFile() as log, subprocess.Popen(command, stdout=log, stderr=log, **options) as dealer:
        try:
            yield wait_for_text(Path(log.name), SERVING, dealer)[1], dealer
        finally:
            dealer.terminate()
