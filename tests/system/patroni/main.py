"""Fails the cluster's nodes under play, for each route that the arguments name. `run` prepares the directory."""

import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from threading import Event

from cluster import Cluster, run_program, send_request, send_signal, wait_until
from room import SECONDS_TO_ACT, Cashier, Dealer, Table

BINARY, *ROUTES = sys.argv[1:]
BUSY_TABLES = 4
SECONDS_OF_NORMAL_PLAY = 5
ROLES = """CREATE ROLE razz_dealer; CREATE ROLE razz_cashier;
    CREATE ROLE dealer LOGIN IN ROLE razz_dealer, razz_cashier; CREATE ROLE owner LOGIN"""


@contextmanager
def switch_over(cluster):
    request = {"leader": cluster.leader.name, "candidate": cluster.standby.name}
    status, text = send_request(cluster.leader.api_port, "/switchover", request)
    assert status == 200, text
    yield
    assert cluster.standby.has_role("primary")


@contextmanager
def kill_leader(cluster):
    send_signal(cluster.leader.freeze(), signal.SIGKILL)
    yield
    assert cluster.standby.has_role("primary")
    cluster.leader.start()


@contextmanager
def freeze_standby(cluster):
    processes = cluster.standby.freeze()
    yield
    assert cluster.leader.has_role("primary")
    send_signal(processes, signal.SIGCONT)


# Each fault, and the pause that it must exceed to test R40. A switchover can be faster than any usable clock.
FAULTS = {
    "switchover": (switch_over, 0),
    "killed leader": (kill_leader, SECONDS_TO_ACT),
    "frozen standby": (freeze_standby, SECONDS_TO_ACT),
}


def play_through(fault, cluster, busy, idle):
    """Plays until the cluster is healthy again. Returns each caller with its finished task."""
    callers = [Cashier("the cashier"), *(Table("a busy table", busy) for _ in range(BUSY_TABLES))]
    quiet_table = Table("the idle dealer's table", idle)
    stop = Event()

    with ThreadPoolExecutor(len(callers) + 1) as pool, ExitStack() as stack:
        stack.callback(stop.set)
        tasks = {caller: pool.submit(caller.run, busy, stop) for caller in callers}
        time.sleep(SECONDS_OF_NORMAL_PLAY)

        # The idle dealer holds this turn's timer, but only the busy one sees the player's calls fail.
        quiet_table.deal(idle)
        tasks[quiet_table] = pool.submit(quiet_table.finish_hand, busy, delay=SECONDS_TO_ACT / 2)
        with fault(cluster):
            began = time.monotonic()
            wait_until("play continues", lambda: all(it.last_sent > began or tasks[it].done() for it in tasks))
        cluster.wait_until_healthy()

    wait_until("the idle dealer is ready", lambda: send_request(idle.port, "/readyz")[0] == 200)
    return tasks


def find_problems(cluster, route):
    cluster.run_sql(f"CREATE DATABASE {route} OWNER owner")
    urls = ["--database", cluster.url("dealer", route), "--owner-database", cluster.url("owner", route)]
    run_program(BINARY, "init", route, "--http-json", *urls)

    played = []
    with ExitStack() as stack:
        busy, idle = (Dealer(stack, BINARY, route, name) for name in ("busy", "idle"))
        for name, (fault, shortest_pause) in FAULTS.items():
            tasks = play_through(fault, cluster, busy, idle)
            played += [(f"{name}, {caller.name}", caller, task.exception()) for caller, task in tasks.items()]

            pause = max(caller.longest_wait for caller in tasks)
            print(f"{route}, {name}: play paused for {pause:.1f} s")
            if pause <= shortest_pause:
                yield f"{name}: the pause did not outlast the action clock"

    with ExitStack() as stack:
        # The first two dealers could answer from their caches.
        fresh = Dealer(stack, BINARY, route, "fresh")
        for label, caller, error in played:
            if error:
                yield f"{label}: {error!r}"
            yield from (f"{label}: {problem}" for problem in caller.find_problems(fresh))

    # A finding makes this command fail.
    audit = run_program(BINARY, "reconcile", "--config", f"{route}/razz.toml", "--check-decks")
    print(f"{route}, the audit: {audit.splitlines()[-1]}")


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    exit_code = 0
    with ExitStack() as stack:
        cluster = Cluster(stack)
        cluster.run_sql(ROLES)
        for route in ROUTES:
            for problem in find_problems(cluster, route):
                print(f"FAILED: {route}, {problem}")
                exit_code = 1
    return exit_code


sys.exit(main())
