"""Says which steps a room can take, and what each dealer must do after a loss or a move. This module does no I/O.

A dealer serves a database that has gone back only if no dealer has a witness, and the stamps reveal nothing:
- The database is a physical copy at an address where dealers had served it, or an SQLite file without its -wal file.
- The backup is a dump from 0.8.0, which has no stamps.

Each loss here includes payments that every running dealer has seen. So the model leaves out what no witness covers:
the last second, staff records, actions in open hands, and a snapshot that includes the witness.
"""

from dataclasses import dataclass, replace
from enum import Enum
from typing import NamedTuple

# With two hosts, the URL also names the standby's address. With one, the address moves in a failover.
ROUTES = ("sqlite", "one-host", "two-hosts", "pgbouncer")
# A room of 0.8.0 begins with that release's stored data, which is also its first backup.
LOGS = ("signed", "unsigned", "0.8.0")
# A pod loses its witness file whenever it stops.
MACHINES = ("disk", "pod")
MAX_DEALERS = 3

# The honest events. A dealer's event happens to the last dealer.
DEALER_EVENTS = ("kill-dealer", "restart-dealer", "move-folder", "restart-all", "vacuum", "second-room")
POSTGRES_EVENTS = ("crash", "restart", "failover", "switchover", "pg-upgrade", "freeze", "repack", "standby-dealer")


class Method(NamedTuple):
    """A way to take a backup and to put it in place."""

    is_for_sqlite: bool = False
    # Whether the result differs from the original in its rows, its OID or its journal mode.
    is_copy: bool = False
    has_own_server: bool = False
    promotions: int = 0


METHODS = {
    "dump": Method(is_copy=True),
    "dump-fresh": Method(is_copy=True, has_own_server=True),
    "template": Method(is_copy=True),
    "pitr": Method(has_own_server=True, promotions=1),
    "async": Method(has_own_server=True, promotions=1),
    "snapshot": Method(has_own_server=True),
    "file": Method(is_for_sqlite=True, is_copy=True),
    "no-wal": Method(is_for_sqlite=True),
}
# What the dealers do while the latest backup is put in place:
#   running    they keep running
#   sleeping   the same, but the last one is frozen until the hold has ended
#   stopped    they stop, and start again
#   elsewhere  the same, but the database has a new address
#   manual     they stop, and start after `recover --hold`, as the manual says
RESTORES = ("running", "sleeping", "stopped", "elsewhere", "manual")
# A move loses nothing. A server of its own has a new address, and a template is swapped in under running dealers.
MOVES = ("dump", "dump-fresh", "template", "snapshot", "file")

STEPS = (
    *DEALER_EVENTS,
    *POSTGRES_EVENTS,
    *(f"join:{machine}" for machine in (*MACHINES, "pooled")),
    "leave",
    "return",
    *(f"backup:{method}" for method in METHODS),
    *(f"restore:{how}" for how in RESTORES),
    *(f"move:{method}" for method in MOVES),
)


class Verdict(Enum):
    """The value is a part of the dealer's explanation."""

    SERVES = ""
    LOST = "To end the hold"
    BEHIND = "the database lacks what this dealer has seen"
    COPY = "is a copy"
    ELSEWHERE = "at this address"


class Backup(NamedTuple):
    method: str
    # The address that its stamps have, or None if it has no stamps.
    address: int | None
    later_failovers: int = 0


@dataclass(frozen=True)
class State:
    route: str
    log: str
    # The machines of the running dealers. The first one never leaves, so each backup has its stamp.
    dealers: tuple[str, ...]
    absent: str | None = None
    # How often the database has had a new address.
    address: int = 0
    backup: Backup | None = None

    @property
    def is_sqlite(self) -> bool:
        return self.route == "sqlite"


def begin(route: str, log: str, dealers: tuple[str, ...]) -> State:
    if route not in ROUTES or log not in LOGS or not set(dealers) <= set(MACHINES):
        raise ValueError(f"a sequence begins with one of {ROUTES}, one of {LOGS}, and a list of {MACHINES}")
    if route == "sqlite" and (len(dealers) > 1 or log == "unsigned"):
        raise ValueError("SQLite has one dealer, which signs")

    backup = Backup("file" if route == "sqlite" else "dump", None) if log == "0.8.0" else None
    return State(route, log, dealers, backup=backup)


def is_refused_by_link(state: State, machine: str, backup: Backup) -> bool:
    """A running dealer never uses a server on an earlier timeline, or another database behind the same pooler. It then
    answers nothing, but can neither store the loss nor exit."""
    method = METHODS[backup.method]
    if method.has_own_server:
        return not method.is_copy and backup.later_failovers > method.promotions
    return state.route == "pgbouncer" or machine == "pooled"


def is_possible(state: State, step: str) -> bool:
    has_room = not state.is_sqlite and len(state.dealers) + bool(state.absent) < MAX_DEALERS
    match step.split(":"):
        case _ if step not in STEPS:
            return False
        case ["join", "pooled"]:
            return has_room and state.route == "one-host"
        case ["join", _]:
            return has_room
        case ["leave"]:
            return len(state.dealers) > 1 and not state.absent
        case ["return"]:
            return bool(state.absent)
        case ["backup" | "move", method]:
            return METHODS[method].is_for_sqlite == state.is_sqlite
        case ["restore", _] if not state.backup:
            return False
        case ["restore", "running"]:
            return not state.is_sqlite
        case ["restore", "sleeping"]:
            return len(state.dealers) > 1 and not is_refused_by_link(state, state.dealers[-1], state.backup)
        case ["restore", "elsewhere"]:
            return METHODS[state.backup.method].has_own_server
    return not (state.is_sqlite and step in POSTGRES_EVENTS)


def advance(state: State, step: str) -> State:
    match step.split(":"):
        case ["join", machine]:
            return replace(state, dealers=(*state.dealers, machine))
        case ["leave"]:
            return replace(state, dealers=state.dealers[:-1], absent=state.dealers[-1])
        case ["return"]:
            return replace(state, dealers=(*state.dealers, state.absent), absent=None)
        case ["backup", method]:
            return replace(state, backup=Backup(method, state.address))
        case ["failover" | "switchover"] if backup := state.backup:
            return replace(state, backup=backup._replace(later_failovers=backup.later_failovers + 1))
        case ["restore", how]:
            backup = state.backup._replace(later_failovers=0)
            return replace(state, address=state.address + (how == "elsewhere"), backup=backup)
        case ["move", method]:
            return replace(state, address=state.address + METHODS[method].has_own_server, backup=None)
    return state


def judge_restore(state: State, how: str) -> list[Verdict]:
    """Returns what each dealer finds, if they start in their order. A stored loss also holds the earlier ones."""
    is_stamped_elsewhere = state.backup.address not in (None, advance(state, f"restore:{how}").address)
    method = METHODS[state.backup.method]
    # SQLite's backups show that they are copies even without stamps.
    is_copy = method.is_copy and (state.backup.address is not None or method.is_for_sqlite)

    verdicts: list[Verdict] = []
    for machine in state.dealers:
        has_witness = machine != "pod" or how in ("running", "sleeping")
        if how == "manual" or Verdict.LOST in verdicts:
            verdicts.append(Verdict.LOST)
        elif has_witness:
            verdicts.append(Verdict.BEHIND if how == "elsewhere" else Verdict.LOST)
        elif is_copy:
            verdicts.append(Verdict.COPY)
        else:
            verdicts.append(Verdict.ELSEWHERE if is_stamped_elsewhere else Verdict.SERVES)
    return verdicts


def judge_move(method: str) -> Verdict:
    return Verdict.COPY if METHODS[method].is_copy else Verdict.ELSEWHERE
