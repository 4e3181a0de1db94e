"""Measures the CPU time and the memory that one use of a feature takes. It needs Linux."""

import os
import re
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import NamedTuple

from rooms.room import Room


class Usage(NamedTuple):
    cpu_ms: float
    memory_mib: float


# One use of a feature. It returns the usage of its client if that is a part of the product.
Run = Callable[[], object]


@dataclass
class Row:
    name: str
    # Creates what one run needs, such as an open hand. This is not measured.
    prepare: Callable[[], Run]
    covers_room: bool = False
    # A job such as a key rotation has nothing to do in a second run.
    is_repeatable: bool = True


def process_ms(pid: int) -> float:
    """Reads the CPU clock of a process, whose ID is what `clock_getcpuclockid` returns."""
    with suppress(OSError):
        return 1000 * time.clock_gettime(~pid << 3 | 2)
    return 0


def servers_ms(room: Room) -> float:
    total = process_ms(room.dealer.pid) if room.dealer.poll() is None else 0
    if room.has_postgres:
        pid = room.postgres_pid
        total += sum(process_ms(int(child)) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
        # The times of the backends that have ended are known only in ticks.
        ended = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
        total += 1000 * sum(map(int, ended)) / os.sysconf("SC_CLK_TCK")
    return total


def peak_mib(room: Room, *, reset: bool = False) -> float:
    if room.dealer.poll() is not None:
        return 0
    if reset:
        Path(f"/proc/{room.dealer.pid}/clear_refs").write_text("5")
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{room.dealer.pid}/status").read_text())[0]) / 1024


def measure_run(room: Room, run: Run, idle_mib: float) -> Usage:
    before = servers_ms(room)
    result = run()
    client = result if isinstance(result, Usage) else Usage(0, 0)
    return Usage(max(servers_ms(room) - before, 0) + client.cpu_ms, max(client.memory_mib, peak_mib(room) - idle_mib))


def measure(sides: list[tuple[Room, Row]], rounds: int) -> list[Usage]:
    """Returns each side's median CPU time and highest memory. The first run of a repeatable row only fills caches."""
    is_repeatable = sides[0][1].is_repeatable
    runs = [[row.prepare() for _, row in sides] for _ in range(rounds + 1 if is_repeatable else 1)]
    for room, _ in sides:
        room.wait_for_reports()
    idle = [(room, peak_mib(room, reset=True)) for room, _ in sides]

    turns = [[measure_run(room, run, mib) for (room, mib), run in zip(idle, turn, strict=True)] for turn in runs]
    return [
        Usage(median(run.cpu_ms for run in own[is_repeatable:]), max(run.memory_mib for run in own))
        for own in zip(*turns, strict=True)
    ]
