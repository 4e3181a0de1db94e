"""One run of `load`, on a database of its own."""

import argparse
import json
import os
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from processes import output, service, sql, start_log
from rounds import Figures


@contextmanager
def new_database(dealer: str, server: str | None, name: str = "razz") -> Iterator[list[str]]:
    """Yields the options of `serve` for a new database with a signed log. Without a server, it is SQLite."""
    with tempfile.TemporaryDirectory() as folder:
        if server is None:
            yield ["--database", f"sqlite:{folder}/razz.db"]
            return
        sql(server, f"CREATE DATABASE {name}")
        output(dealer, "keys", "new", f"{folder}/key")
        options = ["--database", urlsplit(server)._replace(path=f"/{name}").geturl(), "--key-file", f"{folder}/key"]
        yield options + start_log(dealer, options)
        sql(server, f"DROP DATABASE {name} WITH (FORCE)")


def load(args: argparse.Namespace, *options: str) -> Figures:
    # The files of the set-up must not be written back during the measurement.
    os.sync()
    size = ["--tables", args.tables, "--seconds", args.seconds]
    report = json.loads(output(args.dealer, "load", "--json", *size, *options))
    figures = {
        "actions a second": report["acts_per_second"],
        "p50 ms": report["latency_ms"]["p50"],
        "p99 ms": report["latency_ms"]["p99"],
        "service CPU us per command": report["service_cpu_us"],
        "database CPU us per command": report["database_cpu_us"],
    }
    echoes = {"share of the committing echo": report["committing_echo"], "share of the bare echo": report["echo"]}
    return figures | {name: echo["ratio"] for name, echo in echoes.items() if echo}


def against_serve(args: argparse.Namespace, server: str | None, build: str | None = None, dealers: int = 1) -> Figures:
    """The `load` of `args.dealer` plays against the `serve` of `build`, which is the same program by default.

    With several dealers, each call goes to one of them at random.
    """
    with tempfile.TemporaryDirectory() as folder:
        # `load` counts the CPU time of the services that have its own name.
        link = Path(folder, Path(args.dealer).name)
        link.symlink_to(build or args.dealer)
        with new_database(str(link), server) as options, ExitStack() as stack:
            started = [stack.enter_context(service(argparse.Namespace(dealer=link), options)) for _ in range(dealers)]
            return load(args, "--connect", ",".join(address for address, _ in started))
