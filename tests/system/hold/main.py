"""Chooses the sequences, and plays each of them. `run` explains the arguments."""

import argparse
import random
import shutil
import sys
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import honest_events
import keys
import losses
from installation import Installation
from model import QUIET, advance
from programs import new_folder, say
from runner import clean_up_on_signals, run_sequence, run_side_by_side
from samples import PINNED, generate, list_unused_words, parse


def play(binary: Path, stack: ExitStack, folder: Path, sequence: str) -> None:
    state, steps = parse(sequence)
    room = Installation(stack, binary, folder, state, random.Random(sequence))

    for step in steps:
        say(step)
        match step.split(":"):
            case ["backup", method, *options]:
                losses.back_up(room, method, QUIET in options)
            case ["restore", how, *options]:
                losses.restore(room, state, how, options)
            case ["move", method]:
                losses.move(room, state, method)
            case [name, *arguments]:
                honest_events.play_through(room, name, *arguments)
        room.check_witnesses()
        keys.check_replaced_keys_are_unused(room)
        state = advance(state, step)

    room.check_not_held()
    room.operate("reconcile")


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/system/hold/run")
    parser.add_argument("dealer", type=Path)
    parser.add_argument("sequences", nargs="*")
    parser.add_argument("--seeds", nargs=2, type=int, default=(0, 0), metavar=("FIRST", "END"))
    parser.add_argument("--random", type=int, default=0, metavar="COUNT")
    parser.add_argument("--jobs", type=int, default=10)
    parser.add_argument("--verbose", action="store_true")
    options = parser.parse_intermixed_args()

    first = random.randrange(10**9)
    seeds = {generate(seed): seed for seed in (*range(*options.seeds), *range(first, first + options.random))}
    sequences = [*options.sequences, *seeds] or PINNED
    try:
        steps = {step for sequence in sequences for step in parse(sequence)[1]}
    except ValueError as error:
        parser.error(str(error))
    if sequences is PINNED and (missing := list_unused_words(steps)):
        parser.error(f"no pinned sequence has {' or '.join(missing)}")
    if "repack" in steps and not shutil.which("pg_repack"):
        print("OPTIONAL: the step repack does nothing, because pg_repack is not installed")

    clean_up_on_signals()
    with ExitStack() as stack:
        run = partial(run_sequence, partial(play, options.dealer), new_folder(stack), is_verbose=options.verbose)
        failures = run_side_by_side(stack, run, sequences, max(options.jobs, 1))

    print(f"{len(sequences) - len(failures)} of {len(sequences)} sequences passed")
    for sequence in failures:
        name = f"seed {seeds[sequence]}" if sequence in seeds else "it"
        print(f"To run {name} again: {parser.prog} {options.dealer} '{sequence}'")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
