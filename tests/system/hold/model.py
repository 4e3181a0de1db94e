"""Says which steps a room can take, and what each dealer must do after a loss or a move. This module does no I/O.

A dealer serves a database that has gone back only if no dealer has a witness, and the stamps reveal nothing:
- The database is a physical copy at an address where dealers had served it.
- The database is an SQLite file that has kept its birth time, because it was overwritten or has lost its -wal file.
- The backup is a dump from 0.8.0, which has no stamps.

Each loss here includes payments or staff records that every running dealer has seen. So the model leaves out what no
witness covers: the last second, and actions in open hands.

A step is a name and its arguments, joined by colons. A backup and a restore can have options after their argument.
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
# The file is as 0.9.0 leaves it, without the stamp of its birth time.
SQLITE_EVENTS = ("unstamp",)
# After `stolen-log`, the operator also removes the verifier keys of the replaced key.
ROTATIONS = ("deck", "log", "stolen-log")
# The dealer of another room finds this room at the address of its own. Only that dealer may be held.
#   staging   it has its own keys, and starts there
#   copy      the same, but its room is a copy of this one, with another log key
#   trial     it has its own keys, and is still running
NEIGHBOURS = ("staging", "copy", "trial")


class Method(NamedTuple):
    """A way to take a backup and to put it in place."""

    is_for_sqlite: bool = False
    # Whether the result differs from the original in its rows, its OID, its journal mode or its birth time.
    is_copy: bool = False
    has_own_server: bool = False
    promotions: int = 0
    # Whether the result keeps the original's OID and server, or its file.
    is_in_place: bool = False
    # Whether the dealer's witness file goes back too.
    has_witness: bool = False


METHODS = {
    "dump": Method(is_copy=True),
    "dump-fresh": Method(is_copy=True, has_own_server=True),
    "template": Method(is_copy=True),
    "pitr": Method(has_own_server=True, promotions=1),
    "async": Method(has_own_server=True, promotions=1),
    "snapshot": Method(has_own_server=True),
    # A snapshot of a virtual machine with its memory. Postgres keeps its start time, and all connections are lost.
    "memory": Method(is_in_place=True),
    # These two are `razz-dealer backup` and the command `.backup` of sqlite3.
    "file": Method(is_for_sqlite=True, is_copy=True),
    "sqlite3": Method(is_for_sqlite=True, is_copy=True),
    "no-wal": Method(is_for_sqlite=True, is_in_place=True),
    # An archive of the whole folder is unpacked into a new folder, or copied over the existing files.
    "tar": Method(is_for_sqlite=True, is_copy=True, has_witness=True),
    "overwrite": Method(is_for_sqlite=True, is_in_place=True, has_witness=True),
}
# With this option of a backup, only staff records follow it, and the next step restores it.
QUIET = "quiet"
# What the dealers do while the latest backup is put in place:
#   running    they keep running
#   sleeping   the same, but the last one is frozen until the hold has ended
#   stopped    they stop, and start again
#   elsewhere  the same, but the database has a new address
#   manual     they stop, and start after `recover --hold`, as the manual says
RESTORES = ("running", "sleeping", "stopped", "elsewhere", "manual")
# These options of a restore happen just before the loss, and must not cost a dealer its witness:
#   outage     Postgres is down for a while
#   damage     the head of the log is damaged, and the dealers with a disk restart
TROUBLES = ("outage", "damage")
# These options of a restore are what the operator does with the list:
#   cut        gives --resume only its first half, and then only its second half
#   stale      first uses the old database and the list of the previous restore
#   foreign    first uses the database and the list of another room
#   newer      first uses a list that was made for a newer backup
#   unmarked   deletes its first and its last line, which a list of 0.9.0 lacks too
#   twice      runs --resume again, both while the first run is stalled and after it has ended
LIST_OPTIONS = ("cut", "stale", "foreign", "newer", "unmarked", "twice")
OPTIONS = {"backup": (QUIET,), "restore": (*TROUBLES, *LIST_OPTIONS)}
# A move loses nothing. A server of its own has a new address, and a template is swapped in under running dealers.
MOVES = ("dump", "dump-fresh", "template", "snapshot", "file", "sqlite3", "tar")

STEPS = (
    *DEALER_EVENTS,
    *POSTGRES_EVENTS,
    *SQLITE_EVENTS,
    *(f"rotate:{key}" for key in ROTATIONS),
    *(f"neighbour:{kind}" for kind in NEIGHBOURS),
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
    is_quiet: bool = False
    # Whether it was taken after the latest restore.
    follows_restore: bool = False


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
    was_restored: bool = False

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
    return not method.is_in_place and (state.route == "pgbouncer" or machine == "pooled")


def split_options(step: str) -> tuple[str, list[str]]:
    words = step.split(":")
    return ":".join(words[:2]), words[2:]


def list_options(state: State, step: str) -> list[str]:
    """Returns the options that a possible step can have."""
    is_excluded = {
        "outage": state.is_sqlite,
        "stale": not (state.backup and state.backup.follows_restore),
        # The logs of the two backups would have the same size.
        "newer": state.backup and state.backup.is_quiet,
    }
    return [option for option in OPTIONS.get(step.partition(":")[0], ()) if not is_excluded.get(option)]


def is_possible(state: State, step: str) -> bool:
    """The step has no options."""
    has_room = not state.is_sqlite and len(state.dealers) + bool(state.absent) < MAX_DEALERS
    match step.split(":"):
        case _ if step not in STEPS:
            return False
        case [name, *_] if name != "restore" and state.backup and state.backup.is_quiet:
            return False
        case ["rotate", "log" | "stolen-log"] | ["neighbour", "copy"]:
            return state.log != "unsigned"
        case ["neighbour", "trial"]:
            return not state.is_sqlite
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
    return step not in (POSTGRES_EVENTS if state.is_sqlite else SQLITE_EVENTS)


def advance(state: State, step: str) -> State:
    match step.split(":"):
        case ["join", machine]:
            return replace(state, dealers=(*state.dealers, machine))
        case ["leave"]:
            return replace(state, dealers=state.dealers[:-1], absent=state.dealers[-1])
        case ["return"]:
            return replace(state, dealers=(*state.dealers, state.absent), absent=None)
        case ["backup", method, *options]:
            backup = Backup(method, state.address, is_quiet=QUIET in options, follows_restore=state.was_restored)
            return replace(state, backup=backup)
        case ["failover" | "switchover"] if backup := state.backup:
            return replace(state, backup=backup._replace(later_failovers=backup.later_failovers + 1))
        case ["restore", how, *_]:
            backup = state.backup._replace(later_failovers=0, is_quiet=False, follows_restore=False)
            return replace(state, address=state.address + (how == "elsewhere"), backup=backup, was_restored=True)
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
        has_witness = (machine != "pod" and not method.has_witness) or how in ("running", "sleeping")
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
