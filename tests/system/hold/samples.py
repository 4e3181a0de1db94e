"""Parses and generates sequences, whose text `run --help` describes."""

import random

from model import LOGS, MACHINES, MAX_DEALERS, ROUTES, STEPS, State, advance, begin, is_possible

# These are text, because the sequence of a seed changes with the model. Together they have every step.
PINNED = [
    # The same backup twice. The second time, the first pod serves until the dealer with a disk has stored the loss.
    "one-host signed pod,disk backup:pitr restore:running restore:stopped",
    # Nobody has a witness, so only the operator's command holds this room.
    "two-hosts signed pod backup:async failover join:pod restore:stopped switchover",
    "one-host unsigned disk second-room join:pooled crash leave backup:snapshot restore:elsewhere return",
    # The dealer's connections to the pooler outlast the swap.
    "pgbouncer signed disk restart backup:template restore:running",
    "one-host 0.8.0 pod restore:manual pg-upgrade restart-all",
    "one-host signed pod backup:dump restore:stopped vacuum freeze repack move:dump",
    "two-hosts unsigned pod,pod standby-dealer move:snapshot backup:dump-fresh restore:sleeping",
    "one-host signed disk join:disk restart-dealer move:template move:dump-fresh",
    "sqlite 0.8.0 disk move-folder backup:no-wal restore:stopped move:file",
    "sqlite signed pod kill-dealer backup:file restore:stopped",
]
STEPS_PER_SEQUENCE = 7


def parse(sequence: str) -> tuple[State, list[str]]:
    route, log, dealers, *steps = sequence.split()
    first = state = begin(route, log, tuple(dealers.split(",")))

    for step in steps:
        if not is_possible(state, step):
            raise ValueError(f"{step} is not one of the possible steps: {' '.join(list_possible_steps(state))}")
        state = advance(state, step)
    return first, steps


def list_possible_steps(state: State) -> list[str]:
    return [step for step in STEPS if is_possible(state, step)]


def weigh(state: State, step: str) -> int:
    """Makes it likely that a backup is restored, and that an absent dealer returns."""
    if step.startswith("backup:"):
        return 1 if state.backup else 4
    return 4 if step.startswith("restore:") or step == "return" else 2 - step.startswith("move:")


def generate(seed: int) -> str:
    generator = random.Random(seed)
    route = generator.choice(ROUTES)
    log = generator.choice([log for log in LOGS if (route, log) != ("sqlite", "unsigned")])
    count = 1 if route == "sqlite" else generator.randint(1, MAX_DEALERS)
    dealers = tuple(generator.choices(MACHINES, k=count))

    state, steps = begin(route, log, dealers), []
    for _ in range(STEPS_PER_SEQUENCE):
        possible = list_possible_steps(state)
        steps += generator.choices(possible, [weigh(state, step) for step in possible])
        state = advance(state, steps[-1])
    return " ".join([route, log, ",".join(dealers), *steps])
