"""An operator's bash session, in which the commands of docs/operate/restore.md run as printed.

Only addresses are replaced. substitutes.py takes the place of systemctl, docker, helm and kubectl, and `sync` does
nothing.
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
from contextlib import ExitStack, closing
from http.client import HTTPConnection
from pathlib import Path
from typing import TypeVar
from uuid import uuid4

from node import Node
from serving import wait_until
from support import BINARY, PATIENCE, Object

T = TypeVar("T")
ROOT = Path(__file__).resolve().parents[3]
PAGE = (ROOT / "docs/operate/restore.md").read_text()
BLOCK = r"^ *```(?:sh|json)\n(.*?)^ *```"


def block(text: str, page: str = PAGE) -> str:
    """The page's only code block that contains the text."""
    (found,) = (code for code in re.findall(f"(?ms){BLOCK}", page) if text in code)
    return textwrap.dedent(found)


def section(title: str, page: str = PAGE) -> str:
    return page.split(f"\n## {title}\n")[1].split("\n## ")[0]


def blocks(title: str, page: str = PAGE) -> list[str]:
    """The shell blocks of a section."""
    return [textwrap.dedent(code) for code in re.findall(r"(?ms)^ *```sh\n(.*?)^ *```", section(title, page))]


STOP, NAME_DATABASES, LOAD, HOLD, LIST, REPEAT, START, RESUME_PLAY = blocks("The steps")


def address_in(log: Path) -> str:
    """Waits until the dealer that writes this log serves."""
    wait_until(log.exists)
    found = wait_until(lambda: re.search(r"(?m)serving address=(\S+)\s|^(razz-dealer|error): ", log.read_text()))
    assert found[1], log.read_text()
    return found[1]


def held_address_in(log: Path) -> str:
    """Waits until the dealer that writes this log says that the room is held."""
    return wait_until(lambda: re.search(r"held address=(\S+)\s", log.read_text()))[1]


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

    def __init__(self, server: Node | None) -> None:
        super().__init__()
        self.server = server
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
            commands = re.sub(r"@db\.example\.com/(\w+)[^']*", rf"@{self.server.address}/\1", commands)
        if "dealer.example.com" in commands:
            commands = commands.replace("https://dealer.example.com:50051", address_in(self.folder / "usual.log"))
        return commands

    def run(self, commands: str, exit_code: int = 0) -> str:
        """Returns standard output. Each line, or chain of lines, counts towards the exit code."""
        status = self.folder / "status"
        status.write_text("")
        chains = re.sub(r"(?m)(?<![&\\])$(?=\n\S|\Z)", " || failure=$?", self.adapt(commands).strip() or ":")
        (self.folder / "commands").write_text(chains)
        assert self.bash.stdin
        self.bash.stdin.write(b"failure=0; . ./commands </dev/null >out 2>err || failure=$?; echo $failure >status\n")
        wait_until(lambda: status.read_text() or self.bash.poll() is not None)
        assert self.read("status") == str(exit_code), "\n".join([commands, self.read("out"), self.read("err")])
        return self.read("out")

    def read(self, name: str) -> str:
        return (self.folder / name).read_text().strip()

    def load_and_hold(self, instead_of_hold: str = "--hold") -> None:
        """Follows steps 1 and 2."""
        for commands in [STOP, NAME_DATABASES, LOAD, HOLD] if self.server else [STOP, *blocks("With SQLite")]:
            self.run(commands.replace("--hold", instead_of_hold))

    def list_lost(self, departures: str = "--departures ''") -> list[Object]:
        """Follows step 3, and returns the requests."""
        self.run(LIST.replace("--departures ''", departures))
        first, *requests, last = map(json.loads, self.read("lost.jsonl").splitlines())
        assert (first["list"], last["list"]) == ("begin", "end")
        return requests

    def repeat(self, lines: list[Object], exit_code: int = 0) -> str:
        """Follows step 4 with these lines, and returns both outputs."""
        (self.folder / "lost.jsonl").write_text("\n".join(map(json.dumps, lines)) + "\n")
        return f"{self.run(REPEAT, exit_code)}\n{self.read('err')}"

    def start_dealer(self, token: str) -> Client:
        self.run(START)
        return self.usual_dealer(token)

    def usual_dealer(self, token: str) -> Client:
        return Client(address_in(self.folder / "usual.log"), token)

    def issue(self, name: str, *roles: str, key: str = "token-key.pem") -> str:
        return self.run(f"razz-dealer tokens issue --key {key} --name {name} --role {' --role '.join(roles)}")

    def number(self, query: str) -> int:
        if self.server:
            return int(self.server.sql(query))
        with closing(sqlite3.connect(f"file:{self.folder}/razz.db?mode=ro", uri=True)) as connection:
            return int(connection.execute(query).fetchone()[0])

    def count(self, source: str) -> int:
        return self.number(f"SELECT count(*) FROM {source}")

    def balance(self, wallet: str) -> int:
        """Works while the room is held. A wallet in another currency is named like "ann play"."""
        return self.number(f"SELECT coalesce(sum(balance), 0) FROM wallets WHERE player = '{wallet}'")
