"""Three dealers of one database, in this process's own network namespace, and what can happen to the first two.

The third dealer serves only the test itself. Each dealer logs in with its own role, so a trigger can record who has
renewed the lease.
"""

import asyncio
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Thread
from urllib.parse import urlsplit
from uuid import uuid4

from serving import wait_until

DEALER = os.environ["RAZZ_DEALER"]
SERVER = urlsplit(os.environ["RAZZ_TEST_POSTGRES_URL"])
# A Unix socket is the only way out of the namespace.
SOCKET_FOLDER = os.environ["POSTGRES_SOCKET_FOLDER"]
PATIENCE_SECONDS = 120
PORT, METRICS_PORT = 50051, 9464
DISTURBED, OWN = (1, 2), 3

RECORD_RENEWALS = """
    CREATE TABLE renewals (dealer int DEFAULT right(session_user, 1)::int, at float8);
    CREATE FUNCTION record_renewal() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN INSERT INTO public.renewals (at) VALUES (extract(epoch FROM clock_timestamp())); RETURN NULL; END';
    CREATE TRIGGER record_renewal AFTER UPDATE ON platform_lease FOR EACH ROW EXECUTE FUNCTION record_renewal()"""
CERTIFICATE = """req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes
    -subj /CN=api.poker.example -addext basicConstraints=critical,CA:FALSE -out tls.pem -keyout tls.key
    -addext subjectAltName=DNS:api.poker.example,IP:10.0.0.1,IP:10.0.0.2,IP:10.0.0.3"""


def run(*command: str, seconds: int = PATIENCE_SECONDS) -> str:
    ended = subprocess.run(command, capture_output=True, text=True, timeout=seconds, check=False)
    assert ended.returncode == 0, f"{command}: {ended.stderr}"
    return ended.stdout


def eventually(what: str, holds: Callable[[], object]) -> None:
    wait_until(holds, f"the test sees {what}", seconds=PATIENCE_SECONDS, pause=0.2)


def address_of(dealer: int) -> str:
    return f"10.0.0.{dealer}:{PORT}"


def database_port(dealer: int) -> int:
    return 5430 + dealer


async def relay_to_postgres() -> None:
    async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            while data := await reader.read(1 << 16):
                writer.write(data)
                await writer.drain()
        writer.close()

    async def accept(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        from_server, to_server = await asyncio.open_unix_connection(f"{SOCKET_FOLDER}/.s.PGSQL.{SERVER.port}")
        await asyncio.gather(copy(reader, to_server), copy(from_server, writer))

    servers = [await asyncio.start_server(accept, "127.0.0.1", database_port(it)) for it in (*DISTURBED, OWN)]
    await asyncio.gather(*(server.serve_forever() for server in servers))


class Room:
    """Its files and logs are in the working directory."""

    def __init__(self, stack: ExitStack, *, is_behind_proxy: bool) -> None:
        self.stack, self.is_behind_proxy = stack, is_behind_proxy
        self.database = f"room_{uuid4().hex}"
        self.key_file = "deck.key"
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

        run("ip", "link", "set", "lo", "up")
        for host in (*DISTURBED, OWN):
            run("ip", "address", "add", f"10.0.0.{host}/32", "dev", "lo")
        run("nft", "add table ip faults; add chain ip faults arrivals { type filter hook input priority 0; }")
        Thread(target=asyncio.run, args=(relay_to_postgres(),), daemon=True).start()

        self.sql(f"CREATE DATABASE {self.database}", database="postgres")
        run(DEALER, "init", ".", "--database", self.database_url(OWN))
        self.sql(RECORD_RENEWALS)
        run("openssl", *CERTIFICATE.split())
        Path("combined.pem").write_text(Path("tls.pem").read_text() + Path("tls.key").read_text())
        for dealer in (*DISTURBED, OWN):
            self.start(dealer)

    def sql(self, statement: str, database: str = "") -> str:
        server = f"--host={SOCKET_FOLDER}", f"--port={SERVER.port}", f"--username={SERVER.username}"
        return run("psql", "-qAtX", *server, f"--dbname={database or self.database}", f"--command={statement}")

    def database_url(self, dealer: int) -> str:
        return f"postgres://dealer_{dealer}@127.0.0.1:{database_port(dealer)}/{self.database}"

    def spawn(self, name: str, command: list[str], **options: object) -> subprocess.Popen:
        """Starts a program that runs until the room closes. Whatever it starts ends with the PID namespace."""
        log = self.stack.enter_context(Path(f"{name}.log").open("a"))  # noqa: SIM115
        process = subprocess.Popen(command, **{"stdout": log, "stderr": log} | options)
        self.stack.callback(process.kill)
        return process

    def start(self, dealer: int) -> None:
        is_plain = self.is_behind_proxy and dealer != OWN
        transport = ["--plain-http"] if is_plain else ["--tls-certificate=tls.pem", "--tls-key=tls.key"]
        own = [f"--listen={address_of(dealer)}", f"--database={self.database_url(dealer)}"]
        own += [f"--key-file={self.key_file}"]
        own += [f"--witness-file=witness-{dealer}", f"--metrics-listen=10.0.0.{dealer}:{METRICS_PORT}"]
        command = [DEALER, "serve", "--config=razz.toml", *own, *transport]
        self.processes[dealer] = self.spawn(f"dealer-{dealer}", command, env={})
        self.wait_until_ready(dealer)

    def wait_until_ready(self, dealer: int) -> None:
        scheme = "http" if self.is_behind_proxy and dealer != OWN else "https"
        probe = "curl", "--fail", "--max-time", "5", "--cacert", "tls.pem", f"{scheme}://{address_of(dealer)}/readyz"

        def is_ready() -> bool:
            assert self.processes[dealer].poll() is None, f"dealer {dealer} has ended"
            return subprocess.run(probe, capture_output=True, check=False).returncode == 0

        eventually(f"dealer {dealer}", is_ready)

    def read_renewals(self) -> list[tuple[float, int]]:
        """Returns the time and the dealer of each renewal by the gateway under test."""
        rows = self.sql(f"SELECT at, dealer FROM renewals WHERE dealer <> {OWN} ORDER BY at").split()
        return [(float(at), int(dealer)) for at, dealer in (row.split("|") for row in rows)]

    def count_streams(self, dealer: int) -> int:
        metrics = run("curl", "--fail", f"http://10.0.0.{dealer}:{METRICS_PORT}/metrics")
        return int(re.findall(r"^razz_streams_open\S* (\d+)", metrics, re.MULTILINE)[0])

    def end(self, dealer: int, how: signal.Signals) -> None:
        self.processes[dealer].send_signal(how)
        self.processes[dealer].wait(PATIENCE_SECONDS)

    def restart(self, dealer: int) -> None:
        self.end(dealer, signal.SIGTERM)
        self.start(dealer)

    @contextmanager
    def stopped(self, dealer: int, how: signal.Signals = signal.SIGTERM) -> Iterator[None]:
        self.end(dealer, how)
        yield
        self.start(dealer)

    def killed(self, dealer: int) -> AbstractContextManager[None]:
        return self.stopped(dealer, signal.SIGKILL)

    @contextmanager
    def restarted_in_turn(self, first: int) -> Iterator[None]:
        """The second dealer stops as soon as the first is ready again."""
        for dealer in sorted(DISTURBED, key=lambda dealer: dealer != first):
            with self.stopped(dealer):
                time.sleep(3)
        yield

    @contextmanager
    def frozen(self, dealer: int) -> Iterator[None]:
        self.processes[dealer].send_signal(signal.SIGSTOP)
        yield
        self.processes[dealer].send_signal(signal.SIGCONT)

    @contextmanager
    def dropping(self, address: str, port: int) -> Iterator[None]:
        for end in "sd":
            run("nft", f"add rule ip faults arrivals ip {end}addr {address} tcp {end}port {port} drop")
        yield
        run("nft", "flush chain ip faults arrivals")

    def unreachable(self, dealer: int) -> AbstractContextManager[None]:
        """The dealer keeps its database, so it goes on timing players out."""
        return self.dropping(f"10.0.0.{dealer}", PORT)

    def without_database(self, dealer: int) -> AbstractContextManager[None]:
        return self.dropping("127.0.0.1", database_port(dealer))

    @contextmanager
    def without_key(self, dealer: int) -> Iterator[None]:
        """The others get a new deck key. The dealer still renews the lease, but cannot serve the hands they deal."""
        run(DEALER, "keys", "new", "both.key")
        with Path("both.key").open("a") as keys:
            keys.write(Path(self.key_file).read_text())
        self.key_file = "both.key"

        for other in {*DISTURBED, OWN} - {dealer}:
            self.restart(other)
        yield
        self.restart(dealer)


DISTURBANCES = {
    "stop": Room.stopped,
    "restart": Room.restarted_in_turn,
    "kill": Room.killed,
    "freeze": Room.frozen,
    "drop": Room.unreachable,
    "no-database": Room.without_database,
    "no-key": Room.without_key,
}
