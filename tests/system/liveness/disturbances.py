"""The table of disturbances. A lasting one is a generator, which begins before its `yield` and is repaired after it."""

import inspect
import os
import signal
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from enum import Flag, auto
from functools import partial
from typing import NamedTuple

from dealer import Dealer, Json, deposit, fill_pool, new_id, receive
from postgres import PASSWORD
from programs import Failed, Loops
from room import POOL_SIZE, Room, Setup

PLAY_TABLES = ("hands", "hand_records", "tables", "wallets", "wallet_records", "staff_records")
JOB_TABLES = ("tlog_head", "report_cursor")
TABLES = PLAY_TABLES + JOB_TABLES
SESSIONS = "SELECT pid FROM pg_stat_activity WHERE usename = '{login}'"
Lasting = Iterator[None]


class Effect(Flag):
    """All that the oracles know about a disturbance."""

    NONE = 0
    REFUSES_LOGINS = auto()
    ENDS_SESSIONS = auto()
    # Calls may fail and clocks may stop. That affects all dealers alike, so leaving the load balancer helps nobody.
    BLOCKS_CALLS = auto()
    # Only some writes fail, so the dealer may be ready or not.
    FAILS_SOME_WRITES = auto()
    OUTAGE = auto()


def is_harmless(effects: Effect) -> bool:
    """Refused logins are harmless once the connections are open, and so are ended sessions, but not both together."""
    return effects in (Effect.NONE, Effect.REFUSES_LOGINS, Effect.ENDS_SESSIONS)


class Disturbance(NamedTuple):
    effect: Effect
    # It gets the room, and one of the arguments if there are any.
    run: Callable[..., Lasting | None]
    arguments: Sequence[str] = ()
    fits: Callable[[Setup], bool] = lambda _: True

    @property
    def is_lasting(self) -> bool:
        return inspect.isgeneratorfunction(self.run)


def run_for_each_login(statement: str, room: Room, argument: str = "") -> None:
    for dealer in room.dealers:
        room.primary.run_sql(statement.format(argument, login=dealer.login))


def change(statement: str, repair: str, room: Room, argument: str = "") -> Lasting:
    run_for_each_login(statement, room, argument)
    yield
    run_for_each_login(repair, room, argument)


def alter_role(option: str, repair: str) -> Callable[..., Lasting]:
    return partial(change, "ALTER ROLE {login} " + option, "ALTER ROLE {login} " + repair)


def end_sessions(selection: str = "") -> Callable[..., None]:
    return partial(run_for_each_login, f"SELECT pg_terminate_backend(pid) FROM ({SESSIONS} {selection}) AS chosen")


def limit_and_end_sessions(room: Room, limit: str) -> Lasting:
    run_for_each_login("ALTER ROLE {login} CONNECTION LIMIT {}", room, limit)
    end_sessions()(room)
    yield
    run_for_each_login("ALTER ROLE {login} CONNECTION LIMIT -1", room)


def configure(name: str, normal: str, room: Room, value: str) -> Lasting:
    """Changes a setting of the current primary only."""
    server = room.primary
    server.configure({name: value})
    yield
    server.configure({name: normal})


def hold(statements: Sequence[str], room: Room, argument: str = "") -> Lasting:
    """Runs each statement in a transaction of its own, which stays open."""
    clients = [room.primary.hold(statement.format(argument)) for statement in statements]
    yield
    for client in clients:
        client.kill()


def stall(room: Room) -> None:
    """Freezes the primary for less than any of the dealer's time limits for an outage."""
    pids = [int(pid) for pid in room.primary.run_sql("SELECT pid FROM pg_stat_activity").split()]

    def send(number: signal.Signals) -> None:
        for pid in pids:
            with suppress(ProcessLookupError):
                os.kill(pid, number)

    try:
        send(signal.SIGSTOP)
        time.sleep(1.5)
    finally:
        send(signal.SIGCONT)


def restart(room: Room, how: str) -> None:
    room.primary.stop(signal.SIGQUIT if how == "crash" else signal.SIGINT)
    time.sleep(3)
    room.primary.start()


def stop_standby(room: Room) -> Lasting:
    room.servers[1].stop()
    yield
    room.servers[1].follow(room.primary)


def switch_over(room: Room) -> None:
    old, new = room.servers
    new.follow(old)
    old.stop()

    room.servers.reverse()
    new.run_sql("SELECT pg_promote()")
    old.follow(new)


def switch_over_and_back(room: Room) -> Lasting:
    switch_over(room)
    yield
    switch_over(room)


def call_once(work: Callable[[Dealer], object], room: Room) -> None:
    for dealer in room.dealers:
        # Another disturbance may make the calls fail.
        with suppress(Failed):
            work(dealer)


def keep_calling(work: Callable[[Dealer], object], room: Room) -> Lasting:
    loops = Loops()
    for dealer in room.dealers:
        loops.start(partial(work, dealer), pause=0.5)
    yield
    loops.stop()


def pay(player: str, dealer: Dealer) -> None:
    """faults.sql disturbs the payments of some players."""
    dealer.call_together([deposit(player)])


def retry_payment(dealer: Dealer) -> None:
    payment = deposit("cy")
    for _ in range(20):
        receive(dealer.send(*payment))


def close_tables(dealer: Dealer) -> None:
    for _ in range(40):
        table = dealer.create_table()
        hand = dealer.advance(table, {})
        while hand.get("turn"):
            hand = dealer.advance(table, hand, ("BRING_IN", "FOLD"))
        dealer.command("Table/CloseTable", tableId=table, afterHand=True)


def send_burst(dealer: Dealer) -> None:
    reads: list[tuple[str, Json]] = [("Table/ListTables", {}), ("History/ListHands", {})]
    for _ in range(3):
        payments = [deposit(f"crowd-{number % 10}") for number in range(120)]
        dealer.call_together(payments + 15 * reads)


def send_bad_input(dealer: Dealer) -> None:
    calls: list[tuple[str, Json | bytes]] = [
        ("Wallet/Deposit", b'{"playerId": '),
        ("Wallet/Deposit", b"\xff" * 70_000),
        deposit("nul\0"),
        deposit("cy", -1),
        # The database itself refuses these: a wallet over its limit, an overdraft, and two uses of one ID.
        deposit("rich", 6 * 10**14),
        ("Wallet/Withdraw", deposit("ann", 10**14)[1]),
        deposit("dan", 1, "reused"),
        deposit("dan", 2, "reused"),
        ("Wallet/ListTransfers", {"playerId": "ann", "pageToken": "AAAA"}),
        ("Wallet/GetWallet", {"playerId": "nul\0"}),
        ("Dealer/GetHand", {"handId": "ffffffff-ffff-7fff-bfff-ffffffffffff"}),
        ("Table/GetTable", {"tableId": new_id()}),
        ("Report/GetRakeReport", {"timeZone": "No/Where"}),
        ("Report/ListBalances", {"time": "0001-01-01T00:00:00Z"}),
        ("Report/ListResults", {"endTime": "9999-12-31T23:59:59Z"}),
    ]
    dealer.call_together(calls)


def wait_for_reports(dealer: Dealer) -> None:
    dealer.call_together(POOL_SIZE * [("Report/GetRakeReport", {})])


def abandon_report(dealer: Dealer) -> None:
    with closing(dealer.send("Report/GetRakeReport", {})):
        time.sleep(3)


def block_reports(work: Callable[[Dealer], None], room: Room) -> Lasting:
    lock = room.primary.hold("LOCK public.report_rake")
    for _ in keep_calling(work, room):
        yield
        # The calls in progress can end only without the lock.
        lock.kill()


ROLES = "razz_dealer, razz_cashier"
# The session that last polled for a background job. It belongs to the pool, and will be used again soon.
LATEST_READER = "AND query ~ 'FROM (tlog_head|staff_records)' ORDER BY query_start DESC LIMIT 1"
LATEST_WRITER = "AND query ~ 'INSERT INTO hand_records' ORDER BY query_start DESC LIMIT 1"
# LOCK would also lock the tables that the view reads.
VIEW_LOCK = ["ALTER VIEW razz_views.hands SET (security_barrier)", "SELECT FROM razz_views.hands"]

DISTURBANCES = {
    # Logins and rights
    "password": Disturbance(Effect.REFUSES_LOGINS, alter_role("PASSWORD 'new'", f"PASSWORD '{PASSWORD}'")),
    "nologin": Disturbance(Effect.REFUSES_LOGINS, alter_role("NOLOGIN", "LOGIN")),
    "limit": Disturbance(
        Effect.REFUSES_LOGINS, alter_role("CONNECTION LIMIT {}", "CONNECTION LIMIT -1"), ("1", "3", "6")
    ),
    "limit-and-end-all": Disturbance(
        Effect.REFUSES_LOGINS | Effect.ENDS_SESSIONS, limit_and_end_sessions, ("1", "2", "3", "6", "9")
    ),
    "revoke": Disturbance(
        Effect.OUTAGE, partial(change, f"REVOKE {ROLES} FROM {{login}}", f"GRANT {ROLES} TO {{login}}")
    ),
    "hide": Disturbance(
        Effect.NONE,
        partial(change, "REVOKE SELECT ON {} FROM PUBLIC", "GRANT SELECT ON {} TO PUBLIC"),
        ("pg_database", "pg_proc"),
    ),
    # Sessions
    "end-one": Disturbance(
        Effect.ENDS_SESSIONS, end_sessions("ORDER BY backend_start OFFSET {} LIMIT 1"), [str(n) for n in range(12)]
    ),
    "end-writer": Disturbance(Effect.ENDS_SESSIONS, end_sessions(LATEST_WRITER)),
    "end-reader": Disturbance(Effect.ENDS_SESSIONS, end_sessions(LATEST_READER)),
    "end-all": Disturbance(Effect.ENDS_SESSIONS, end_sessions()),
    "end-payment": Disturbance(Effect.ENDS_SESSIONS, partial(call_once, partial(pay, "terminated"))),
    "cancel": Disturbance(Effect.NONE, partial(call_once, partial(pay, "cancelled"))),
    # Servers
    "read-only": Disturbance(Effect.OUTAGE, partial(configure, "default_transaction_read_only", "off", value="on")),
    "full": Disturbance(Effect.OUTAGE, partial(configure, "test.full", "", value="all")),
    "full-table": Disturbance(Effect.FAILS_SOME_WRITES, partial(configure, "test.full", ""), TABLES),
    "stall": Disturbance(Effect.NONE, stall),
    "restart": Disturbance(Effect.OUTAGE, restart, ("clean", "crash")),
    "no-standby": Disturbance(Effect.OUTAGE, stop_standby, fits=lambda setup: setup.servers > 1),
    "switch-over": Disturbance(Effect.OUTAGE, switch_over_and_back, fits=lambda setup: setup.listed_servers > 1),
    # Locks. The second statement waits for the first.
    "lock": Disturbance(Effect.BLOCKS_CALLS, partial(hold, ["LOCK public.{}"]), PLAY_TABLES),
    "job-lock": Disturbance(Effect.NONE, partial(hold, ["LOCK public.{}"]), JOB_TABLES),
    "other-lock": Disturbance(Effect.NONE, partial(hold, ["LOCK other.{}", "SELECT FROM other.{}"]), TABLES),
    "view-lock": Disturbance(Effect.NONE, partial(hold, VIEW_LOCK)),
    # Callers
    "busy-pool": Disturbance(Effect.BLOCKS_CALLS, partial(keep_calling, partial(fill_pool, payments=5 * POOL_SIZE))),
    "burst": Disturbance(Effect.NONE, partial(call_once, send_burst)),
    "retries": Disturbance(Effect.NONE, partial(call_once, retry_payment)),
    "close-tables": Disturbance(Effect.NONE, partial(call_once, close_tables)),
    "bad-input": Disturbance(Effect.NONE, partial(keep_calling, send_bad_input)),
    "slow-report": Disturbance(Effect.NONE, partial(block_reports, wait_for_reports)),
    "abandoned-report": Disturbance(Effect.NONE, partial(block_reports, abandon_report)),
}


def combine_effects(names: Iterable[str]) -> Effect:
    effects = Effect.NONE
    for name in names:
        effects |= DISTURBANCES[name].effect
    return effects
