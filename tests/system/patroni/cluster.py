"""Runs etcd, three Patroni nodes and HAProxy on loopback, in the working directory, with the manual's settings."""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path

import psutil
import yaml

PAGE = (Path(__file__).resolve().parents[3] / "docs/operate/patroni.md").read_text()
PATIENCE = 240
CERTIFICATE, KEY = Path("tls.pem").absolute(), Path("tls.key").absolute()
# Postgres refuses to run as root.
OWNER = {"user": "postgres", "group": "postgres"} if os.getuid() == 0 else {}


def code_block(language):
    (code,) = re.findall(rf"(?ms)^```{language}\n(.*?)^```", PAGE)
    return code


def replace_once(text, old, new):
    assert text.count(old) == 1, f"expected {old!r} once in the manual's {text!r}"
    return text.replace(old, new)


def wait_until(what, condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.5)
    return result


def run_program(*command):
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    assert result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
    return result.stdout.strip()


def start_program(stack, name, *command, **options):
    """Runs a program until the stack closes."""
    with Path(f"logs/{name}.log").open("a") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log, **options)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def reserve_port(stack):
    """Keeps a port bound, so that it stays free while its server is down. Linux still lets the server listen on it."""
    holder = stack.enter_context(socket.socket())
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder.getsockname()[1]


def send_request(port, path, body=None, headers=None):
    """Returns the status and the text of the response."""
    with closing(HTTPConnection("127.0.0.1", port, timeout=PATIENCE)) as connection:
        headers = {"Content-Type": "application/json"} | (headers or {})
        connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()


def send_signal(processes, number):
    for process in processes:
        with suppress(psutil.NoSuchProcess):
            process.send_signal(number)


class Node:
    def __init__(self, stack, name, etcd):
        self.stack, self.name, self.folder = stack, name, Path(name).absolute()
        self.address, self.api_port = f"127.0.0.1:{reserve_port(stack)}", reserve_port(stack)
        self.folder.mkdir()
        if OWNER:
            shutil.chown(self.folder, **OWNER)
            shutil.chown(KEY, **OWNER)

        api = f"127.0.0.1:{self.api_port}"
        tls = {"ssl": "on", "ssl_cert_file": str(CERTIFICATE), "ssl_key_file": str(KEY)}
        local_settings = {
            "scope": "razz",
            "name": name,
            "etcd3": {"host": etcd},
            "restapi": {"listen": api, "connect_address": api},
            # A watchdog would reboot this machine when the test kills the leader.
            "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": self.address,
                "connect_address": self.address,
                "data_dir": f"{self.folder}/data",
                "pgpass": f"{self.folder}/pgpass",
                "authentication": {"superuser": {"username": "admin"}, "replication": {"username": "replicator"}},
                "pg_hba": ["hostssl all,replication all 127.0.0.1/32 trust"],
                "parameters": tls | {"unix_socket_directories": str(self.folder)},
                "basebackup": {"checkpoint": "fast"},
            },
        }
        (self.folder / "patroni.yml").write_text(code_block("yaml") + yaml.safe_dump(local_settings))

    def start(self):
        self.patroni = start_program(self.stack, self.name, "patroni", "patroni.yml", cwd=self.folder, **OWNER)
        self.stack.callback(self.stop)

    def find_postmasters(self):
        """Returns at most one process. Patroni detaches it, so it is not among Patroni's children."""
        with suppress(FileNotFoundError, ValueError, psutil.NoSuchProcess):
            process = psutil.Process(int((self.folder / "data/postmaster.pid").read_text().split("\n")[0]))
            if f"{self.folder}/data" in process.cmdline():
                return [process]
        return []

    def freeze(self):
        """Suspends all of the node's processes, and returns them. Parents come first, so that they start no more."""
        parents = self.find_postmasters()
        if self.patroni.poll() is None:
            parents.append(psutil.Process(self.patroni.pid))
        send_signal(parents, signal.SIGSTOP)

        children = [child for parent in parents for child in parent.children(recursive=True)]
        send_signal(children, signal.SIGSTOP)
        return parents + children

    def stop(self):
        postmasters = self.find_postmasters()
        send_signal(set(self.freeze()) - set(postmasters), signal.SIGKILL)

        # Unlike SIGKILL, this lets Postgres free its shared memory.
        send_signal(postmasters, signal.SIGQUIT)
        send_signal(postmasters, signal.SIGCONT)
        wait_until(f"{self.name} has stopped", lambda: not self.find_postmasters())

    def has_role(self, role):
        assert self.patroni.poll() is None, f"Patroni has exited on {self.name}"
        with suppress(ConnectionError):
            status, text = send_request(self.api_port, f"/{role}")
            return status == 200 and (role == "primary" or json.loads(text).get("replication_state") == "streaming")
        return False


class Cluster:
    def __init__(self, stack):
        etcd = start_etcd(stack)
        self.nodes = [Node(stack, name, etcd) for name in ("db1", "db2", "db3")]
        for node in self.nodes:
            node.start()

        self.hosts = {"haproxy": start_haproxy(stack, self.nodes), "hosts": ",".join(it.address for it in self.nodes)}
        self.wait_until_healthy()

    def wait_until_healthy(self):
        """Waits for a leader with two streaming standbys, and sets `leader` and the synchronous `standby`."""

        def find_roles():
            roles = ("primary", "synchronous", "asynchronous")
            found = [next((node for node in self.nodes if node.has_role(role)), None) for role in roles]
            if set(found) != set(self.nodes):
                return None

            # A standby reports the role that it last read, which is outdated just after a freeze. /cluster reads etcd.
            leader, standby, _ = found
            members = json.loads(send_request(leader.api_port, "/cluster")[1])["members"]
            synchronous = [member["name"] for member in members if member["role"] == "sync_standby"]
            return (leader, standby) if synchronous == [standby.name] else None

        self.leader, self.standby = wait_until("the leader has two standbys", find_roles)

    def run_sql(self, statement):
        run_program("psql", "-X", f"postgres://admin@{self.leader.address}/postgres", "-c", statement)

    def url(self, role, route):
        """Each route has a database with its name."""
        target = f"{role}@{self.hosts[route]}/{route}"
        url = replace_once(code_block("text").strip(), "dealer@db1,db2,db3/razz", target)
        return replace_once(url, "/etc/razz-dealer/ca.pem", str(CERTIFICATE))


def start_etcd(stack):
    address, peer_url = f"127.0.0.1:{reserve_port(stack)}", f"http://127.0.0.1:{reserve_port(stack)}"
    options = [
        f"--listen-client-urls=http://{address}",
        f"--advertise-client-urls=http://{address}",
        f"--listen-peer-urls={peer_url}",
        f"--initial-advertise-peer-urls={peer_url}",
        f"--initial-cluster=default={peer_url}",
    ]
    start_program(stack, "etcd", "etcd", *options)
    return address


def start_haproxy(stack, nodes):
    address = f"127.0.0.1:{reserve_port(stack)}"
    text = replace_once(code_block("haproxy"), "bind :5432", f"bind {address}")
    for node in nodes:
        text = replace_once(text, f"{node.name}:5432 check port 8008", f"{node.address} check port {node.api_port}")

    Path("haproxy.cfg").write_text(text)
    start_program(stack, "haproxy", "haproxy", "-db", "-f", "haproxy.cfg")
    return address
