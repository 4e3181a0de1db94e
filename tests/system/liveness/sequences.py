"""Parses and generates sequences, whose text `run --help` describes."""

import random
import re
from typing import NamedTuple

from caller import TRAFFIC
from disturbances import DISTURBANCES, combine_effects, is_harmless
from room import SETUPS, Setup

# These are text, because the sequence of a seed changes with the table of disturbances.
PINNED = [
    # A dealer whose calls fail is not ready, even if its heartbeat still has a connection.
    "one-host +password/idle +end-reader/idle +end-reader/play -password/idle",
    # A cancelled statement closes no working connection.
    "primary-only +nologin/cashier +cancel/play -nologin/idle",
    # Nor does an abandoned report.
    "one-host +nologin/cashier +abandoned-report/cashier +stall/play -abandoned-report/idle -nologin/idle",
    # A lock in another schema stops no clock.
    "two-dealers +other-lock:hands/play +view-lock/play -other-lock:hands/play -view-lock/idle",
    # A dealer notices without traffic that a server was repaired while another one was the primary.
    "standby +full/play +switch-over/play -full/idle -switch-over/idle",
    # Closed tables cost nothing.
    "pgbouncer +bad-input/play +close-tables/play -bad-input/idle",
]


class Step(NamedTuple):
    text: str
    begins: bool
    name: str
    arguments: list[str]
    traffic: str


def parse_step(text: str, setup: Setup) -> Step:
    match = re.fullmatch(r"([+-])([\w-]+)(?::(\w+))?/(\w+)", text)
    if not match or match[2] not in DISTURBANCES or match[4] not in TRAFFIC:
        raise ValueError(f"{text} is no step")

    sign, name, argument, traffic = match.groups()
    disturbance = DISTURBANCES[name]
    if not disturbance.fits(setup):
        raise ValueError(f"{name} needs another set-up")
    if (argument or "") not in (disturbance.arguments or [""]):
        raise ValueError(f"the arguments of {name} are: {' '.join(disturbance.arguments) or 'none'}")
    return Step(text, sign == "+", name, [argument] if argument else [], traffic)


def parse(sequence: str) -> tuple[Setup, list[Step]]:
    name, _, rest = sequence.partition(" ")
    if name not in SETUPS:
        raise ValueError(f"{name} is no set-up")
    steps = [parse_step(text, SETUPS[name]) for text in rest.split()]

    for step in steps:
        signs = "".join(other.text[0] for other in steps if other.name == step.name)
        if not re.fullmatch(r"(\+-)+" if DISTURBANCES[step.name].is_lasting else r"\++", signs):
            raise ValueError(f"a lasting disturbance begins and ends, and a brief one only begins: {step.name}")
    return SETUPS[name], steps


def choose_disturbances(generator: random.Random, setup: Setup, only_harmless: bool) -> list[str]:
    """Chooses two or three. The first one lasts, so that the others overlap it."""
    names = [name for name, disturbance in DISTURBANCES.items() if disturbance.fits(setup)]
    # A disturbance that fits few set-ups is more likely in those.
    weights = [1 / sum(map(DISTURBANCES[name].fits, SETUPS.values())) for name in names]
    count = generator.choice([2, 3, 3])

    while True:
        chosen = generator.choices(names, weights, k=count)
        is_allowed = not only_harmless or is_harmless(combine_effects(chosen))
        if is_allowed and len(set(chosen)) == count and DISTURBANCES[chosen[0]].is_lasting:
            return chosen


def generate(seed: int, only_harmless: bool) -> str:
    """The disturbances all begin, and then end in any order. The last repair has no traffic that could help."""
    generator = random.Random(seed)
    setup = generator.choice(list(SETUPS))

    beginnings, endings = [], []
    for name in choose_disturbances(generator, SETUPS[setup], only_harmless):
        disturbance = DISTURBANCES[name]
        word = f"{name}:{generator.choice(disturbance.arguments)}" if disturbance.arguments else name
        beginnings.append(f"+{word}")
        if disturbance.is_lasting:
            endings.append(f"-{word}")
    generator.shuffle(endings)

    *steps, last = beginnings + endings
    steps = [f"{step}/{generator.choice(['idle', 'cashier', 'play', 'play', 'play'])}" for step in steps]
    return " ".join([setup, *steps, f"{last}/idle"])
