"""Runs each sequence in a process of its own, and prints the logs of those that fail. ../hold uses this too."""

import io
import multiprocessing
import os
import re
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack, redirect_stdout
from pathlib import Path

from programs import Failed, new_folder

# The start is the costly part of a sequence.
SECONDS_BETWEEN_STARTS = 1.5
LOG_LINES = 30
ROUTINE_LINE = re.compile(r"hand settled|slow call|\] (LOG|DETAIL|STATEMENT|CONTEXT)\b|^\t")
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# Plays a sequence. Its processes last until the stack closes, and write their logs into the folder.
Play = Callable[[ExitStack, Path, str], None]


def print_logs(folder: Path) -> None:
    """Prints the end of each program's log, without routine lines, and with only the first of similar ones."""
    for log in sorted(folder.glob("*.log")):
        lines: dict[str, str] = {}
        for line in log.read_text(errors="replace").splitlines():
            if not ROUTINE_LINE.search(line):
                # Each change of readiness counts.
                lines.setdefault(line if "ready" in line else re.sub(r"[0-9a-f-]+", "", line), line)

        print(f"{log.name}:")
        for line in list(lines.values())[-LOG_LINES:]:
            print(f"  {line:.400}")


def run_sequence(play: Play, parent: Path, sequence: str, is_verbose: bool) -> None:
    began, log = time.monotonic(), io.StringIO()
    # These include the errors that end a thread, which are faults of the test.
    complaints: list[str] = []
    threading.excepthook = lambda crash: complaints.append("".join(traceback.format_exception(crash.exc_value)))

    with ExitStack() as stack, redirect_stdout(log):
        folder = new_folder(stack, parent)
        try:
            play(stack, folder, sequence)
        except Failed as complaint:
            complaints.append(str(complaint))
        except Exception:
            complaints.append(traceback.format_exc())
        print_logs(folder)

    verdict = "FAILED" if complaints else "ok"
    title = f"{verdict}: '{sequence}' ({time.monotonic() - began:.0f} s, {sum(os.times()[:4]):.0f} s of CPU)"
    details = "\n".join([*complaints, log.getvalue()]).splitlines() if complaints or is_verbose else []
    sys.stdout.write("\n    ".join([title, *details]) + "\n")
    sys.exit(1 if complaints else 0)


def run_side_by_side(stack: ExitStack, run: Callable[[str], None], sequences: list[str], jobs: int) -> list[str]:
    """Returns the sequences that have failed."""
    processes: list[multiprocessing.process.BaseProcess] = []
    for sequence in sequences:
        while sum(process.is_alive() for process in processes) >= jobs:
            time.sleep(0.5)

        process = multiprocessing.get_context("fork").Process(target=run, args=[sequence], name=sequence)
        process.start()
        processes.append(process)
        stack.callback(process.join)
        stack.callback(process.terminate)
        time.sleep(SECONDS_BETWEEN_STARTS)

    for started in processes:
        started.join()
    return [process.name for process in processes if process.exitcode != 0]


def exit_on_signal(number: int, _: object) -> None:
    # A second signal would interrupt the clean-up.
    for ignored in STOP_SIGNALS:
        signal.signal(ignored, signal.SIG_IGN)
    sys.exit(128 + number)


def clean_up_on_signals() -> None:
    for number in STOP_SIGNALS:
        signal.signal(number, exit_on_signal)
