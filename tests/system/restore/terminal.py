"""An operator's bash session, in which the commands of docs/operate/restore.md run as printed.

Only addresses and the tool's path are replaced. substitutes.py takes the place of systemctl, docker, helm and kubectl,
and `sync` does nothing.
"""

import json
import os
import re
import shlex
import shutil
import signal
import sqlite3
import subprocess
import sys
import tempfile
import textwrap
import time
from collections.abc import Callable
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path
from typing import TypeVar
from uuid import uuid4

from node import Node
from support import BINARY, PATIENCE, Object

T = TypeVar("T")
ROOT = Path(__file__).resolve().parents[3]
PAGE = (ROOT / "docs/operate/restore.md").read_text()
CONTAINER_PAGES = {
    "With Compose": (ROOT / "docs/operate/restore-compose.md").read_text(),
    "On Kubernetes": (ROOT / "docs/operate/restore-kubernetes.md").read_text(),
}
STEPS = range(1, 16)
# For each step of those two pages, the corresponding step of restore.md.
CONTAINER_STEPS = (1, 2, 3, 7, 9, 10, 11, 12, 14, 15)
BLOCK = r"^ *```(?:sh|json)\n(.*?)^ *```"


def block(text: str, page: str = PAGE) -> str:
    """The page's only code block that contains the text."""
    (found,) = (code for code in re.findall(f"(?ms){BLOCK}", page) if text in code)
    return textwrap.dedent(found)


def section(title: str, page: str = PAGE) -> str:
    return page.split(f"\n## {title}\n")[1].split("\n## ")[0]


def numbered_blocks(page: str) -> list[str]:
    """The commands of a page's steps, each of which must have one block."""
    text = section("The steps", page)
    steps = re.findall(rf"(?ms)^(\d+)\. .*?{BLOCK}", text)
    assert [int(number) for number, _ in steps] == list(range(1, text.count("```sh") + 1))
    return [code for _, code in steps]


def read_steps(variant: str) -> dict[int, str]:
    """The commands of each step, numbered as in restore.md. A variant leaves the steps empty that it has merged."""
    if variant in CONTAINER_PAGES:
        blocks = numbered_blocks(CONTAINER_PAGES[variant])
        steps = dict.fromkeys(STEPS, "") | dict(zip(CONTAINER_STEPS, blocks, strict=True))
    else:
        steps = dict(zip(STEPS, numbered_blocks(PAGE), strict=True))
        replacement = rf"(?ms)Replace \*\*steps (\d+) to (\d+)\*\*.*?{BLOCK}"
        for first, last, code in re.findall(replacement, section(variant) if variant else ""):
            steps |= dict.fromkeys(range(int(first), int(last) + 1), "") | {int(first): code}

    assert [number for number, code in steps.items() if "resume-play" in code] == [len(steps)]
    return {number: textwrap.dedent(code) for number, code in steps.items()}


def wait_for(condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.02)
    return result


def address_in(log: Path) -> str:
    """Waits until the dealer that writes this log serves."""
    wait_for(log.exists)
    found = wait_for(lambda: re.search(r"(?m)serving address=(\S+)\s|^(razz-dealer|error): ", log.read_text()))
    assert found[1], log.read_text()
    return found[1]


class Client:
    def __init__(self, address: str, token: str) -> None:
        self.address, self.token = address, token

    def attempt(self, method: str, **request: object) -> tuple[str | None, Object]:
        """Returns the error reason, if any, and the response."""
        if not re.search("/(Get|List)", method):
            request.setdefault("requestId", str(uuid4()))
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"}
        with closing(HTTPConnection(self.address, timeout=PATIENCE)) as connection:
            connection.request("POST", f"/razz.dealer.v1.{method}", json.dumps(request), headers)
            response = connection.getresponse()
            reason = None if response.status == 200 else response.getheader("razz-reason", "unknown")
            return reason, json.load(response)

    def call(self, method: str, **request: object) -> Object:
        reason, response = self.attempt(method, **request)
        assert reason is None, (method, request, response)
        return response

    def rejection(self, method: str, **request: object) -> str | None:
        return self.attempt(method, **request)[0]

    def is_stopped(self) -> bool:
        return bool(self.call("ServerService/GetServerInfo").get("playStopped"))


class Terminal(ExitStack):
    """Works in an empty folder. Without a Postgres server, the database is razz.db there."""

    def __init__(self, server: Node | None, variant: str = "") -> None:
        super().__init__()
        self.server, self.steps = server, read_steps(variant)
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        (self.folder / "bin").mkdir()
        (self.folder / "bin/razz-dealer").symlink_to(BINARY)
        # The real one would wait for all files of this machine. tests/system/server cuts the power.
        (self.folder / "bin/sync").symlink_to(shutil.which("true") or "/bin/true")
        programs = f"{Path(server.psql[0]).parent}:" if server else ""
        env = {name: os.environ[name] for name in ("PYTHONPATH", "PYTHONDONTWRITEBYTECODE")}
        env |= {"PATH": f"{self.folder}/bin:{programs}{os.environ['PATH']}", "SERVER": server.address if server else ""}
        bash = subprocess.Popen(
            ["bash", "-u"], cwd=self.folder, env=env, stdin=subprocess.PIPE, bufsize=0, start_new_session=True
        )
        self.bash = self.enter_context(bash)
        self.callback(os.killpg, bash.pid, signal.SIGKILL)
        variables = [f"RAZZ_DEALER={BINARY}", f"PATH={programs}{os.environ['PATH']}"]
        command = shlex.join(["env", *variables, sys.executable, str(Path(__file__).with_name("substitutes.py"))])
        for program in ("systemctl", "docker", "helm", "kubectl"):
            (self.folder / "bin" / program).write_text(f'#!/bin/sh\nexec {command} {program} "$@"\n')
            (self.folder / "bin" / program).chmod(0o755)

    def adapt(self, commands: str) -> str:
        if self.server:
            commands = re.sub(r"@db1/(\w+)[^']*", rf"@{self.server.address}/\1", commands)
        if "dealer.example.com" in commands:
            commands = commands.replace("https://dealer.example.com:50051", address_in(self.folder / "usual.log"))
        commands = re.sub(r"TOOL=\S*after-restore", f"TOOL={ROOT}/deploy/after-restore", commands)
        return commands.replace(":50059", ":0")

    def run(self, commands: str, exit_code: int = 0) -> str:
        """Returns standard output. Each line, or chain of lines, counts towards the exit code."""
        status = self.folder / "status"
        status.write_text("")
        chains = re.sub(r"(?m)(?<![&\\])$(?=\n\S|\Z)", " || failure=$?", self.adapt(commands).strip() or ":")
        (self.folder / "commands").write_text(chains)
        assert self.bash.stdin
        self.bash.stdin.write(b"failure=0; . ./commands </dev/null >out 2>err || failure=$?; echo $failure >status\n")
        wait_for(lambda: status.read_text() or self.bash.poll() is not None)
        assert self.read("status") == str(exit_code), "\n".join([commands, self.read("out"), self.read("err")])
        return self.read("out")

    def follow(self, first: int, last: int = 0) -> str:
        return "\n".join(self.run(self.steps[number]) for number in range(first, (last or first) + 1))

    def read(self, name: str) -> str:
        return (self.folder / name).read_text().strip()

    def restore_file(self, name: str) -> Path:
        return self.folder / self.run('echo "$NAME"') / name

    def first_dealer(self, log: Path) -> Client:
        """Puts the port that the operator's dealer has chosen into FIRST."""
        self.run(f"FIRST={address_in(log)}")
        return Client(address_in(log), self.run('cat "$NAME/token"'))

    def usual_dealer(self, token: str) -> Client:
        return Client(address_in(self.folder / "usual.log"), token)

    def issue(self, name: str, *roles: str, key: str = "token-key.pem") -> str:
        return self.run(f"razz-dealer tokens issue --key {key} --name {name} --role {' --role '.join(roles)}")

    def count(self, source: str) -> int:
        if self.server:
            return int(self.server.sql(f"SELECT count(*) FROM {source}"))
        with closing(sqlite3.connect(f"file:{self.folder}/razz.db?mode=ro", uri=True)) as connection:
            return int(connection.execute(f"SELECT count(*) FROM {source}").fetchone()[0])
