"""`endpoints.py COMMAND...` runs a test of a library beside servers that are easy to connect to in the wrong way.

The command gets a folder in ENDPOINTS. It holds the certificates, a token, and the addresses in `addresses.json`.
"""

import json
import os
import re
import socket
import subprocess
import sys
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Thread

from stage import DEALER, PATIENCE_SECONDS, eventually

NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes"
# Only `openssl ca` can set the dates of a certificate in every version.
CA_CONFIG = """[ca]
default_ca = own
[own]
database = index.txt
serial = serial.txt
new_certs_dir = .
default_md = sha256
copy_extensions = copy
policy = policy
[policy]
commonName = supplied
"""
LOOPBACK = "IP:127.0.0.1"


class WebServer(BaseHTTPRequestHandler):
    """An HTTP/1 server that is not a dealer."""

    def do_POST(self) -> None:
        self.send_error(404)

    def log_message(self, *_: object) -> None:
        pass


class Endpoints:
    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.folder = Path(stack.enter_context(TemporaryDirectory()))

    def run(self, *command: str) -> str:
        return subprocess.run(
            command, cwd=self.folder, check=True, capture_output=True, text=True, timeout=PATIENCE_SECONDS
        ).stdout

    def make_credentials(self) -> None:
        for name, text in {"ca.cnf": CA_CONFIG, "index.txt": "", "serial.txt": "01\n"}.items():
            (self.folder / name).write_text(text)
        for ca in ("ca", "other-ca"):
            self.run(*f"openssl req -x509 {NEW_KEY} -subj /CN={ca} -out {ca}.pem -keyout {ca}.key".split())
        self.issue("tls", LOOPBACK)
        self.issue("renamed", "DNS:dealer.example")
        self.issue("expired", LOOPBACK, dates="-startdate 200101000000Z -enddate 200201000000Z")
        self.issue("client", "URI:razz://platform/shop")
        self.issue("stranger", "URI:razz://platform/shop", ca="other-ca")
        self.run(DEALER, "tokens", "new-key", "tokens.pem", "--jwks=tokens.json")
        token = self.run(DEALER, "tokens", "issue", "--key=tokens.pem", "--name=shop", "--role=platform")
        (self.folder / "shop.token").write_text(token)

    def issue(self, name: str, alias: str, ca: str = "ca", dates: str = "-days 2") -> None:
        subject = f"-subj /CN={name} -addext subjectAltName={alias}"
        self.run(*f"openssl req -new {NEW_KEY} {subject} -out request.pem -keyout {name}.key".split())
        signer = f"-batch -notext -config ca.cnf -cert {ca}.pem -keyfile {ca}.key"
        self.run(*f"openssl ca {signer} {dates} -in request.pem -out {name}.pem".split())

    def serve(self, name: str, *options: str) -> dict[str, str]:
        """Starts a dealer, and returns its addresses by their names in its log."""
        log = self.folder / f"{name}.log"
        command = DEALER, "serve", "--listen=127.0.0.1:0", f"--database=sqlite:{name}.db", *options
        with log.open("w") as output:
            process = subprocess.Popen(command, cwd=self.folder, env={}, stdout=output, stderr=output)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        eventually(name, lambda: process.poll() is not None or re.search(r"serving address=.*\n", log.read_text()))
        if process.poll() is not None:
            raise RuntimeError(log.read_text())
        return dict(re.findall(r'(\w+)=(?:"https?://)?(127\.0\.0\.1:\d+)', log.read_text()))

    def serve_tls(self, name: str, certificate: str, *options: str) -> dict[str, str]:
        return self.serve(name, f"--tls-certificate={certificate}.pem", f"--tls-key={certificate}.key", *options)

    def start(self) -> dict[str, str]:
        plain = self.serve("plain", "--token-keys=tokens.json", "--console=127.0.0.1:0", "--metrics-listen=127.0.0.1:0")
        tls = self.serve_tls("tls", "tls", "--console=127.0.0.1:0")
        # A bound socket that does not listen keeps other programs off its port.
        unused = self.stack.enter_context(socket.socket())
        unused.bind(("127.0.0.1", 0))
        silent = self.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        web = self.stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), WebServer))
        Thread(target=web.serve_forever, daemon=True).start()
        return {
            "plain": plain["address"],
            "console": plain["console"],
            "metrics": plain["url"],
            "tls": tls["address"],
            "tls_console": tls["console"],
            "renamed": self.serve_tls("renamed", "renamed", "--trust-callers")["address"],
            "expired": self.serve_tls("expired", "expired")["address"],
            "mutual": self.serve_tls("mutual", "tls", "--client-ca=ca.pem")["address"],
            "unused": f"127.0.0.1:{unused.getsockname()[1]}",
            "silent": f"127.0.0.1:{silent.getsockname()[1]}",
            "web": f"127.0.0.1:{web.server_port}",
        }


def main() -> int:
    with ExitStack() as stack:
        endpoints = Endpoints(stack)
        endpoints.make_credentials()
        (endpoints.folder / "addresses.json").write_text(json.dumps(endpoints.start()))
        return subprocess.call(sys.argv[1:], env={**os.environ, "ENDPOINTS": str(endpoints.folder)})


if __name__ == "__main__":
    sys.exit(main())
