"""Takes the place of systemctl, docker, helm and kubectl, for the commands of the restore page.

The services of compose.yaml and the pods of the chart run as processes, with their files in the current folder. The
Postgres server is at the address in SERVER. The operator's dealer is called `first`, and the others are one, `usual`.
"""

import fcntl
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import yaml
from node import Node
from support import BINARY, Object, parse, pod_templates, run
from terminal import ROOT, address_in

HERE = Path.cwd()
SERVER = os.environ["SERVER"]


def execute(command: list[str], env: dict[str, str]) -> None:
    if code := subprocess.call(command, env=env):
        sys.exit(code)


def start(name: str, command: list[str], env: dict[str, str]) -> None:
    """The dealer inherits the lock on its log, and holds it until it exits."""
    env = env | {"RAZZ_LISTEN": "127.0.0.1:0", "RAZZ_METRICS_LISTEN": "127.0.0.1:0"}
    with Path(f"{name}.log").open("w") as log:
        fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
        dealer = subprocess.Popen(command, env=env, stdout=log, stderr=log)
    Path(f"{name}.json").write_text(json.dumps({"pid": dealer.pid, "env": env}))
    address_in(Path(f"{name}.log"))


def stop(name: str, how: signal.Signals = signal.SIGTERM) -> None:
    if (state := Path(f"{name}.json")).exists():
        os.kill(json.loads(state.read_text())["pid"], how)
        state.unlink()
        with Path(f"{name}.log").open() as log:
            fcntl.flock(log, fcntl.LOCK_EX)


def execute_in_dealer(name: str, arguments: list[str]) -> None:
    if arguments[0] == "resume-play":
        arguments = [*arguments, "--connect", address_in(Path(f"{name}.log"))]
    execute([BINARY, *arguments], json.loads(Path(f"{name}.json").read_text())["env"])


def execute_in_postgres(command: list[str]) -> None:
    host, port = SERVER.split(":")
    execute(command, {"PATH": os.environ["PATH"], "PGHOST": host, "PGPORT": port, "PGUSER": "postgres"})


def outside_container(text: str) -> str:
    return re.sub(r"/(keys|tokens)/", rf"{HERE}/\1/", text).replace("@postgres/", f"@{SERVER}/")


def compose_service(name: str, arguments: list[str]) -> tuple[list[str], dict[str, str]]:
    """Runs the jobs that a service depends on, and returns its command and its environment."""
    service = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text())["services"][name]
    for other, dependency in service.get("depends_on", {}).items():
        if dependency["condition"] == "service_completed_successfully":
            execute(*compose_service(other, []))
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
        case ["build", "restore"] | ["up", "--detach", "--wait", "postgres"]:
            pass
        case ["run", "--rm", service, *words]:
            execute(*compose_service(service, words))
        case ["up", "--detach", "--wait", "restore"]:
            start("first", *compose_service("restore", []))
        case ["rm", "--stop", "--force", "restore"]:
            stop("first")
        case ["up", "--detach"]:
            command, env = compose_service("dealer-1", [])
            start("usual", [*command, "--http-json"], env)
        case ["stop", "dealer-1", "dealer-2"]:
            stop("usual")
        case ["exec", "postgres", *words]:
            execute_in_postgres(words)
        case ["exec", "dealer-1", "razz-dealer", *words]:
            execute_in_dealer("usual", [*map(outside_container, words)])
        case _:
            sys.exit(f"no substitute for docker compose {arguments}")


class Cluster(Node):
    """A node that keeps its secrets in a file between commands."""

    def __init__(self) -> None:
        self.folder = HERE
        self.secrets = json.loads(self.read("secrets.json"))

    def create_secret(self, name: str, key: str, file: str) -> None:
        assert name not in self.secrets
        Path("secrets.json").write_text(json.dumps(self.secrets | {name: {key: self.read(file)}}))

    def run_hooks(self, objects: list[Object], phase: str) -> None:
        jobs = {item["metadata"]["name"]: item["metadata"]["annotations"] for item in objects if item["kind"] == "Job"}
        for name in sorted(jobs, key=lambda name: int(jobs[name].get("helm.sh/hook-weight", 0))):
            if phase in jobs[name]["helm.sh/hook"]:
                Path(f"{name}.log").write_text(self.run_job(pod_templates(objects)[name]))

    def upgrade(self, chart: str, options: list[str]) -> None:
        objects = parse(run("helm", "template", "razz-dealer", ROOT / chart, *options))
        self.run_hooks(objects, "pre-upgrade")
        stop("first")
        stop("usual")
        for item in objects:
            if item["kind"] == "Deployment" and item["spec"]["replicas"]:
                start(dealer_name(item["metadata"]["name"]), *self.prepare(item["spec"]["template"]))
        self.run_hooks(objects, "post-upgrade")


def dealer_name(deployment: str) -> str:
    return {"razz-dealer": "usual", "razz-dealer-restore": "first"}[deployment.removeprefix("deployment/")]


match sys.argv[1:]:
    case ["systemctl", "start", "razz-dealer"] | ["systemctl", "enable", "--now", "razz-dealer"]:
        start("usual", [BINARY, "serve", "--config", "razz.toml"], {})
    case ["systemctl", "stop", "razz-dealer"] | ["systemctl", "disable", "--now", "razz-dealer"]:
        stop("usual")
    case ["systemctl", "kill", "--signal=KILL", "razz-dealer"]:
        stop("usual", signal.SIGKILL)
    case ["docker", "compose", *words]:
        compose(words)
    case ["helm", "upgrade", "razz-dealer", chart, *words]:
        Cluster().upgrade(chart, [word for word in words if word != "--wait"])
    case ["helm", "install", "razz-restored", chart, *words]:
        assert "recoveryTarget" in run("helm", "template", "razz-restored", ROOT / chart, *words)
    case ["kubectl", "wait", "cluster/razz-restored", *_]:
        pass
    case ["kubectl", "create", "secret", "generic", name, "--from-file", source]:
        Cluster().create_secret(name, *source.split("="))
    case ["kubectl", "logs", job]:
        print(Path(f"{job.removeprefix('job/')}.log").read_text())
    case ["kubectl", "exec", deployment, "--", "/usr/local/bin/razz-dealer", *words]:
        execute_in_dealer(dealer_name(deployment), words)
    case ["kubectl", "exec", pod, "--container", "postgres", "--", *words]:
        database = {"razz-database-1": "razz_old", "service/razz-restored-rw": "razz"}[pod]
        execute_in_postgres([database if word == "razz" else word for word in words])
    case ["kubectl", "port-forward", "deployment/razz-dealer-restore", _]:
        signal.pause()
    case unknown:
        sys.exit(f"no substitute for {unknown}")
