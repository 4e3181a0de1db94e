"""Runs the restores. Start it with tests/system/restore/run."""

import shutil
import sys

import departures
import released
import seizures
from incident import Incident
from node import start_node
from terminal import Terminal


def without_containers() -> None:
    with start_node() as server, Terminal(server) as postgres, Terminal(None, "With SQLite") as sqlite:
        # The incidents come first, so that the other work fills the time that their outages must last.
        incidents = {"Postgres": Incident(postgres), "SQLite": Incident(sqlite)}
        with start_node() as other:
            released.without_the_old_database(other)
        for check in (departures.check, seizures.check):
            with start_node() as other, Terminal(other) as terminal:
                check(terminal)
            with Terminal(None, "With SQLite") as terminal:
                check(terminal)
        for name, incident in incidents.items():
            incident.restore()
            print(f"ok: {name} has its lost staff records and payments again, and play waited for the last step")


def with_containers() -> None:
    with start_node() as server:
        released.with_compose(server)
        if shutil.which("helm"):
            released.on_kubernetes(server)
        else:
            print("NOT RUN: a restore with the chart, because helm could not be installed")


if sys.argv[1:] == ["--containers"]:
    with_containers()
else:
    without_containers()
