"""Reads and compares the rows of Postgres and SQLite databases."""

import csv
import os
import re
import shlex
import sqlite3
import subprocess
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, unquote
from uuid import UUID

from .connections import is_loopback
from .errors import CommandError

Object = dict[str, Any]

PAYMENTS = "wallet_records WHERE table_id IS NULL"
# A table's record has up to 256 KiB, which psql prints in hexadecimal.
csv.field_size_limit(1 << 20)


def binary(value: bytes | str) -> bytes:
    return value if isinstance(value, bytes) else bytes.fromhex(value.removeprefix("\\x"))


def table_id_of(row: Object) -> UUID:
    value = row["table_id"]
    return UUID(bytes=value) if isinstance(value, bytes) else UUID(value)


def sqlite_rows(path: Path, query: str) -> Iterator[Object]:
    try:
        with closing(sqlite3.connect(f"{path.resolve().as_uri()}?mode=ro", uri=True)) as connection:
            connection.row_factory = sqlite3.Row
            yield from map(dict, connection.execute(query))
    except sqlite3.Error as error:
        raise CommandError(f"{path}: {error}") from error


def postgres_rows(psql: list[str], query: str) -> Iterator[Object]:
    # With row_security off, hidden rows make the query fail instead of shortening the list.
    settings = "SET row_security = off; SET client_encoding = UTF8; SET bytea_output = hex"
    script = f"{settings}; COPY ({query}) TO STDOUT CSV HEADER"
    command = [*psql, "--no-psqlrc", "--quiet", "--command", script]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, encoding="utf-8") as process:
        yield from csv.DictReader(process.stdout or [])
    if process.returncode != 0:
        raise CommandError("psql could not read a database, so nothing was listed")


def is_local(host: str) -> bool:
    return not host or host.startswith(("/", "@")) or is_loopback(host)


def default_sslmode(url: str) -> list[str]:
    """Makes psql verify a server on another machine, as the dealer does. An sslmode in the URL overrides this."""
    location, _, query = url.partition("://")[2].partition("?")
    servers = location.partition("/")[0].rpartition("@")[2].split(",")
    in_url = ",".join(unquote(re.sub(r":\d*$", "", server).strip("[]")) for server in servers)
    given = {name: values[-1] for name, values in parse_qs(query).items()}
    hosts = given.get("hostaddr") or os.getenv("PGHOSTADDR") or given.get("host") or in_url or os.getenv("PGHOST")
    are_local = all(map(is_local, (hosts or "").split(",")))
    return [] if os.getenv("PGSSLMODE") or are_local else ["PGSSLMODE=verify-full"]


@dataclass
class Database:
    """A Postgres URL, a command that runs psql, or an SQLite file."""

    name: str

    @property
    def psql(self) -> list[str] | None:
        if self.name.startswith(("postgres://", "postgresql://")):
            verify = default_sslmode(self.name)
            return [*(["env", *verify] if verify else []), "psql", "--dbname", self.name]
        return shlex.split(self.name) if "psql" in self.name.split() else None

    def literal(self, table_id: UUID) -> str:
        return f"'{table_id}'" if self.psql else f"x'{table_id.hex}'"

    def query(self, query: str) -> Iterator[Object]:
        if self.psql:
            return postgres_rows(self.psql, query)
        return sqlite_rows(Path(self.name.removeprefix("sqlite:")), query)

    def rows(self, source: str) -> Iterator[Object]:
        """Yields whole records, with their time in `micros`."""
        micros = "(extract(epoch FROM stored_at) * 1000000)::bigint" if self.psql else "stored_at"
        return self.query(f"SELECT *, {micros} AS micros FROM {source}")

    def sorted_rows(self, source: str, columns: Iterable[str]) -> Iterator[Object]:
        """Sorts by text columns, in the order in which Python compares strings."""
        order = ", ".join(f'{column} COLLATE "C"' if self.psql else column for column in columns)
        return self.rows(f"{source} ORDER BY {order}")


def missing_rows(rows: Iterable[Object], others: Iterable[Object], key: Callable[[Object], Any]) -> Iterator[Object]:
    """Yields the rows whose key is not in `others`. Both must be sorted by that key."""
    other_keys = map(key, others)
    other = next(other_keys, None)
    for row in rows:
        wanted = key(row)
        while other is not None and other < wanted:
            other = next(other_keys, None)
        if other != wanted:
            yield row

    # psql would report a closed pipe as an error.
    for _ in other_keys:
        pass
