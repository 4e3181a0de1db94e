"""Runs each sequence in a process of its own, and prints the logs of those that fail. `run` explains the arguments."""

import argparse
import io
import multiprocessing
import os
import random
import re
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack, redirect_stdout
from functools import partial
from pathlib import Path

import oracles
import recovery
from disturbances import DISTURBANCES, Effect, Lasting, combine_effects
from oracles import say
from postgres import create_template
from programs import Failed, new_folder
from room import Room
from sequences import PINNED, Step, generate, parse

# The start is the costly part of a sequence.
SECONDS_BETWEEN_STARTS = 1.5
LOG_LINES = 30
ROUTINE_LINE = re.compile(r"hand settled|slow call|\] (LOG|DETAIL|STATEMENT|CONTEXT)\b|^\t")
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def play(room: Room, steps: list[Step]) -> None:
    room.open()

    repairs: dict[str, Lasting] = {}
    past = Effect.NONE
    for step in steps:
        say(step.text)
        room.set_traffic(step.traffic)
        disturbance = DISTURBANCES[step.name]
        past |= disturbance.effect

        if not step.begins:
            next(repairs.pop(step.name), None)
        elif lasting := disturbance.run(room, *step.arguments):
            next(lasting)
            repairs[step.name] = lasting
        oracles.check_step(room, combine_effects(repairs), past)

    say("all is repaired")
    recovery.check_play_resumes(room)
    oracles.check_players_stay(room, past)

    for caller in room.callers:
        caller.stop()
        recovery.check_balance(caller)
    recovery.check_idle_cost(room)
    oracles.check_time_outs(room)
    recovery.check_records(room)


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


def run_sequence(binary: Path, template: Path, sequence: str, is_verbose: bool) -> None:
    setup, steps = parse(sequence)
    began, log = time.monotonic(), io.StringIO()
    # These include the errors that end a thread, which are faults of the test.
    complaints: list[str] = []
    threading.excepthook = lambda crash: complaints.append("".join(traceback.format_exception(crash.exc_value)))

    with ExitStack() as stack, redirect_stdout(log):
        room = Room(stack, binary, template, setup)
        try:
            play(room, steps)
        except Failed as complaint:
            complaints.append(str(complaint))
        except Exception:
            complaints.append(traceback.format_exc())
        print_logs(room.folder)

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


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/system/liveness/run")
    parser.add_argument("dealer", type=Path)
    parser.add_argument("sequences", nargs="*")
    parser.add_argument("--seeds", nargs=2, type=int, default=(0, 0), metavar=("FIRST", "END"))
    parser.add_argument("--random", type=int, metavar="COUNT")
    parser.add_argument("--harmless", action="store_true")
    parser.add_argument("--jobs", type=int, default=12)
    parser.add_argument("--verbose", action="store_true")
    options = parser.parse_intermixed_args()

    first, end = options.seeds
    if options.random:
        first = random.randrange(10**9)
        end = first + options.random
        print(f"These are the sequences of --seeds {first} {end}")
    sequences = options.sequences + [generate(seed, options.harmless) for seed in range(first, end)] or PINNED
    try:
        for sequence in sequences:
            parse(sequence)
    except ValueError as error:
        parser.error(str(error))

    for number in STOP_SIGNALS:
        signal.signal(number, exit_on_signal)
    with ExitStack() as stack:
        template = new_folder(stack)
        create_template(options.dealer, template)
        run = partial(run_sequence, options.dealer, template, is_verbose=options.verbose)
        failures = run_side_by_side(stack, run, sequences, max(options.jobs, 1))

    print(f"{len(sequences) - len(failures)} of {len(sequences)} sequences passed")
    for sequence in failures:
        print(f"To run it again: {parser.prog} {options.dealer} '{sequence}'")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
