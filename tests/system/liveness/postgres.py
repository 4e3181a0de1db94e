"""Runs Postgres and pgbouncer, and creates the database that each sequence copies."""

import os
import signal
import socket
import subprocess
import uuid
from contextlib import ExitStack
from pathlib import Path

from programs import AS_POSTGRES, PATIENCE, run_program, start_program, wait_until

HERE = Path(__file__).resolve().parent
PASSWORD = "old"
# Each dealer has its own login, so that its sessions and statements can be counted.
LOGINS = ("dealer_a", "dealer_b", "dealer_new")
# The limit for each dealer, from docs/operate/postgres.md.
MAX_SESSIONS = 14
SETTINGS = {
    "unix_socket_directories": "",
    "shared_preload_libraries": "pg_stat_statements",
    "log_connections": "on",
    "log_timezone": "UTC",
    "wal_keep_size": "64MB",
    "wal_retrieve_retry_interval": "500ms",
    # These only make the test cheaper.
    "autovacuum": "off",
    "fsync": "off",
    "jit": "off",
    "password_encryption": "md5",
    "shared_buffers": "16MB",
}
# pg_upgrade uses a local socket.
ACCESS_RULES = (
    "local all admin trust",
    "host all,replication admin,owner 127.0.0.0/8 trust",
    "host all all 127.0.0.0/8 md5",
)
# The administrator can write during every disturbance, and its locks end with its client.
ADMIN_OPTIONS = "-c default_transaction_read_only=off -c synchronous_commit=local"
ADMIN_OPTIONS += " -c client_connection_check_interval=200"

chosen_ports: set[int] = set()


def choose_address() -> tuple[str, int]:
    """Returns a free port at this process's own loopback address, where nobody takes it while its server is down."""
    host = "127.{}.{}.{}".format(*(0x400000 + os.getpid()).to_bytes(3))
    while True:
        with socket.create_server((host, 0)) as listener:
            if (port := listener.getsockname()[1]) not in chosen_ports:
                chosen_ports.add(port)
                return host, port


class Postgres:
    def __init__(self, stack: ExitStack, data: Path) -> None:
        self.stack, self.data, self.log = stack, data, data.with_suffix(".log")
        self.process: subprocess.Popen[bytes] | None = None
        self.listen_at(*choose_address())

    def listen_at(self, host: str, port: int) -> None:
        """The server must be stopped."""
        self.host, self.port = host, port
        self.address = f"{self.host}:{self.port}"
        self.configure({"listen_addresses": self.host, "port": str(self.port)})

    def url(self, login: str, database: str = "postgres") -> str:
        return f"postgres://{login}@{self.address}/{database}"

    def configure(self, settings: dict[str, str]) -> None:
        with (self.data / "postgresql.conf").open("a") as file:
            file.writelines(f"{name} = '{value}'\n" for name, value in settings.items())
        if self.process:
            self.process.send_signal(signal.SIGHUP)

    def start(self) -> None:
        if not self.process:
            self.process = start_program(self.stack, self.log, "postgres", "-D", self.data, **AS_POSTGRES)
            # Unlike SIGKILL, this also ends the server's other processes, and frees its shared memory.
            self.stack.callback(self.stop, signal.SIGQUIT)
        wait_until("Postgres starts", lambda: self.run_sql("SELECT 1"))

    def stop(self, how: signal.Signals = signal.SIGINT) -> None:
        if self.process:
            self.process.send_signal(how)
            self.process.wait(PATIENCE)
            self.process = None

    def follow(self, primary: "Postgres") -> None:
        """Starts this server as the synchronous standby of the other one."""
        if not self.process:
            run_program("touch", self.data / "standby.signal", **AS_POSTGRES)
            self.configure({"primary_conninfo": primary.url("admin")})
            self.start()

        query = "SELECT FROM pg_stat_replication WHERE sync_state = 'sync'"
        wait_until("the standby follows", lambda: primary.count(query))

    def psql(self, *arguments: str, database: str = "postgres") -> list[str]:
        return ["psql", "-XAtq", "--set=ON_ERROR_STOP=1", self.url("admin", database), *arguments]

    def run_sql(self, statement: str, database: str = "postgres") -> str:
        command = self.psql("-c", statement, database=database)
        return run_program(*command, env=os.environ | {"PGOPTIONS": ADMIN_OPTIONS})

    def count(self, query: str) -> int:
        return int(self.run_sql(f"SELECT count(*) FROM ({query}) AS found"))

    def count_sessions(self, login: str) -> int:
        return self.count(f"SELECT FROM pg_stat_activity WHERE usename = '{login}'")

    def hold(self, statement: str) -> subprocess.Popen[bytes]:
        """Leaves a transaction open until its client is killed. Returns once the statement has its locks, or waits."""
        name = uuid.uuid4().hex
        command = self.psql("-c", f"BEGIN; {statement}; SELECT pg_sleep(3600)")
        variables = os.environ | {"PGOPTIONS": ADMIN_OPTIONS, "PGAPPNAME": name}
        client = start_program(self.stack, self.data.with_name("psql.log"), *command, env=variables)

        query = f"""SELECT FROM pg_stat_activity
            WHERE application_name = '{name}' AND (wait_event = 'PgSleep' OR wait_event_type = 'Lock')"""
        wait_until(f"this has run: {statement}", lambda: self.count(query))
        return client


def create_cluster(stack: ExitStack, data: Path) -> Postgres:
    """Returns a new server, which has not started yet."""
    options = ["--username=admin", "--encoding=UTF8", "--locale=C", "--no-sync", "--wal-segsize=1"]
    run_program("initdb", *options, data, cwd=data.parent, **AS_POSTGRES)
    (data / "pg_hba.conf").write_text("\n".join(ACCESS_RULES))

    server = Postgres(stack, data)
    server.configure(SETTINGS)
    return server


def create_roles(server: Postgres) -> None:
    logins = (f"CREATE ROLE {login} LOGIN PASSWORD '{PASSWORD}' IN ROLE razz_dealer, razz_cashier" for login in LOGINS)
    server.run_sql(f"""CREATE ROLE razz_dealer; CREATE ROLE razz_cashier; CREATE ROLE razz_analyst;
        CREATE ROLE owner LOGIN; ALTER DATABASE postgres OWNER TO owner; {"; ".join(logins)}""")


def create_template(binary: Path, folder: Path) -> None:
    """Creates the cluster `data`, and the dealers' keys and settings in `razz`."""
    with ExitStack() as stack:
        server = create_cluster(stack, folder / "data")
        server.start()
        create_roles(server)

        urls = ["--database", server.url(LOGINS[0]), "--owner-database", server.url("owner")]
        run_program(binary, "init", "razz", "--http-json", *urls, cwd=folder, env=os.environ | {"PGPASSWORD": PASSWORD})
        for script in HERE.parents[2] / "deploy/views.sql", HERE / "faults.sql":
            run_program(*server.psql("-f", str(script)))
        server.stop()


def start_pooler(stack: ExitStack, folder: Path, server: Postgres) -> str:
    """Starts pgbouncer in transaction mode, and returns its address."""
    host, port = choose_address()
    (folder / "logins.txt").write_text("".join(f'"{login}" "{PASSWORD}"\n' for login in LOGINS))
    lines = [
        "[databases]",
        f"* = host={server.host} port={server.port}",
        "[pgbouncer]",
        f"listen_addr = {host}",
        f"listen_port = {port}",
        "unix_socket_dir =",
        "auth_type = trust",
        "auth_file = logins.txt",
        "pool_mode = transaction",
        f"default_pool_size = {MAX_SESSIONS}",
        "server_login_retry = 1",
    ]
    (folder / "pgbouncer.ini").write_text("\n".join(lines))
    start_program(stack, folder / "pgbouncer.log", "pgbouncer", "pgbouncer.ini", **AS_POSTGRES)

    url = f"postgres://{LOGINS[0]}@{host}:{port}/postgres"
    wait_until("pgbouncer starts", lambda: run_program("psql", "-X", url, "-c", "SELECT 1"))
    return f"{host}:{port}"
