"""Takes the place of systemctl, docker, helm and kubectl, for the commands of the restore page.

The services of compose.yaml and the pods of the chart run as processes, with their files in the current folder. The
Postgres server is at the address in SERVER. One process stands for all dealers, and logs to usual.log.
"""

import fcntl
import json
import os
import re
import signal
import subprocess
import sys
from contextlib import suppress
from pathlib import Path

import yaml
from node import Node
from serving import wait_until
from support import BINARY, FREE_PORTS, Object, parse, pod_templates, run
from terminal import ROOT, address_in

HERE = Path.cwd()
SERVER = os.environ["SERVER"]
LOG, PROCESS = HERE / "usual.log", HERE / "usual.pid"


def execute(command: list[str], env: dict[str, str]) -> None:
    if code := subprocess.call(command, env=env):
        sys.exit(code)


def start(command: list[str], env: dict[str, str]) -> None:
    """Waits until the dealer serves, is held or fails. It inherits the lock on its log, and keeps it until it exits."""
    with LOG.open("w") as log:
        fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
        dealer = subprocess.Popen(command, env=env | FREE_PORTS, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    wait_until(lambda: dealer.poll() is not None or re.search("(serving|held) address=", LOG.read_text()))
    if dealer.returncode is None:
        PROCESS.write_text(str(dealer.pid))


def stop(how: signal.Signals = signal.SIGTERM) -> None:
    if PROCESS.exists():
        with suppress(ProcessLookupError):
            os.kill(int(PROCESS.read_text()), how)
        PROCESS.unlink()
        with LOG.open() as log:
            fcntl.flock(log, fcntl.LOCK_EX)


def execute_in_postgres(command: list[str]) -> None:
    host, port = SERVER.split(":")
    execute(command, {"PATH": os.environ["PATH"], "PGHOST": host, "PGPORT": port, "PGUSER": "postgres"})


def compose_service(name: str, arguments: list[str], has_dependencies: bool = True) -> tuple[list[str], dict[str, str]]:
    """Runs the jobs that a service depends on, and returns its command and its environment."""
    service = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text())["services"][name]
    for other, dependency in service.get("depends_on", {}).items():
        if has_dependencies and dependency["condition"] == "service_completed_successfully":
            execute(*compose_service(other, []))

    def outside_container(text: str) -> str:
        for volume in service.get("volumes", []):
            folder, target = volume.split(":")[:2]
            (HERE / folder).mkdir(exist_ok=True)
            text = text.replace(f"{target}/", f"{HERE / folder}/")
        return text.replace("@postgres/", f"@{SERVER}/")

    values = dict(line.split("=", 1) for line in Path(".env").read_text().splitlines())
    # The image has no other programs.
    env = {"PATH": f"{HERE}/bin"}
    for variable, value in service.get("environment", {}).items():
        if not variable.startswith("OTEL_"):
            filled = re.sub(r"\$\{(\w+).*?\}", lambda found: values[found[1]], str(value or values[variable]))
            env[variable] = outside_container(filled)
    entrypoint = ["/bin/sh", "-c"] if service["build"]["target"] == "setup" else [BINARY]
    words = arguments or [word.replace("$$", "$") for word in service.get("command", ["serve"])]
    return [*entrypoint, *map(outside_container, words)], env


def compose(arguments: list[str]) -> None:
    match [word for word in arguments if word != "-T"]:
        case ["up", "--detach", "--wait", "postgres"]:
            pass
        case ["run", "--rm", "--no-deps", service, *words]:
            execute(*compose_service(service, words, has_dependencies=False))
        case ["run", "--rm", service, *words]:
            execute(*compose_service(service, words))
        case ["up", "--detach"]:
            start(*compose_service("dealer-1", ["serve", "--http-json"]))
        case ["stop", "dealer-1", "dealer-2"]:
            stop()
        case ["exec", "postgres", *words]:
            execute_in_postgres(words)
        case ["exec", "dealer-1", "razz-dealer", *words]:
            execute(*compose_service("dealer-1", [*words, "--connect", address_in(LOG)], has_dependencies=False))
        case _:
            sys.exit(f"no substitute for docker compose {arguments}")


class Cluster(Node):
    """A node whose secrets and services are in cluster.json. It keeps the dealer's pod in pod.json between commands."""

    def __init__(self) -> None:
        self.folder = HERE
        cluster = json.loads(self.read("cluster.json"))
        self.secrets, self.hosts = cluster["secrets"], cluster["hosts"]

    def resolve(self, container: Object, volumes: dict[str, Path]) -> tuple[list[str], dict[str, str]]:
        text = json.dumps(container)
        for name, address in self.hosts.items():
            text = text.replace(f"//{name}/", f"//{address}/")
        return super().resolve(json.loads(text), volumes)

    def run_hooks(self, objects: list[Object], phase: str) -> None:
        jobs = {item["metadata"]["name"]: item["metadata"]["annotations"] for item in objects if item["kind"] == "Job"}
        for name in sorted(jobs, key=lambda name: int(jobs[name].get("helm.sh/hook-weight", 0))):
            if phase in jobs[name]["helm.sh/hook"]:
                self.run_job(pod_templates(objects)[name])

    def upgrade(self, chart: str, options: list[str]) -> None:
        objects = parse(run("helm", "template", "razz-dealer", ROOT / chart, *options))
        self.run_hooks(objects, "pre-upgrade")

        stop()
        (deployment,) = (item["spec"] for item in objects if item["kind"] == "Deployment")
        if deployment["replicas"]:
            pod = deployment["template"]
            container, volumes = pod["spec"]["containers"][0], self.initialize(pod)
            Path("pod.json").write_text(json.dumps([container, volumes], default=str))
            start(*self.resolve(container, volumes))
        self.run_hooks(objects, "post-upgrade")

    def execute_in_pod(self, arguments: list[str]) -> None:
        assert PROCESS.exists(), "no pod is running"
        container, volumes = json.loads(self.read("pod.json"))
        execute(*self.resolve(container | {"args": arguments}, {name: Path(path) for name, path in volumes.items()}))


match sys.argv[1:]:
    case ["systemctl", "start", "razz-dealer"] | ["systemctl", "enable", "--now", "razz-dealer"]:
        start([BINARY, "serve", "--config", "razz.toml"], {})
    case ["systemctl", "stop", "razz-dealer"] | ["systemctl", "disable", "--now", "razz-dealer"]:
        stop()
    case ["systemctl", "kill", "--signal=KILL", "razz-dealer"]:
        stop(signal.SIGKILL)
    case ["docker", "compose", *words]:
        compose(words)
    case ["helm", "upgrade", "razz-dealer", chart, *words]:
        Cluster().upgrade(chart, [word for word in words if word != "--wait"])
    case ["helm", "install", "razz-restored", chart, *words]:
        assert "recoveryTarget" in run("helm", "template", "razz-restored", ROOT / chart, *words)
    case ["kubectl", "wait", "cluster/razz-restored", *_]:
        pass
    case ["kubectl", "wait", "pod", *_]:
        assert PROCESS.exists(), LOG.read_text()
    case ["kubectl", "exec", "--stdin", "deployment/razz-dealer", "--", "/usr/local/bin/razz-dealer", *words]:
        Cluster().execute_in_pod(words)
    case unknown:
        sys.exit(f"no substitute for {unknown}")
