"""Makes calls and follows streams, and records every answer. After a failure, both move on to the next dealer."""

import json
import socket
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from datetime import UTC, datetime
from http.client import HTTPResponse
from itertools import cycle
from typing import NamedTuple

from dealer import Dealer
from programs import PATIENCE, Json, send_request, start_request

SECONDS_BETWEEN_ATTEMPTS = 0.1
SECONDS_BEFORE_RECONNECTING = 0.5
RETRIED_CODES = ("resource_exhausted", "unavailable", "deadline_exceeded")


class Rejected(Exception):
    pass


class Answer(NamedTuple):
    """A response, an error or a stream's message."""

    time: datetime
    dealer: str
    method: str
    request: Json
    body: Json

    def find_detail(self, message_type: str) -> Json:
        return next((it["debug"] for it in self.body.get("details", []) if it["type"] == message_type), {})

    @property
    def reason(self) -> str | None:
        return self.find_detail("google.rpc.ErrorInfo").get("reason")

    @property
    def metadata(self) -> Json:
        return dict(self.find_detail("google.rpc.ErrorInfo")["metadata"])


class Client:
    def __init__(self, journal: list[Answer], *dealers: Dealer, token: str | None = None) -> None:
        self.journal, self.dealers = journal, cycle(dealers)
        self.dealer = next(self.dealers)
        self.token = token or self.dealer.platform_token

    def record(self, method: str, request: Json, text: str | bytes) -> Answer:
        answer = Answer(datetime.now(UTC), self.dealer.name, method, request, json.loads(text))
        self.journal.append(answer)
        return answer

    def call_once(self, method: str, request: Json) -> Answer:
        _, text = send_request(self.dealer.address, f"/razz.dealer.v1.{method}", request, self.token)
        return self.record(method, request, text)

    def call(self, method: str, **request: object) -> Json:
        deadline = time.monotonic() + PATIENCE
        while "code" in (body := self.call_once(method, request).body):
            if body["code"] not in RETRIED_CODES or time.monotonic() > deadline:
                raise Rejected(f"{method} failed: {body['message']}")
            self.dealer = next(self.dealers)
            time.sleep(SECONDS_BETWEEN_ATTEMPTS)
        return body

    def list_all(self, method: str, field: str, **request: object) -> Iterator[Json]:
        token = None
        while token != "":
            page = self.call(method, pageToken=token, **request)
            yield from page[field]
            token = page["nextPageToken"]


class Stream:
    def __init__(self, client: Client, method: str, **request: object) -> None:
        self.client, self.method, self.request = client, method, request
        self.latest: Json = {}
        self.errors: list[Answer] = []
        self.socket: socket.socket | None = None
        self.is_closed = False

    def follow(self) -> None:
        """Reads and resumes the stream, until it is complete or `close` is called."""
        while not self.is_closed:
            path = f"/razz.dealer.v1.{self.method}"
            request = self.request | {"resumeToken": self.latest.get("resumeToken")}
            with closing(start_request(self.client.dealer.address, path, request, self.client.token)) as connection:
                self.socket = connection.sock
                try:
                    self.read(connection.getresponse())
                except Exception:
                    if not self.is_closed:
                        raise

            self.client.dealer = next(self.client.dealers)
            time.sleep(SECONDS_BEFORE_RECONNECTING)

    def read(self, response: HTTPResponse) -> None:
        if response.status != 200:
            self.receive(response.read())
            return

        while not self.is_closed and (line := response.readline()):
            if line.startswith(b"event: end"):
                self.close()
            elif line.startswith(b"data:"):
                self.receive(line.removeprefix(b"data:"))

    def receive(self, text: bytes) -> None:
        answer = self.client.record(self.method, self.request, text)
        if "code" not in answer.body:
            self.latest = answer.body
        elif answer.body["code"] in RETRIED_CODES:
            self.errors.append(answer)
        else:
            raise Rejected(f"{self.method} failed: {answer.body['message']}")

    def close(self) -> None:
        self.is_closed = True
        if self.socket:
            with suppress(OSError):
                self.socket.shutdown(socket.SHUT_RDWR)
