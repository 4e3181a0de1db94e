"""Chooses the sequences, and plays each of them. `run` explains the arguments."""

import argparse
import random
import sys
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import oracles
import recovery
from disturbances import DISTURBANCES, Effect, Lasting, combine_effects
from postgres import create_template
from programs import new_folder, say
from room import Room
from runner import clean_up_on_signals, run_sequence, run_side_by_side
from sequences import PINNED, generate, parse


def play(binary: Path, template: Path, stack: ExitStack, folder: Path, sequence: str) -> None:
    setup, steps = parse(sequence)
    room = Room(stack, binary, template, folder, setup)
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
    oracles.check_no_hold(room)
    recovery.check_records(room)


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

    clean_up_on_signals()
    with ExitStack() as stack:
        template = new_folder(stack)
        create_template(options.dealer, template)
        run = partial(run_sequence, partial(play, options.dealer, template), template, is_verbose=options.verbose)
        failures = run_side_by_side(stack, run, sequences, max(options.jobs, 1))

    print(f"{len(sequences) - len(failures)} of {len(sequences)} sequences passed")
    for sequence in failures:
        print(f"To run it again: {parser.prog} {options.dealer} '{sequence}'")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
