"""Runs etcd, three Patroni nodes and HAProxy on loopback, in the working directory, with the manual's settings."""

import json
import re
import shutil
import signal
from contextlib import ExitStack, suppress
from pathlib import Path

import psutil
import yaml
from network import HOSTS, NODES
from programs import run_program, send_request, send_signal, start_program, wait_until

PAGE = (Path(__file__).resolve().parents[3] / "docs/operate/patroni.md").read_text()
CERTIFICATE, KEY = Path("tls.pem").absolute(), Path("tls.key").absolute()
ETCD, HAPROXY = f"{HOSTS['etcd'].ip}:2379", f"{HOSTS['haproxy'].ip}:5432"
# Postgres refuses to run as root.
OWNER = "postgres"


def code_block(language: str) -> str:
    (code,) = re.findall(rf"(?ms)^```{language}\n(.*?)^```", PAGE)
    return str(code)


def replace_once(text: str, old: str, new: str) -> str:
    assert text.count(old) == 1, f"expected {old!r} once in the manual's {text!r}"
    return text.replace(old, new)


class Node:
    def __init__(self, stack: ExitStack, name: str) -> None:
        self.stack, self.name, self.folder = stack, name, Path(name).absolute()
        self.address, self.api = f"{HOSTS[name].ip}:5432", f"{HOSTS[name].ip}:8008"
        self.folder.mkdir()
        shutil.chown(self.folder, OWNER)

        tls = {"ssl": "on", "ssl_cert_file": str(CERTIFICATE), "ssl_key_file": str(KEY)}
        local_settings = {
            "scope": "razz",
            "name": name,
            "etcd3": {"host": ETCD},
            "restapi": {"listen": self.api, "connect_address": self.api},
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

    def start(self) -> None:
        options = {"cwd": self.folder, "user": OWNER, "group": HOSTS[self.name].group}
        self.patroni = start_program(self.stack, self.name, "patroni", "patroni.yml", **options)
        self.stack.callback(self.stop)

    def find_postmasters(self) -> list[psutil.Process]:
        """Returns at most one process. Patroni detaches it, so it is not among Patroni's children."""
        with suppress(FileNotFoundError, ValueError, psutil.NoSuchProcess):
            process = psutil.Process(int((self.folder / "data/postmaster.pid").read_text().split("\n")[0]))
            if f"{self.folder}/data" in process.cmdline():
                return [process]
        return []

    def freeze(self) -> list[psutil.Process]:
        """Suspends all of the node's processes, and returns them. Parents come first, so that they start no more."""
        parents = self.find_postmasters()
        if self.patroni.poll() is None:
            parents.append(psutil.Process(self.patroni.pid))
        send_signal(parents, signal.SIGSTOP)

        children = [child for parent in parents for child in parent.children(recursive=True)]
        send_signal(children, signal.SIGSTOP)
        return parents + children

    def stop(self) -> None:
        postmasters = self.find_postmasters()
        send_signal(set(self.freeze()) - set(postmasters), signal.SIGKILL)

        # Unlike SIGKILL, this lets Postgres free its shared memory.
        send_signal(postmasters, signal.SIGQUIT)
        send_signal(postmasters, signal.SIGCONT)
        wait_until(f"{self.name} has stopped", lambda: not self.find_postmasters())

    def has_role(self, role: str) -> bool:
        assert self.patroni.poll() is None, f"Patroni has exited on {self.name}"
        with suppress(ConnectionError):
            status, text = send_request(self.api, f"/{role}")
            return status == 200 and (role == "primary" or json.loads(text).get("replication_state") == "streaming")
        return False

    def run_sql(self, statement: str, database: str = "postgres") -> str:
        return run_program("psql", "-XAt", f"postgres://admin@{self.address}/{database}", "-c", statement)

    def list_confirming_standbys(self) -> set[str]:
        query = "SELECT application_name FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')"
        return set(self.run_sql(query).split())


class Cluster:
    def __init__(self, stack: ExitStack) -> None:
        create_certificate()
        start_etcd(stack)
        self.nodes = [Node(stack, name) for name in NODES]
        for node in self.nodes:
            node.start()
        start_haproxy(stack, self.nodes)

        self.hosts = {"haproxy": HAPROXY, "hosts": ",".join(node.address for node in self.nodes)}
        self.wait_until_healthy()

    def wait_until_healthy(self) -> None:
        """Sets `leader` and its two streaming `standbys`. The first is synchronous, and in quorum mode both are."""
        self.leader, self.standbys = wait_until("the leader has two standbys", self.find_roles)

    def find_roles(self) -> tuple[Node, list[Node]] | None:
        leaders = [node for node in self.nodes if node.has_role("primary")]
        standbys = [node for node in self.nodes if node.has_role("replica")]
        if (len(leaders), len(standbys)) != (1, 2):
            return None

        # A standby reports the role that it last read, which is outdated just after a freeze. /cluster reads etcd.
        (leader,) = leaders
        members = json.loads(send_request(leader.api, "/cluster")[1])["members"]
        synchronous = {it["name"] for it in members if it["role"] in ("sync_standby", "quorum_standby")}
        mode = yaml.safe_load(code_block("yaml"))["bootstrap"]["dcs"]["synchronous_mode"]
        if len(synchronous) != (2 if mode == "quorum" else 1) or synchronous != leader.list_confirming_standbys():
            return None
        return leader, sorted(standbys, key=lambda node: node.name not in synchronous)

    def has_failed_over(self) -> bool:
        return any(node.has_role("primary") for node in self.standbys)

    def create_database(self, name: str) -> None:
        self.leader.run_sql(f"CREATE DATABASE {name} OWNER owner")

        # `init` can fail if a standby in its URL lacks the database.
        query = f"SELECT 1 FROM pg_database WHERE datname = '{name}'"
        wait_until("the standbys have the database", lambda: all(node.run_sql(query) for node in self.standbys))

    def url(self, role: str, route: str) -> str:
        """Each route has a database with its name."""
        target = f"{role}@{self.hosts[route]}/{route}"
        url = replace_once(code_block("text").strip(), "dealer@db1,db2,db3/razz", target)
        return replace_once(url, "/etc/razz-dealer/ca.pem", str(CERTIFICATE))


def create_certificate() -> None:
    names = ",".join(f"IP:{HOSTS[name].ip}" for name in (*NODES, "haproxy"))
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", str(KEY)]
    subject = ["-subj", "/CN=db", "-addext", f"subjectAltName={names}"]
    run_program("openssl", "req", "-x509", "-days", "2", "-out", str(CERTIFICATE), *key, *subject)
    shutil.chown(KEY, OWNER)


def start_etcd(stack: ExitStack) -> None:
    options = [f"--listen-client-urls=http://{ETCD}", f"--advertise-client-urls=http://{ETCD}"]
    start_program(stack, "etcd", "etcd", *options, group=HOSTS["etcd"].group)


def start_haproxy(stack: ExitStack, nodes: list[Node]) -> None:
    text = replace_once(code_block("haproxy"), "bind :5432", f"bind {HAPROXY}")
    for node in nodes:
        text = replace_once(text, f"{node.name}:5432", node.address)

    Path("haproxy.cfg").write_text(text)
    start_program(stack, "haproxy", "haproxy", "-db", "-f", "haproxy.cfg", group=HOSTS["haproxy"].group)
