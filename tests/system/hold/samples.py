"""Parses and generates sequences, whose text `run --help` describes."""

import random

from model import (
    LOGS,
    MACHINES,
    MAX_DEALERS,
    OPTIONS,
    ROUTES,
    STEPS,
    State,
    advance,
    begin,
    is_possible,
    list_options,
    split_options,
)

# These are text, because the sequence of a seed changes with the model. Together they have every step and option.
PINNED = [
    # The same backup twice. The second time, the first pod serves until the dealer with a disk has stored the loss.
    "one-host signed pod,disk backup:pitr restore:running restore:stopped",
    # Nobody has a witness, so only the operator's command holds this room.
    "two-hosts signed pod backup:async failover join:pod restore:stopped switchover",
    "one-host unsigned disk second-room join:pooled crash leave backup:snapshot restore:elsewhere:outage return",
    # The dealer's connections to the pooler outlast the swap.
    "pgbouncer signed disk restart backup:template restore:running:cut",
    "one-host 0.8.0 pod restore:manual:unmarked pg-upgrade restart-all",
    "one-host signed pod backup:dump restore:stopped:twice vacuum freeze repack move:dump",
    "two-hosts unsigned pod,pod standby-dealer move:snapshot backup:dump-fresh restore:sleeping",
    "one-host signed disk join:disk restart-dealer move:template move:dump-fresh",
    "sqlite 0.8.0 disk move-folder backup:no-wal restore:stopped:damage move:file",
    "sqlite signed pod kill-dealer backup:file restore:stopped:foreign backup:sqlite3 restore:stopped:stale:newer",
    # Only the staff records show this loss, and only the lost connections make the dealer look for it.
    "one-host signed disk neighbour:trial neighbour:copy backup:memory:quiet restore:running",
    # The restore needs both replaced keys, and neither may be used again.
    "sqlite signed disk backup:tar rotate:stolen-log rotate:deck restore:stopped rotate:deck",
    "sqlite signed disk unstamp rotate:log backup:overwrite restore:stopped neighbour:staging move:tar move:sqlite3",
]
STEPS_PER_SEQUENCE = 8
CHANCE_OF_OPTION = 0.25


def parse(sequence: str) -> tuple[State, list[str]]:
    route, log, dealers, *steps = sequence.split()
    first = state = begin(route, log, tuple(dealers.split(",")))

    for step in steps:
        plain, options = split_options(step)
        if not is_possible(state, plain):
            raise ValueError(f"{plain} is not one of the possible steps: {' '.join(list_possible_steps(state))}")
        if not set(options) <= set(possible := list_options(state, plain)):
            raise ValueError(f"{step} can have only these options: {' '.join(possible) or 'none'}")
        state = advance(state, step)
    return first, steps


def list_unused_words(steps: set[str]) -> list[str]:
    """Returns the steps and the options of the model that these steps lack."""
    used = {word for plain, options in map(split_options, steps) for word in (plain, *options)}
    return sorted(set(STEPS).union(*OPTIONS.values()) - used)


def list_possible_steps(state: State) -> list[str]:
    return [step for step in STEPS if is_possible(state, step)]


def weigh(state: State, step: str) -> int:
    """Makes it likely that a backup is restored, that a new one follows, and that an absent dealer returns."""
    has_unused_backup = state.backup and (state.backup.follows_restore or not state.was_restored)
    match step.partition(":")[0]:
        case "backup":
            return 1 if has_unused_backup else 3
        case "restore":
            return 6 if has_unused_backup else 2
        case "leave":
            return 4
        case "return":
            return 12
        case "move":
            return 1
    return 2


def generate(seed: int) -> str:
    generator = random.Random(seed)
    route = generator.choice(ROUTES)
    log = generator.choice([log for log in LOGS if (route, log) != ("sqlite", "unsigned")])
    count = 1 if route == "sqlite" else generator.randint(1, MAX_DEALERS)
    dealers = tuple(generator.choices(MACHINES, k=count))

    state, steps = begin(route, log, dealers), []
    for _ in range(STEPS_PER_SEQUENCE):
        possible = list_possible_steps(state)
        [plain] = generator.choices(possible, [weigh(state, step) for step in possible])
        options = [option for option in list_options(state, plain) if generator.random() < CHANCE_OF_OPTION]
        steps.append(":".join([plain, *options]))
        state = advance(state, steps[-1])
    return " ".join([route, log, ",".join(dealers), *steps])
