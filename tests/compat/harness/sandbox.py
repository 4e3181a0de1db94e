"""A temporary folder and database in which the binary under test runs."""

import gzip
import os
import re
import shlex
import shutil
import sqlite3
import subprocess
import tempfile
import uuid
from contextlib import ExitStack, closing
from pathlib import Path
from urllib.parse import urlsplit

import psycopg

from harness.keys import CARD_SECRET, DECK_KEY, LOG_SECRET, key_line, log_key_line
from harness.releases import RELEASES

STORES = ("sqlite", "postgres")


def role_creation(role):
    """The SQL that creates a role, unless another test has created it."""
    return f"DO $$ BEGIN CREATE ROLE {role}; EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL; END $$"


class Sandbox(ExitStack):
    """Starts with an empty database. `release` is the folder with the frozen files."""

    def __init__(self, product, release, store):
        super().__init__()
        self.product, self.release, self.store = product, Path(release).resolve(), store
        self.binary = product.binary
        # The address of the running service.
        self.service = None
        # Whether the database was loaded from a dump whose stamps show that it is a copy.
        self.is_copy = False
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.environment = {"PATH": os.environ["PATH"]}
        self.write("card.key", CARD_SECRET.hex())
        self.write("deck.key", key_line(DECK_KEY))
        if store == "sqlite":
            self.database = "sqlite:razz.db"
            self.write("razz.db.key", key_line(DECK_KEY))
        else:
            self.database = self.create_postgres_database()
            self.environment["RAZZ_KEYS"] = key_line(DECK_KEY)

    def create_postgres_database(self):
        server, name = os.environ["RAZZ_TEST_POSTGRES_URL"], f"compat_{uuid.uuid4().hex}"
        admin = self.enter_context(psycopg.connect(server, autocommit=True))
        # Roles belong to the cluster, so a dump does not have them.
        for role in ("razz_dealer", "razz_cashier"):
            admin.execute(role_creation(role))
        admin.execute(f"CREATE DATABASE {name}")
        self.callback(admin.execute, f"DROP DATABASE {name} WITH (FORCE)")
        return urlsplit(server)._replace(path=name).geturl()

    def write(self, name, text):
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o600)

    def run(self, command):
        """Runs a command line of the binary. It may name {database}, {release} and {service}."""
        values = {"database": self.database, "release": self.release, "service": self.service}
        words = [word.format(**values) for word in shlex.split(command)]
        return subprocess.run(
            [self.binary, *words], cwd=self.folder, env=self.environment, capture_output=True, text=True, timeout=60
        )

    def succeed(self, command):
        ended = self.run(command)
        assert ended.returncode == 0, f"`{command}` ended with {ended.returncode}: {ended.stdout}{ended.stderr}"
        return ended.stdout

    def tool(self, *command, **variables):
        """Runs another program than the binary. It may have to install itself first."""
        environment = os.environ | variables
        return subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=600)

    def column(self, query):
        is_file = self.store == "sqlite"
        with closing(sqlite3.connect(self.folder / "razz.db") if is_file else psycopg.connect(self.database)) as opened:
            return [value for (value,) in opened.execute(query)]

    def execute(self, sql):
        if self.store == "sqlite":
            with closing(sqlite3.connect(self.folder / "razz.db")) as connection:
                connection.executescript(sql)
        else:
            with psycopg.connect(self.database) as connection:
                connection.execute(sql)

    def migrate(self):
        # SQLite is migrated whenever it is opened.
        if self.store == "postgres":
            # Only the last release can have a rolling upgrade, which is finished later.
            is_older = self.release.name in [release.name for release in RELEASES[:-1]]
            self.succeed("migrate --database {database}" + (" --finish" if is_older else ""))
        if self.is_copy:
            self.succeed("recover --database {database} --moved")

    def add_log_key(self):
        # SQLite finds the file by its name.
        self.write("razz.db.tlog-key", f"PRIVATE+KEY+{log_key_line(LOG_SECRET)}")
        if self.store == "postgres":
            self.environment["RAZZ_TLOG_KEY_FILE"] = "razz.db.tlog-key"

    def start_log(self):
        """Sets up a new database with a signed log."""
        self.migrate()
        self.add_log_key()
        self.succeed("tlog start --database {database}")

    @property
    def frozen_database(self):
        return self.release / self.store / ("database.db.gz" if self.store == "sqlite" else "database.sql.gz")

    def load(self, file):
        content = gzip.decompress(file.read_bytes())
        if self.store == "sqlite":
            (self.folder / "razz.db").write_bytes(content)
        else:
            self.execute(content.decode())
            self.is_copy = b"INSERT INTO public.stamps " in content

    def restore(self):
        """Loads the database of the release, and upgrades it as an operator would."""
        self.load(self.frozen_database)
        if (self.release / "verifier-key").exists():
            self.add_log_key()
        self.migrate()

    def dump(self, file):
        if self.store == "sqlite":
            self.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            content = (self.folder / "razz.db").read_bytes()
        else:
            assert shutil.which("pg_dump"), "pg_dump is not installed"
            sql = subprocess.check_output(["pg_dump", "--inserts", "--no-owner", self.database])
            # Commands of psql, and a setting that Postgres 15 does not have.
            content = re.sub(rb"(?m)^(\\(un)?restrict |SET transaction_timeout ).*\n", b"", sql)
        file.parent.mkdir(exist_ok=True)
        file.write_bytes(gzip.compress(content, mtime=0))
