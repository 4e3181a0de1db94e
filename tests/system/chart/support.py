"""Renders the chart, and runs programs."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

Object = dict[str, Any]
BINARY = os.environ["RAZZ_DEALER"]
CHART = Path(os.environ.get("RAZZ_CHART", "deploy/helm/razz-dealer"))
MINIMAL: Object = {
    "image": {"repository": "registry.example/razz-dealer"},
    "access": {"tokenKeys": "tokens"},
    "plainHttp": True,
}
# Nothing of the caller's cluster, database or proxy may reach the programs.
ENV = {"PATH": os.environ["PATH"], "KUBECONFIG": os.devnull}
FREE_PORTS = {"RAZZ_LISTEN": "127.0.0.1:0", "RAZZ_METRICS_LISTEN": "127.0.0.1:0"}
PATIENCE = 300


def attempt(*command: str | Path, stdin: str = "", **env: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, input=stdin, env=ENV | env, text=True, capture_output=True, timeout=PATIENCE)


def run(*command: str | Path, stdin: str = "", **env: str) -> str:
    done = attempt(*command, stdin=stdin, **env)
    assert done.returncode == 0, done
    return done.stdout.strip()


@contextmanager
def background(log: Path, *command: str | Path, **env: str) -> Iterator[subprocess.Popen[bytes]]:
    with log.open("w") as output, subprocess.Popen(command, env=ENV | env, stdout=output, stderr=output) as process:
        try:
            yield process
        except Exception:
            print(f"The end of {log.name}:\n{log.read_text()[-2000:]}")
            raise
        finally:
            process.kill()


def start_loopback() -> None:
    assert not run("ip", "link", "show", "up"), "this test needs a new network namespace: use tests/system/chart/run"
    run("ip", "link", "set", "lo", "up")


def all_values(chart: Path = CHART) -> Object:
    return yaml.safe_load((chart / "ci/all-values.yaml").read_text())


def parse(manifests: str) -> list[Object]:
    return [item for item in yaml.safe_load_all(manifests) if item]


def render(values: Object, chart: Path = CHART) -> list[Object]:
    return parse(run("helm", "template", "razz", chart, "--values", "-", stdin=json.dumps(MINIMAL | values)))


def pod_templates(objects: list[Object]) -> dict[str, Object]:
    specs = {
        item["metadata"]["name"]: item["spec"].get("jobTemplate", item)["spec"]
        for item in objects
        if item["kind"] in ("Deployment", "Job", "CronJob")
    }
    return {name: spec["template"] for name, spec in specs.items()}
