"""Plays through the faults on the routes that the arguments name. `run` prepares the directory and the namespace."""

import json
import signal
import sys
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import cluster_faults as faults
from client import Client
from cluster import Cluster
from dealer import Dealer
from dealer_fault import isolate_dealer
from network import set_up_network
from programs import run_program
from room import Room

BINARY, *CHOICES = sys.argv[1:]
ROLES = """CREATE ROLE razz_dealer; CREATE ROLE razz_cashier;
    CREATE ROLE dealer LOGIN IN ROLE razz_dealer, razz_cashier; CREATE ROLE owner LOGIN"""
SCENARIOS: dict[str, Callable[[Cluster, Dealer, Dealer], Room]] = {
    "switchover": partial(faults.play_through, faults.switch_over),
    "killed-leader": partial(faults.play_through, faults.kill_leader),
    "frozen-standbys": partial(faults.play_through, faults.freeze_standbys),
    "isolated-standby": partial(faults.play_through, faults.isolate_standby),
    "isolated-leader": partial(faults.play_through, faults.isolate_leader),
    "stranded-leader": partial(faults.play_through, faults.strand_leader),
    "isolated-dealer": lambda _, busy, idle: isolate_dealer(busy, idle),
}


def choose(names: Collection[str]) -> list[str]:
    return [name for name in names if name in CHOICES] or list(names)


def find_holds(cluster: Cluster, route: str) -> Iterator[str]:
    """No fault here loses a confirmed commit, so none may hold the room, not even for a moment."""
    for log in Path("logs").glob(f"{route}-*-dealer.log"):
        lines = (line for line in log.read_text().splitlines() if " held address=" in line)
        yield from (f"{log.stem} was held: {line}" for line in lines)
    if cause := cluster.leader.run_sql("SELECT lost FROM stamps WHERE lost IS NOT NULL", route):
        yield f"a hold was stored: {cause}"


def find_problems(cluster: Cluster, route: str) -> Iterator[str]:
    cluster.create_database(route)
    urls = ["--database", cluster.url("dealer", route), "--owner-database", cluster.url("owner", route)]
    run_program(BINARY, "init", route, "--http-json", *urls)

    rooms = {}
    with ExitStack() as stack:
        busy, idle = (Dealer(stack, BINARY, route, name) for name in ("busy", "idle"))
        for name in choose(SCENARIOS):
            rooms[name] = room = SCENARIOS[name](cluster, busy, idle)
            lines = (json.dumps(answer._asdict(), default=str) for answer in room.journal)
            Path(f"logs/{route}-{name}-answers.jsonl").write_text("\n".join(lines))
            print(f"{route}, {name}: play paused for {room.pause:.1f} s, and clients got {len(room.journal)} answers")

    with ExitStack() as stack:
        # The first two dealers could answer from their caches.
        fresh = Dealer(stack, BINARY, route, "fresh")
        platform, auditor = Client([], fresh), Client([], fresh, token=fresh.issue_token("auditor", "alex"))
        for name, room in rooms.items():
            yield from (f"{name}: {problem}" for problem in sorted(set(room.find_problems(platform, auditor))))

    yield from find_holds(cluster, route)

    # A finding makes this command fail.
    audit = run_program(BINARY, "reconcile", "--config", f"{route}/razz.toml", "--check-decks")
    print(f"{route}, the audit: {audit.splitlines()[-1]}")


def main() -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    set_up_network()

    exit_code = 0
    with ExitStack() as stack:
        cluster = Cluster(stack)
        cluster.leader.run_sql(ROLES)
        for route in choose(cluster.hosts):
            for problem in find_problems(cluster, route):
                print(f"FAILED: {route}, {problem}")
                exit_code = 1
    return exit_code


sys.exit(main())
