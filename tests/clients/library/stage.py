"""`stage.py COMMAND...` runs a test of a library beside a dealer with tokens, and a network that fails on demand.

With `stage.py --postgres COMMAND...`, that dealer has a database of its own at RAZZ_TEST_POSTGRES_URL, if that is set.

The command gets a URL in STAGE. A page from there may call the dealer. These paths control the stage:
  /setup       the addresses, the tokens and the dealer's folder, as JSON
  /restart     kills the dealer, and starts it again
  /lose/TEXT   breaks the next answer that has this text, just before the text
  /mute        drops all further answers on the open connections, without closing them
  /damage/ID   changes the records of this hand
"""

import json
import os
import re
import socket
import sqlite3
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack, closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread
from urllib.parse import urlsplit
from uuid import UUID, uuid4

DEALER = os.environ["RAZZ_DEALER"]
PATIENCE_SECONDS = 120
CERTIFICATE = """req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes
    -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -out server.pem -keyout server.key"""


def eventually(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {PATIENCE_SECONDS} s for {what}")
        time.sleep(0.02)


class Network:
    def __init__(self, service: str) -> None:
        self.lost_text = b""
        self.mutes = 0
        listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{listener.getsockname()[1]}"
        Thread(target=self.accept, args=(listener, int(service.split(":")[1])), daemon=True).start()

    def accept(self, listener: socket.socket, port: int) -> None:
        while True:
            client, _ = listener.accept()
            try:
                service = socket.create_connection(("127.0.0.1", port))
            except OSError:
                client.close()
                continue
            Thread(target=self.relay, args=(client, service, False), daemon=True).start()
            Thread(target=self.relay, args=(service, client, True), daemon=True).start()

    def relay(self, source: socket.socket, sink: socket.socket, is_answer: bool) -> None:
        mutes, tail = self.mutes, b""
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(65536):
                if is_answer and mutes != self.mutes:
                    continue
                if is_answer and self.lost_text and (at := (tail + data).find(self.lost_text)) >= 0:
                    self.lost_text = b""
                    sink.sendall((tail + data)[len(tail) : at])
                    # A client may discard unread messages when it sees the break.
                    time.sleep(0.1)
                    break
                sink.sendall(data)
                tail = data[-15:]
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Stage:
    def __init__(self, stack: ExitStack, origin: str, postgres: str) -> None:
        """`postgres` is the URL of a superuser, or empty for SQLite."""
        self.stack, self.origin = stack, origin
        self.folder = Path(stack.enter_context(TemporaryDirectory()))
        self.run(DEALER, "tokens", "new-key", "tokens.pem", "--jwks", "tokens.json")
        self.run("openssl", *CERTIFICATE.split())
        self.database_url = self.create_database(postgres) if postgres else ""
        self.store_options = self.set_up_database() if postgres else []
        self.dealer, self.address = self.serve("127.0.0.1:0", *self.store_options)
        self.network = Network(self.address)
        tls = "--database=sqlite:tls.db", "--tls-certificate=server.pem", "--tls-key=server.key"
        self.setup = {
            "direct": self.address,
            "faulty": self.network.address,
            "lossy": self.start(sys.executable, str(Path(__file__).resolve().parents[1] / "lossy.py"), self.address)[1],
            "tls": "https://" + self.serve("127.0.0.1:0", *tls, "--platform-streams=1")[1],
            "folder": str(self.folder),
            "ca": (self.folder / "server.pem").read_text(),
            "staff": self.token("staff", "platform", "cashier", "operator"),
            "cashier": self.token("cashier", "cashier"),
            "operator": self.token("operator", "operator"),
            "auditor": self.token("auditor", "auditor"),
            "player": self.token("player", "player"),
            "leaked": self.token("leaked", "auditor"),
        }

    def run(self, *command: str) -> str:
        return subprocess.run(
            command, cwd=self.folder, check=True, capture_output=True, text=True, timeout=PATIENCE_SECONDS
        ).stdout

    def psql(self, url: str, sql: str) -> None:
        programs = self.run(str(Path(__file__).resolve().parents[2] / "postgres"), "programs", str(self.folder))
        self.run(f"{programs.strip()}/psql", url, "-Xc", sql)

    def create_database(self, postgres: str) -> str:
        name = f"stage_{uuid4().hex}"
        self.psql(postgres, f"CREATE DATABASE {name} TEMPLATE template0")
        self.stack.callback(self.psql, postgres, f"DROP DATABASE {name} WITH (FORCE)")
        return urlsplit(postgres)._replace(path=name).geturl()

    def set_up_database(self) -> list[str]:
        """Creates the schema and the keys, which a dealer on SQLite does itself. Returns the options of `serve`."""
        database, log_key = f"--database={self.database_url}", "--tlog-key-file=tlog.key"
        self.run(DEALER, "keys", "new", "deck.key")
        self.run(DEALER, "tlog", "new-key", "tlog.key", "--name=poker.example/razz/1")
        self.run(DEALER, "migrate", database)
        self.run(DEALER, "tlog", "start", database, log_key)
        return [database, log_key, "--key-file=deck.key"]

    def token(self, name: str, *roles: str) -> str:
        options = (f"--role={role}" for role in roles)
        return self.run(DEALER, "tokens", "issue", "--key=tokens.pem", f"--name={name}", *options)

    def start(self, *command: str) -> tuple[subprocess.Popen[bytes], str]:
        """Starts a server, and waits for its address."""
        log = self.folder / f"{time.monotonic_ns()}.log"
        with log.open("w") as output:
            process = subprocess.Popen(command, cwd=self.folder, env={}, stdout=output, stderr=output)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        pattern = re.compile(r"127\.0\.0\.1:\d+")
        eventually(f"the address of {command}", lambda: process.poll() is not None or pattern.search(log.read_text()))
        if process.poll() is None and (address := pattern.search(log.read_text())):
            return process, address[0]
        raise RuntimeError(log.read_text())

    def serve(self, address: str, *options: str) -> tuple[subprocess.Popen[bytes], str]:
        access = "--token-keys=tokens.json", "--player-rate=1", f"--grpc-web-origin={self.origin}"
        return self.start(DEALER, "serve", f"--listen={address}", *access, *options)

    def control(self, action: str, value: str = "") -> None:
        if action == "lose":
            self.network.lost_text = value.encode()
        elif action == "mute":
            self.network.mutes += 1
        elif action in ("restart", "damage"):
            self.dealer.kill()
            self.dealer.wait()
            if action == "damage":
                self.damage(UUID(value))
            self.dealer, _ = self.serve(self.address, *self.store_options)

    def damage(self, hand: UUID) -> None:
        if self.database_url:
            change = f"UPDATE hand_records SET bytes = '\\x00' WHERE hand = '{hand}'"
            self.psql(self.database_url, f"SET session_replication_role = replica; {change}")
            return

        with closing(sqlite3.connect(self.folder / "razz-dealer.db")) as database, database:
            query = "SELECT name, sql FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = 'hand_records'"
            triggers = database.execute(query).fetchall()
            for name, _ in triggers:
                database.execute(f"DROP TRIGGER {name}")
            database.execute("UPDATE hand_records SET bytes = x'00' WHERE hand = ?", (hand.bytes,))
            for _, sql in triggers:
                database.execute(sql)


def main() -> int:
    class Control(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            stage.control(*self.path.split("/")[1:3])
            self.send_response_only(200)
            self.send_header("content-type", "text/html")
            self.end_headers()
            self.wfile.write(json.dumps(stage.setup).encode())

    command, postgres = sys.argv[1:], ""
    if command[0] == "--postgres":
        command, postgres = command[1:], os.environ.get("RAZZ_TEST_POSTGRES_URL", "")
        if not postgres:
            print("NOT RUN: a library on Postgres. Use tests/run --stage clients", flush=True)

    with ExitStack() as stack, ThreadingHTTPServer(("127.0.0.1", 0), Control) as server:
        stage = Stage(stack, f"http://127.0.0.1:{server.server_port}", postgres)
        Thread(target=server.serve_forever, daemon=True).start()
        return subprocess.call(command, env={**os.environ, "STAGE": stage.origin})


if __name__ == "__main__":
    sys.exit(main())
