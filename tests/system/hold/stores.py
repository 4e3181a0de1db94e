"""Runs the database of a room, takes its backups, and puts one of them in its place."""

import gzip
import itertools
import shutil
import signal
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from postgres import LOGINS, PASSWORD, Postgres, choose_address, create_cluster, create_roles, start_pooler
from programs import AS_POSTGRES, Failed, new_folder, run_program, wait_until

RELEASE = Path(__file__).resolve().parents[2] / "compat/releases/f8e0dd4"
numbers = itertools.count(1)


class Backup(NamedTuple):
    method: str
    path: Path


class PostgresDatabase(NamedTuple):
    server: Postgres
    name: str

    @property
    def url(self) -> str:
        return self.server.url(f"{LOGINS[0]}:{PASSWORD}", self.name)

    @property
    def owner_url(self) -> str:
        return self.server.url("owner", self.name)

    def query(self, statement: str) -> str:
        return self.server.run_sql(statement, self.name)

    def count_leaves(self) -> int:
        """Includes those that still wait for their place in the log."""
        return int(self.query("SELECT count(*) + (SELECT count(*) FROM tlog_queue) FROM tlog_leaves"))

    @contextmanager
    def closed_to_logins(self) -> Iterator[None]:
        """Ends all sessions, as a copy and a new name require. The body may rename the database."""
        oid = self.server.run_sql(f"SELECT oid FROM pg_database WHERE datname = '{self.name}'")
        self.server.run_sql(f"ALTER DATABASE {self.name} ALLOW_CONNECTIONS false")
        ended = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datid = {oid}"
        wait_until("the sessions end", lambda: not self.server.run_sql(ended))
        yield
        self.server.run_sql(f"UPDATE pg_database SET datallowconn = true WHERE oid = {oid}")


class SqliteDatabase(NamedTuple):
    path: Path

    @property
    def url(self) -> str:
        return str(self.path)

    def query(self, statement: str, mode: str = "ro") -> str:
        """Returns the first column of each row. A reader leaves the -wal file as it is."""
        try:
            with closing(sqlite3.connect(f"file:{self.path}?mode={mode}", uri=True, timeout=60)) as connection:
                return "\n".join(str(row[0]) for row in connection.execute(statement)).strip()
        except sqlite3.Error as error:
            raise Failed(f"{statement}: {error}") from error

    def count_leaves(self) -> int:
        return int(self.query("SELECT count(*) FROM tlog_leaves"))


Database = PostgresDatabase | SqliteDatabase


class SqliteStore:
    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary, self.folder = binary, folder
        self.database = self.create_database()

    def create_database(self) -> SqliteDatabase:
        folder = self.folder / f"sqlite-{next(numbers)}"
        folder.mkdir()
        return SqliteDatabase(folder / "razz.db")

    def url(self, _is_pooled: bool) -> str:
        return self.database.url

    def load_release(self) -> Backup:
        self.database.path.write_bytes(gzip.decompress((RELEASE / "sqlite/init/database.gz").read_bytes()))
        # This is how `backup` of that release copies a file.
        backup = self.create_database()
        self.database.query(f"VACUUM INTO '{backup.path}'", "rw")
        return Backup("file", backup.path)

    def back_up(self, method: str, _pay: Callable[[], None]) -> Backup:
        path = self.create_database().path
        if method == "file":
            run_program(self.binary, "backup", "--database", self.database.url, "--out", path)
        else:
            # Everything after this is at first only in the -wal file.
            wait_until("the checkpoint ends", lambda: self.database.query("PRAGMA wal_checkpoint(FULL)", "rw") == "0")
            shutil.copy(self.database.path, path)
        return Backup(method, path)

    def load(self, backup: Backup) -> SqliteDatabase:
        database = self.create_database()
        shutil.copy(backup.path, database.path)
        return database

    @contextmanager
    def swapping_in(self, new: SqliteDatabase, _is_elsewhere: bool) -> Iterator[SqliteDatabase]:
        """Yields the old database, while the room has none."""
        old = self.create_database()
        self.database.path.parent.rename(old.path.parent)
        yield old
        new.path.parent.rename(self.database.path.parent)

    def move_folder(self) -> None:
        old, self.database = self.database, self.create_database()
        old.path.parent.rename(self.database.path.parent)


class PostgresStore:
    def __init__(self, stack: ExitStack, binary: Path, folder: Path, route: str) -> None:
        self.stack, self.binary, self.folder, self.route = stack, binary, folder, route
        self.primary = self.start_fresh_server()
        self.primary.run_sql("CREATE DATABASE razz OWNER owner")
        self.publish_address()

    @property
    def database(self) -> PostgresDatabase:
        return PostgresDatabase(self.primary, "razz")

    def publish_address(self) -> None:
        """Makes the primary's address the room's, with a new address for a standby and for a pooler."""
        self.addresses = [(self.primary.host, self.primary.port)]
        if self.route == "two-hosts":
            self.addresses.append(choose_address())
        self.pooler: str | None = None

    def url(self, is_pooled: bool) -> str:
        if is_pooled and not self.pooler:
            self.pooler = start_pooler(self.stack, new_folder(self.stack, self.folder), self.primary)
        hosts = self.pooler if is_pooled else ",".join(f"{host}:{port}" for host, port in self.addresses)
        return f"postgres://{LOGINS[0]}:{PASSWORD}@{hosts}/razz"

    def new_path(self) -> Path:
        return self.folder / f"postgres-{next(numbers)}"

    def start_fresh_server(self) -> Postgres:
        server = create_cluster(self.stack, self.new_path())
        server.start()
        create_roles(server)
        return server

    def create_database(self, server: Postgres | None = None, template: str = "template0") -> PostgresDatabase:
        database = PostgresDatabase(server or self.primary, f"razz_{next(numbers)}")
        database.server.run_sql(f"CREATE DATABASE {database.name} OWNER owner TEMPLATE {template}")
        return database

    def migrate(self, database: PostgresDatabase) -> None:
        run_program(self.binary, "migrate", "--finish", "--database", database.owner_url)

    def load_release(self) -> Backup:
        script = gzip.decompress((RELEASE / "postgres/init/database.gz").read_bytes()).decode()
        run_program("psql", "-Xq", "--set=ON_ERROR_STOP=1", self.database.owner_url, input=script)
        backup = self.back_up("dump", lambda: None)
        self.migrate(self.database)
        return backup

    def copy_cluster(self) -> Path:
        path = self.new_path()
        options = ["--checkpoint=fast", "--no-sync", "--no-manifest", "--wal-method=fetch"]
        run_program("pg_basebackup", *options, "-D", path, "-d", self.primary.url("admin"), cwd="/", **AS_POSTGRES)
        return path

    def open_copy(self, data: Path) -> Postgres:
        """Returns a stopped server that knows nothing about the original's place in a cluster."""
        server = Postgres(self.stack, data)
        settings = ("primary_conninfo", "restore_command", "recovery_target_name", "synchronous_standby_names")
        server.configure(dict.fromkeys(settings, ""))
        return server

    def back_up(self, method: str, pay: Callable[[], None]) -> Backup:
        if method.startswith("dump"):
            path = self.new_path()
            run_program("pg_dump", "--format=custom", "--no-sync", "--file", path, self.database.owner_url)
            return Backup(method, path)
        if method == "template":
            with self.database.closed_to_logins():
                copy = self.create_database(template="razz")
            # After a refused login, a pooler refuses logins for a while, and a dealer that starts then exits.
            if self.pooler:
                url = self.url(is_pooled=True)
                wait_until("the pooler logs in", lambda: run_program("psql", "--no-psqlrc", "-Atc", "SELECT 1", url))
            return Backup(method, Path(copy.name))

        path = self.copy_cluster()
        if method == "pitr":
            pay()
            self.primary.run_sql("SELECT pg_create_restore_point('target')")
            pay()
            self.primary.run_sql("SELECT pg_switch_wal()")
            # The server may be preparing the next segment in a temporary file, which is left out.
            run_program("mkdir", path.with_suffix(".archive"), cwd="/", **AS_POSTGRES)
            run_program("cp", "-a", *self.primary.data.glob("pg_wal/0*"), path.with_suffix(".archive"))
        return Backup(method, path)

    def load(self, backup: Backup) -> PostgresDatabase:
        """Loads the backup where no dealer looks for it."""
        if backup.method == "template":
            return self.create_database(template=backup.path.name)
        if backup.method.startswith("dump"):
            database = self.create_database(self.start_fresh_server() if backup.method == "dump-fresh" else None)
            options = ["--no-owner", "--no-acl", "--single-transaction"]
            run_program("pg_restore", *options, "--dbname", database.owner_url, backup.path)
            self.migrate(database)
            return database

        run_program("cp", "-a", backup.path, data := self.new_path())
        server = self.open_copy(data)
        if backup.method == "async":
            # This standby has received nothing since the backup. It is promoted at the room's address.
            (data / "standby.signal").touch()
        elif backup.method == "pitr":
            (data / "recovery.signal").touch()
            command = f"cp {backup.path.with_suffix('.archive')}/%f %p"
            target = {"recovery_target_name": "target", "recovery_target_action": "promote"}
            server.configure({"restore_command": command, **target})
        server.start()

        if backup.method == "pitr":
            wait_until("the recovery ends", lambda: server.run_sql("SELECT pg_is_in_recovery()") == "f")
        return PostgresDatabase(server, "razz")

    @contextmanager
    def swapping_in(self, new: PostgresDatabase, is_elsewhere: bool) -> Iterator[PostgresDatabase]:
        """Yields the old database, while the room has none."""
        if new.server is self.primary:
            old = PostgresDatabase(self.primary, f"razz_{next(numbers)}")
            with self.database.closed_to_logins():
                self.primary.run_sql(f"ALTER DATABASE razz RENAME TO {old.name}")
            yield old
            self.primary.run_sql(f"ALTER DATABASE {new.name} RENAME TO razz")
            return

        old, address = self.database, (self.primary.host, self.primary.port)
        if new.name != "razz":
            new.server.run_sql(f"ALTER DATABASE {new.name} RENAME TO razz")
        restart_at(old.server, choose_address(), signal.SIGQUIT)
        yield old

        self.primary = new.server
        if is_elsewhere:
            self.publish_address()
        else:
            restart_at(self.primary, address)
        self.primary.run_sql("SELECT pg_promote() WHERE pg_is_in_recovery()")

    def start_standby(self) -> Postgres:
        """Starts a synchronous standby. If the URL has two hosts, it is the other one."""
        standby = self.open_copy(self.copy_cluster())
        for address in set(self.addresses) - {(self.primary.host, self.primary.port)}:
            standby.listen_at(*address)
        self.primary.configure({"synchronous_standby_names": "*"})
        standby.follow(self.primary)
        return standby

    def promote(self, standby: Postgres, how: signal.Signals) -> None:
        """Stops the primary with this signal, and lets the standby take over."""
        old, self.primary = self.primary, standby
        old.stop(how)
        if len(self.addresses) == 1:
            standby.configure({"primary_conninfo": ""})
            restart_at(standby, self.addresses[0])
        standby.run_sql("SELECT pg_promote()")

    def upgrade(self) -> None:
        old, new = self.primary, create_cluster(self.stack, self.new_path())
        old.stop()
        programs = Path(shutil.which("pg_upgrade")).resolve().parent
        options = ["--username=admin", "--link", "--no-sync", "--old-bindir", programs]
        run_program("pg_upgrade", *options, "-d", old.data, "-D", new.data, cwd=self.folder, **AS_POSTGRES)

        self.primary = new
        restart_at(new, (old.host, old.port))


def restart_at(server: Postgres, address: tuple[str, int], how: signal.Signals = signal.SIGINT) -> None:
    server.stop(how)
    server.listen_at(*address)
    server.start()
