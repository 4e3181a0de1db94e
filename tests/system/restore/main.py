"""Runs the restores. Start it with tests/system/restore/run."""

import sys

import containers
import departures
import released
import seizures
from incident import Incident
from node import start_node
from terminal import Terminal


def without_containers() -> None:
    with start_node() as server, Terminal(server) as postgres, Terminal(None) as sqlite:
        # The incidents come first, so that the other work fills the time that their outages must last.
        incidents = {"Postgres": Incident(postgres), "SQLite": Incident(sqlite)}
        with start_node() as other:
            released.check(other)
        for check in (departures.check, seizures.check):
            with start_node() as other, Terminal(other) as terminal:
                check(terminal)
            with Terminal(None) as terminal:
                check(terminal)
        for name, incident in incidents.items():
            incident.restore()
            print(f"ok: {name} has its lost staff records and payments again, and play waited for the last step")


if sys.argv[1:] == ["--containers"]:
    with start_node() as node:
        containers.check(node)
else:
    without_containers()
