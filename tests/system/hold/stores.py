"""Runs the database of a room, takes its backups, and puts one of them in its place."""

import gzip
import itertools
import re
import shutil
import signal
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import NamedTuple

from model import METHODS
from postgres import LOGINS, PASSWORD, Postgres, choose_address, create_cluster, create_roles, start_pooler
from programs import AS_POSTGRES, Failed, new_folder, run_program, start_program, wait_until

RELEASE = Path(__file__).resolve().parents[2] / "compat/releases/f8e0dd4"
RECORDS = ("wallet_records", "table_records", "hand_records", "staff_records")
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

    def read_oid(self) -> str:
        return self.server.run_sql(f"SELECT oid FROM pg_database WHERE datname = '{self.name}'")

    def read_newest_deck_key(self) -> str:
        return self.query("SELECT encode(key_id, 'hex') FROM hands ORDER BY hand DESC LIMIT 1")

    def damage_log(self) -> None:
        self.query("SET session_replication_role = replica; UPDATE tlog_head SET root = sha256(root)")

    @contextmanager
    def closed_to_logins(self) -> Iterator[None]:
        """Ends all sessions, as a copy and a new name require. The body may rename the database."""
        oid = self.read_oid()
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

    def read_newest_deck_key(self) -> str:
        return self.query("SELECT lower(hex(key_id)) FROM hands ORDER BY hand DESC LIMIT 1")

    def damage_log(self) -> None:
        trigger = self.query("SELECT sql FROM sqlite_schema WHERE name = 'tlog_head_moves_forward'")
        with closing(sqlite3.connect(self.path, timeout=60)) as connection:
            connection.executescript(f"""BEGIN IMMEDIATE; DROP TRIGGER tlog_head_moves_forward;
                UPDATE tlog_head SET root = zeroblob(32); {trigger}; COMMIT""")

    def copy_to(self, other: "SqliteDatabase") -> None:
        """Uses SQLite's backup API, as the command `.backup` of sqlite3 does."""
        source = sqlite3.connect(f"file:{self.path}?mode=ro", uri=True, timeout=60)
        with closing(source), closing(sqlite3.connect(other.path)) as target:
            source.backup(target)


Database = PostgresDatabase | SqliteDatabase


def describe_contents(database: Database) -> str:
    counts = (f"' {table}=' || (SELECT count(*) FROM {table})" for table in RECORDS)
    return repr(database.query(f"SELECT coalesce(checkpoint, '') || {' || '.join(counts)} FROM tlog_head"))


class Pooler:
    """Runs pgbouncer at an address that stays the same when it restarts."""

    def __init__(self, stack: ExitStack, parent: Path, server: Postgres) -> None:
        self.folder = new_folder(stack, parent)
        self.running = stack.enter_context(ExitStack())
        self.address = start_pooler(self.running, self.folder, server)

    def stop(self) -> None:
        self.running.close()

    def start(self, server: Postgres) -> None:
        settings = self.folder / "pgbouncer.ini"
        settings.write_text(re.sub(r"host=.*", f"host={server.host} port={server.port}", settings.read_text()))
        start_program(self.running, self.folder / "pgbouncer.log", "pgbouncer", settings.name, **AS_POSTGRES)
        self.wait_for_login()

    def wait_for_login(self) -> None:
        """After a refused login, a pooler refuses logins for a while, and a dealer that starts then exits."""
        url = f"postgres://{LOGINS[0]}:{PASSWORD}@{self.address}/razz"
        wait_until("the pooler logs in", lambda: run_program("psql", "--no-psqlrc", "-Atc", "SELECT 1", url))


class SqliteStore:
    def __init__(self, binary: Path, folder: Path) -> None:
        self.binary, self.folder = binary, folder
        self.database = self.create_database()
        # The databases that restores have replaced.
        self.replaced: list[SqliteDatabase] = []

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
        elif method == "sqlite3":
            self.database.copy_to(SqliteDatabase(path))
        elif METHODS[method].has_witness:
            path = path.with_name("folder.tar")
            run_program("tar", "--create", "--file", path, "--directory", self.database.path.parent, ".")
        else:
            # Everything after this is at first only in the -wal file.
            wait_until("the checkpoint ends", lambda: self.database.query("PRAGMA wal_checkpoint(FULL)", "rw") == "0")
            shutil.copy(self.database.path, path)
        return Backup(method, path)

    def load(self, backup: Backup) -> SqliteDatabase:
        database = self.create_database()
        if backup.path.suffix == ".tar":
            run_program("tar", "--extract", "--file", backup.path, "--directory", database.path.parent)
        else:
            shutil.copy(backup.path, database.path)
        return database

    def become_copy_of(self, other: "SqliteStore") -> None:
        other.database.copy_to(self.database)

    def copy_unused(self, database: SqliteDatabase) -> SqliteDatabase:
        database.copy_to(copy := self.create_database())
        return copy

    @contextmanager
    def swapping_in(self, new: SqliteDatabase, method: str, _is_elsewhere: bool) -> Iterator[SqliteDatabase]:
        """Yields the old database, before the new one is in its place."""
        old, folder = self.create_database(), self.database.path.parent
        if not METHODS[method].is_in_place:
            folder.rename(old.path.parent)
            yield old
            new.path.parent.rename(folder)
            return

        shutil.copytree(folder, old.path.parent, dirs_exist_ok=True)
        yield old
        for file in folder.glob("razz.db-*"):
            file.unlink()
        # This writes into the existing file, which so keeps its birth time.
        run_program("cp", "-a", f"{new.path.parent}/.", folder)

    def move_folder(self) -> None:
        old, self.database = self.database, self.create_database()
        old.path.parent.rename(self.database.path.parent)


class PostgresStore:
    def __init__(self, stack: ExitStack, binary: Path, folder: Path, route: str) -> None:
        self.stack, self.binary, self.folder, self.route = stack, binary, folder, route
        self.primary = self.start_fresh_server()
        self.primary.run_sql("CREATE DATABASE razz OWNER owner")
        self.publish_address()
        # The databases that restores have replaced.
        self.replaced: list[PostgresDatabase] = []

    @property
    def database(self) -> PostgresDatabase:
        return PostgresDatabase(self.primary, "razz")

    def publish_address(self) -> None:
        """Makes the primary's address the room's, with a new address for a standby and for a pooler."""
        self.addresses = [(self.primary.host, self.primary.port)]
        if self.route == "two-hosts":
            self.addresses.append(choose_address())
        self.pooler: Pooler | None = None

    def url(self, is_pooled: bool) -> str:
        if is_pooled and not self.pooler:
            self.pooler = Pooler(self.stack, self.folder, self.primary)
        hosts = self.pooler.address if is_pooled else ",".join(f"{host}:{port}" for host, port in self.addresses)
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
        if not METHODS[method].has_own_server:
            with self.database.closed_to_logins():
                copy = self.create_database(template="razz")
            if self.pooler:
                self.pooler.wait_for_login()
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
        if backup.method in ("template", "memory"):
            return self.create_database(template=backup.path.name)
        if backup.method.startswith("dump"):
            database = self.create_database(self.start_fresh_server() if backup.method == "dump-fresh" else None)
            self.load_dump(backup, database)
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

    def load_dump(self, backup: Backup, database: PostgresDatabase) -> None:
        options = ["--no-owner", "--no-acl", "--single-transaction"]
        run_program("pg_restore", *options, "--dbname", database.owner_url, backup.path)
        self.migrate(database)

    def become_copy_of(self, other: "PostgresStore") -> None:
        self.load_dump(other.back_up("dump", lambda: None), self.database)

    def copy_unused(self, database: PostgresDatabase) -> PostgresDatabase:
        with database.closed_to_logins():
            return self.create_database(database.server, template=database.name)

    @contextmanager
    def rewinding_to(self, new: PostgresDatabase) -> Iterator[PostgresDatabase]:
        """Has the effects of a snapshot with memory on a running server. A copy of a template keeps the transaction IDs
        of its rows, and this one also gets the original's OID. The pooler is on the server's machine."""
        oid = self.database.read_oid()
        if self.pooler:
            self.pooler.stop()
        with self.database.closed_to_logins():
            old = self.create_database(template="razz")
            self.primary.run_sql("DROP DATABASE razz")
        yield old

        self.primary.run_sql(f"CREATE DATABASE razz OWNER owner TEMPLATE {new.name} OID {oid}")
        if self.pooler:
            self.pooler.start(self.primary)

    @contextmanager
    def swapping_in(self, new: PostgresDatabase, method: str, is_elsewhere: bool) -> Iterator[PostgresDatabase]:
        """Yields the old database, while the room has none."""
        if METHODS[method].is_in_place:
            with self.rewinding_to(new) as old:
                yield old
            return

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
        self.primary.stop(how)
        self.hand_over_to(standby)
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

        self.hand_over_to(new)
        restart_at(new, (old.host, old.port))

    def hand_over_to(self, server: Postgres) -> None:
        """The server has all the databases of the primary, and takes its place."""
        self.replaced = [it._replace(server=server) if it.server is self.primary else it for it in self.replaced]
        self.primary = server


def restart_at(server: Postgres, address: tuple[str, int], how: signal.Signals = signal.SIGINT) -> None:
    server.stop(how)
    server.listen_at(*address)
    server.start()
