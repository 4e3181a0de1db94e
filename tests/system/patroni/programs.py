"""Runs programs in the working directory, calls them over HTTP, and waits for them."""

import json
import subprocess
from collections.abc import Callable, Iterable
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, TypeVar

import psutil
import serving

PATIENCE = 240
Json = dict[str, Any]
T = TypeVar("T")


def wait_until(what: str, condition: Callable[[], T | None], seconds: float = PATIENCE) -> T:
    return serving.wait_until(condition, what, seconds=seconds, pause=0.5)


def run_program(*command: str) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    assert result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
    return result.stdout.strip()


def start_program(stack: ExitStack, name: str, *command: str, **options: Any) -> subprocess.Popen[bytes]:
    """Runs a program until the stack closes."""
    with Path(f"logs/{name}.log").open("a") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log, **options)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def send_signal(processes: Iterable[psutil.Process], number: int) -> None:
    for process in processes:
        with suppress(psutil.NoSuchProcess):
            process.send_signal(number)


def start_request(address: str, path: str, body: Json | None, token: str | None) -> HTTPConnection:
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    connection = HTTPConnection(address, timeout=PATIENCE)
    connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
    return connection


def send_request(address: str, path: str, body: Json | None = None, token: str | None = None) -> tuple[int, str]:
    """Returns the status and the text of the response."""
    with closing(start_request(address, path, body, token)) as connection:
        response = connection.getresponse()
        return response.status, response.read().decode()
