"""Runs the real binary with the arguments, variables, files and probes of each rendered pod."""

import base64
import json
import socket
import ssl
import threading
from http.client import HTTPConnection, HTTPSConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from node import Node, start_node
from serving import wait_until
from support import BINARY, PATIENCE, Object, attempt, pod_templates, render, run, start_loopback

IPV4, IPV6 = "127.0.0.1", "::1"
PREFER: Object = {"service": {"ipFamilyPolicy": "PreferDualStack"}}
# Whether the node has IPv6, the values, and the addresses that must be served.
NETWORKS: list[tuple[bool, Object, list[str]]] = [
    (True, {}, [IPV4]),
    (True, {"service": {"ipFamilies": ["IPv6"]}}, [IPV4, IPV6]),
    (True, PREFER, [IPV4, IPV6]),
    (False, {}, [IPV4]),
    (False, PREFER | {"listenAddress": "0.0.0.0"}, [IPV4]),
]
# The host, the sslmode, the secret with the CA, and whether it connects. The certificate does not name localhost.
DATABASES = [
    ("[::1]", "verify-full", "razz-database-ca", True),
    ("localhost", "verify-full", "razz-database-ca", False),
    ("localhost", "verify-ca", "razz-database-ca", True),
    ("localhost", "verify-ca", "other-ca", False),
    (IPV4, "verify-full", "", False),
    (IPV4, "require", "", True),
]


def start_provider(node: Node, posts: list[bytes]) -> str:
    """Starts an identity provider and webhook receiver with a private CA, and returns its URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            keys = node.read("jwks.json").encode()
            self.send_response_only(200)
            self.send_header("Content-Length", str(len(keys)))
            self.end_headers()
            self.wfile.write(keys)

        def do_POST(self) -> None:
            posts.append(self.rfile.read(int(self.headers["Content-Length"])))
            self.send_response_only(204)
            self.end_headers()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node.folder / "tls/server.crt", node.folder / "tls/server.key")
    server = ThreadingHTTPServer((IPV4, 0), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"https://{IPV4}:{server.server_port}"


def accepts(host: str, port: int) -> bool:
    try:
        socket.create_connection((host, port), PATIENCE).close()
    except OSError:
        return False
    return True


def check_listeners(node: Node, host: str, ports: dict[str, int]) -> None:
    ca = node.folder / "tls/ca.crt"
    context = ssl.create_default_context(cafile=ca)
    headers = {"Authorization": f"Bearer {node.read('token')}", "Content-Type": "application/json"}
    api, console = (HTTPSConnection(host, ports[to], timeout=PATIENCE, context=context) for to in ("grpc", "console"))
    metrics = HTTPConnection(host, ports["metrics"], timeout=PATIENCE)
    deposit = json.dumps({"playerId": "ann", "amount": 5, "requestId": "pay-1"})
    api.request("POST", "/razz.dealer.v1.WalletService/Deposit", deposit, headers)
    console.request("GET", "/")
    metrics.request("GET", "/metrics")
    for connection in (api, console, metrics):
        response = connection.getresponse()
        assert response.status < 400, (host, connection.port, response.status, response.read())
        connection.close()
    address = f"[{host}]" if host == IPV6 else host
    access = ["--connect", f"{address}:{ports['grpc']}", "--ca", ca, "--token-file", node.folder / "token"]
    run(BINARY, "load", *access, "--tables", "1", "--hands", "1", "--allow-live-room")


def check_dealer(node: Node, pod: Object, served: list[str], posts: list[bytes]) -> None:
    container = pod["spec"]["containers"][0]
    ports = {port["name"]: port["containerPort"] for port in container["ports"]}
    command, env = node.prepare(pod)
    posts.clear()
    with node.serve("dealer", command, env) as dealer:
        # The kubelet connects to the pod's address, so the probe fails on an IP family that is not served.
        startup = ports[container["startupProbe"]["tcpSocket"]["port"]]
        assert [host for host in (IPV4, IPV6) if accepts(host, startup)] == served
        probes = [container[probe]["exec"]["command"][1:] for probe in ("livenessProbe", "readinessProbe")]
        wait_until(lambda: all(attempt(BINARY, *probe, **env).returncode == 0 for probe in probes), process=dealer)
        for host in served:
            check_listeners(node, host, ports)
        wait_until(lambda: posts, process=dealer, pause=0.2)
        dealer.terminate()
        assert dealer.wait(PATIENCE) == 0


def main(node: Node) -> None:
    run("tests/postgres", "tls", node.folder)
    run(BINARY, "tlog", "new-key", node.folder / "log.key", "--name", "poker.example/razz/1")
    posts: list[bytes] = []
    provider = start_provider(node, posts)
    caller = ["--role", "platform", "--role", "cashier", "--name", "lobby", "--days", "1", "--issuer", provider]
    (node.folder / "token").write_text(run(BINARY, "tokens", "issue", "--key", node.folder / "tokens.pem", *caller))
    node.secrets |= {
        "razz-database-ca": {"ca.crt": node.read("tls/ca.crt")},
        "other-ca": {"ca.crt": node.read("tls/other.crt")},
        "company": {"bundle.pem": node.read("tls/other.crt") + node.read("tls/ca.crt")},
        "tls": {"tls.crt": node.read("tls/server.crt"), "tls.key": node.read("tls/server.key")},
        "log": {"log.key": node.read("log.key")},
        "books": {"url": provider, "secrets": "whsec_" + base64.b64encode(bytes(range(32))).decode()},
    }
    for host, mode, ca, connects in DATABASES:
        database = {"host": node.address.replace(IPV4, host), "sslmode": mode, "ca": ca}
        command, env = node.prepare(pod_templates(render({"database": database}))["razz-migrate"])
        done = attempt(*command, **env)
        assert done.returncode == 0 if connects else "certificate" in done.stderr, (database, done)
    print(f"ok: {len(DATABASES)} TLS settings for the database")

    values = {
        "database": {"host": node.address},
        "access": {"tokenKeysUrl": provider},
        "settings": {"RAZZ_TOKEN_ISSUER": provider},
        "plainHttp": False,
        "webhooks": {"books": "books"},
        "trustedCa": {"configMap": "company", "key": "bundle.pem"},
        "tls": {"secret": "tls"},
        "logKey": "log",
        "httpJson": True,
        "console": {"enabled": True},
        "audit": {"enabled": True, "volumeClaim": "state"},
    }
    pods = pod_templates(render(values))
    run(BINARY, "tlog", "start", **node.prepare(pods["razz"])[1])
    for has_ipv6, network, served in NETWORKS:
        Path("/proc/sys/net/ipv6/conf/lo/disable_ipv6").write_text("0" if has_ipv6 else "1")
        check_dealer(node, pod_templates(render(values | network))["razz"], served, posts)
        print(f"ok: {network} on a node {'with' if has_ipv6 else 'without'} IPv6")
    for job in ("finish", "audit-first", "audit-nightly", "audit-monthly"):
        node.run_job(pods[f"razz-{job}"])
    print("ok: the jobs")


start_loopback()
with start_node() as started:
    main(started)
