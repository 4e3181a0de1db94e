"""Honest events never hold the chart's dealers. A restore does, and `recover` in a held pod ends the hold."""

import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from node import Node, start_node
from serving import wait_until
from support import BINARY, FREE_PORTS, PATIENCE, Object, attempt, background, pod_templates, render, run

DEPOSIT = '{"call": "Deposit", "playerId": "zoe", "amount": 5, "requestId": "bank-1"}'


@dataclass
class Pod:
    """A dealer's pod. Its volumes last as long as this object, so each start is a restart of the container."""

    node: Node
    name: str
    template: Object

    def __post_init__(self) -> None:
        self.command, env = self.node.prepare(self.template)
        self.env = env | FREE_PORTS

    def log(self) -> str:
        return self.node.read(f"{self.name}.log")

    def execute(self, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        address = re.findall(r"(?:serving|held) address=(\S+)", self.log())[0]
        return attempt(BINARY, *words, stdin=stdin, **self.env | {"RAZZ_LISTEN": address})

    def passes(self, probe: str) -> bool:
        return self.execute(*self.template["spec"]["containers"][0][probe]["exec"]["command"][1:]).returncode == 0

    def play(self) -> None:
        address = re.findall(r"serving address=(\S+)", self.log())[0]
        run(BINARY, "load", "--connect", address, "--tables", "1", "--hands", "1", "--allow-live-room")

    @contextmanager
    def serving(self) -> Iterator[subprocess.Popen[bytes]]:
        with self.node.serve(self.name, self.command, self.env) as dealer:
            yield dealer
            dealer.terminate()
            assert dealer.wait(PATIENCE) == 0

    @contextmanager
    def held(self, cause: str) -> Iterator[subprocess.Popen[bytes]]:
        with background(self.node.folder / f"{self.name}.log", *self.command, **self.env) as dealer:
            wait_until(lambda: re.search("(serving|held) address=.*\n", self.log()), process=dealer, pause=0.2)
            assert f'cause="{cause}"' in self.log()
            assert self.passes("livenessProbe") and not self.passes("readinessProbe")
            yield dealer


def chart_values(node: Node, host: str) -> Object:
    node.secrets["log"] = {"log.key": node.read("log.key")}
    return {"database": {"host": host, "sslmode": "disable"}, "access": {"trustCallers": True}, "logKey": "log"}


def check_honest_events(node: Node) -> None:
    """`Node.serve` fails if its dealer is ever held."""
    standby = node.folder / "standby"
    url = run("tests/postgres", "standby", standby, node.folder)
    try:
        values = chart_values(node, f"{node.address},{url.split('@')[1].split('/')[0]}")
        old, new = (pod_templates(render(values | {"image": {"repository": "razz", "tag": tag}})) for tag in "12")
        node.run_job(old["razz-migrate"])
        first, second, third = Pod(node, "first", old["razz"]), *(Pod(node, name, new["razz"]) for name in "23")
        run(BINARY, "tlog", "start", **first.env)

        with first.serving():
            first.play()
            node.run_job(new["razz-migrate"])
            with second.serving():
                second.play()
        node.run_job(new["razz-finish"])

        with second.serving() as dealer:
            second.play()
            run("tests/postgres", "crash", node.folder)
            run("tests/postgres", "promote", standby)
            wait_until(lambda: second.passes("readinessProbe"), process=dealer, pause=0.2)
            second.play()
            with third.serving():
                third.play()
        with second.serving():
            second.play()
    finally:
        run("tests/postgres", "stop", standby)
    print("ok: an installation, an upgrade, a rollout, restarts and a failover cause no hold")


def check_witness(node: Node) -> None:
    pods = pod_templates(render(chart_values(node, node.address)))
    node.run_job(pods["razz-migrate"])
    pod, administer = Pod(node, "dealer", pods["razz"]), [*node.psql[:-1], f"postgres://admin@{node.address}/postgres"]
    run(BINARY, "tlog", "start", **pod.env)
    with pod.serving():
        pod.play()
    run(*administer, stdin="CREATE DATABASE backup TEMPLATE razz OWNER owner")
    with pod.serving():
        pod.play()

    run(*administer, stdin="DROP DATABASE razz (FORCE); ALTER DATABASE backup RENAME TO razz")

    # A new pod can only suspect the copy, but the restarted container has proof.
    with Pod(node, "new", pods["razz"]).held("copy"):
        pass
    with pod.held("lost") as dealer:
        assert pod.execute("recover", "--resume", "-", stdin="\n").returncode == 0
        wait_until(lambda: pod.passes("readinessProbe"), process=dealer, pause=0.2)
    print("ok: a pod's witness outlives its container")


def check_hold_value(node: Node) -> None:
    """Nothing else gives the pods a reason to hold this database."""
    values = chart_values(node, node.address)
    hooks, pods = (pod_templates(render(values | more)) for more in ({"hold": True, "replicas": 0}, {}))
    for job in (hooks["razz-migrate"], hooks["razz-hold"], hooks["razz-hold"], pods["razz-migrate"]):
        node.run_job(job)
    first, second = (Pod(node, name, pods["razz"]) for name in ("first", "second"))

    with first.held("lost") as dealer, second.held("lost") as other:
        node.run_job(pods["razz-finish"])
        resumed = first.execute("recover", "--resume", "-", stdin=DEPOSIT)

        assert resumed.returncode == 0 and "play is stopped" in resumed.stdout, resumed
        wait_until(lambda: first.passes("readinessProbe"), process=dealer, pause=0.2)
        wait_until(lambda: second.passes("readinessProbe"), process=other, pause=0.2)
    assert node.sql("SELECT balance FROM wallets WHERE player = 'zoe'") == "5"
    node.run_job(pods["razz-migrate"])
    with Pod(node, "later", pods["razz"]).serving():
        pass
    print("ok: `hold` holds new pods, they become ready after `recover --resume`, and a later upgrade holds nothing")


for checks in ([check_honest_events], [check_witness, check_hold_value]):
    with start_node() as started:
        run(BINARY, "tlog", "new-key", started.folder / "log.key", "--name", "poker.example/razz/1")
        for check in checks:
            check(started)
