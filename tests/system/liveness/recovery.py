"""Checks that each dealer becomes like a new one after the repairs. Each check raises `Failed` with its complaint."""

import time
from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from caller import TRAFFIC, Caller
from dealer import Dealer
from oracles import WINDOW_SECONDS, Window
from postgres import LOGINS, MAX_SESSIONS, Postgres
from programs import Failed, run_program, say, wait_until
from room import Room

# The dealer checks a table at which nothing is due every ten seconds.
IDLE_SECONDS = 10
STATEMENT_TOLERANCE = 0.1
# Each dealer logs in regularly to test its address, at its own times.
LOGIN_TOLERANCE = 2


class Cost(NamedTuple):
    statements: int
    logins: int


def check_play_resumes(room: Room) -> None:
    # A load balancer sends no calls before this.
    room.set_traffic("idle")
    for dealer in room.dealers:
        wait_until(f"{dealer.login} is ready again, without traffic", dealer.is_ready)

    # A call for a report updates the reports. So the stored size is read last now, and must grow before such a call.
    sizes = {f"the signed log of {dealer.login}": partial(read_log_size, dealer) for dealer in room.dealers}
    sizes["the stored reports"] = partial(read_report_cursor, room.primary)
    sizes |= {f"the reports of {dealer.login}": partial(read_report_size, dealer) for dealer in room.dealers}
    earlier = {name: wait_until(f"the size of {name} is known", read) for name, read in reversed(sizes.items())}

    room.set_traffic("play")
    began = time.time()
    for caller in room.callers:
        wait_until(f"all probes of {caller.name} succeed again", partial(do_all_probes_work, caller, began))
    for name, read in sizes.items():
        wait_until(f"the size of {name} grows", partial(has_grown, read, earlier[name]))


def read_report_cursor(server: Postgres) -> int:
    return int(server.run_sql("SELECT size FROM report_cursor"))


def read_report_size(dealer: Dealer) -> int:
    return int(dealer.call("Report/GetRakeReport")["coverage"]["entryCount"])


def read_log_size(dealer: Dealer) -> int:
    return int(dealer.call("Log/GetCheckpoint")["size"])


def has_grown(read: Callable[[], int], earlier: int) -> bool:
    return read() > earlier


def do_all_probes_work(caller: Caller, began: float) -> bool:
    window = Window(caller, max(began, time.time() - 2 * WINDOW_SECONDS))
    if not all(window.works(probe) for probe in ("ready", "stream", *TRAFFIC["play"])):
        raise Failed(window)
    return True


def check_balance(caller: Caller) -> None:
    """The caller's probes must have stopped."""

    def pay() -> bool:
        caller.pay()
        return True

    # This settles a payment whose outcome is unknown.
    wait_until(f"{caller.name} accepts a payment", pay)
    wallet = wait_until("the wallet is read", lambda: caller.dealer.call("Wallet/GetWallet", playerId=caller.wallet))

    balance = int(wallet["wallet"]["balance"])
    if balance != caller.acknowledged_payments:
        raise Failed(f"{caller.name} acknowledged {caller.acknowledged_payments} chips, but the balance is {balance}")


def read_costs(server: Postgres) -> dict[str, Cost]:
    """Returns the totals of each login since the server's statistics began."""
    rows = server.run_sql("SELECT userid::regrole, sum(calls) FROM other.pg_stat_statements(false) GROUP BY 1")
    statements = dict(row.split("|") for row in rows.splitlines())
    log = server.log.read_text(errors="replace")
    return {login: Cost(int(statements.get(login, 0)), log.count(f"authorized: user={login} ")) for login in LOGINS}


def check_idle_cost(room: Room) -> None:
    """Compares each dealer with a new one over the same seconds, so that a busy machine slows down both."""
    new_dealer = room.start_dealer(LOGINS[-1])
    # Meanwhile, the last hand with a clock ends.
    time.sleep(WINDOW_SECONDS)

    def compare() -> bool:
        before = read_costs(room.primary)
        time.sleep(IDLE_SECONDS)
        after = read_costs(room.primary)
        costs = {
            login: Cost(end.statements - before[login].statements, end.logins - before[login].logins)
            for login, end in after.items()
        }

        new = costs[new_dealer.login]
        for dealer in room.dealers:
            cost, sessions = costs[dealer.login], room.primary.count_sessions(dealer.login)
            summary = f"{dealer.login} has {sessions} sessions and {cost}, and a new dealer {new}"
            say(f"  {summary}")

            # Fewer statements mean that a background job has stopped.
            has_other_statements = abs(cost.statements - new.statements) > STATEMENT_TOLERANCE * new.statements
            if has_other_statements or cost.logins > new.logins + LOGIN_TOLERANCE or sessions > MAX_SESSIONS:
                raise Failed(summary)
        return True

    wait_until("the idle cost is that of a new dealer", compare)
    new_dealer.stop()


def check_records(room: Room) -> None:
    # The audit would report the triggers of faults.sql. Dropping them could deadlock with a dealer.
    for dealer in room.dealers:
        dealer.stop()
    room.primary.run_sql("SET client_min_messages = warning; DROP SCHEMA other CASCADE")

    run_program(room.binary, "reconcile", "--database", room.primary.url("owner"))
