"""Starts a sandbox, and makes JSON calls whose requests and responses must match docs/api/openapi.json."""

import json
import os
import subprocess
from contextlib import contextmanager
from functools import cache
from pathlib import Path

import jsonschema_rs
import requests

ROOT = Path(__file__).resolve().parents[3]
DEALER = os.environ["RAZZ_DEALER"]
TIMEOUT_SECONDS = 120
JSON = "application/json"
EVENTS = "text/event-stream"


def close_schemas(value):
    """Removes the allowance for later releases: this release must send no unlisted field or enum value."""
    if isinstance(value, list):
        return [close_schemas(item) for item in value]
    if not isinstance(value, dict):
        return value
    if "x-enum-schema" in value:
        return {"$ref": f"#/components/schemas/{value['x-enum-schema']}"}
    closed = {key: close_schemas(member) for key, member in value.items()}
    return closed | {"additionalProperties": False} if "properties" in value else closed


PUBLISHED = json.loads((ROOT / "docs/api/openapi.json").read_text(encoding="utf-8"))
DOCUMENT = close_schemas(PUBLISHED)
DOCUMENT["components"]["headers"]["razz-reason"]["required"] = True
PATHS = {item["post"]["operationId"]: path for path, item in DOCUMENT["paths"].items()}


def operation(call):
    return DOCUMENT["paths"][PATHS[call]]["post"]


STREAMS = [call for call in PATHS if EVENTS in operation(call)["responses"]["200"]["content"]]


def schema(name):
    return DOCUMENT["components"]["schemas"][name]


@cache
def validator(name):
    root = {"$ref": f"#/components/schemas/{name}", "components": DOCUMENT["components"]}
    return jsonschema_rs.Draft202012Validator(root, validate_formats=True)


def validated(name, value):
    validator(name).validate(value)
    return value


@contextmanager
def start_sandbox(*options):
    """Yields the sandbox's URL."""
    command = [DEALER, "sandbox", "--until-stdin-closes", *options]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        yield "http://" + json.loads(process.stdout.readline())["address"]


def run_tokens(*arguments):
    return subprocess.run([DEALER, "tokens", *arguments], check=True, capture_output=True, text=True).stdout.strip()


def parse_events(lines):
    """Yields the fields of each server-sent event."""
    event = {}
    for line in lines:
        name, _, value = line.decode().partition(":")
        if name:
            event[name] = value.removeprefix(" ")
        elif not line and event:
            yield event
            event = {}


def check_event(call, event):
    """Returns the event's message, or None if the event ends the stream."""
    data = json.loads(event["data"])
    if event.get("event") == "error":
        validated("ErrorBody", data)
    elif "event" in event:
        assert (event["event"], data) == ("end", {}), event
    else:
        has_ids = any(header["$ref"].endswith("/Last-Event-ID") for header in operation(call)["parameters"])
        assert event.get("id") == (data["resumeToken"] if has_ids else None), event
        return validated(f"{call}Response", data)
    return None


class CallError(Exception):
    def __init__(self, call, response):
        super().__init__(f"{call}: {response.status_code} {response.text}")
        assert str(response.status_code) in operation(call)["responses"], self
        self.body = validated("ErrorBody", response.json())
        self.reason = validated("ErrorReason", response.headers["razz-reason"])


class Api:
    def __init__(self, url):
        self.url = url
        self.session = requests.Session()

    def post(self, call, request):
        """Sends a request without validating it. The body of a successful response is not read yet."""
        response = self.session.post(self.url + PATHS[call], json=request, stream=True, timeout=TIMEOUT_SECONDS)
        if response.status_code != 200:
            raise CallError(call, response)
        assert response.headers["Content-Type"].split(";")[0] == (EVENTS if call in STREAMS else JSON), call
        return response

    def call(self, call, request):
        return validated(f"{call}Response", self.post(call, validated(f"{call}Request", request)).json())

    def stream(self, call, request):
        """Yields the messages of a stream, which must not fail or be cut off."""
        with self.post(call, validated(f"{call}Request", request)) as response:
            for event in parse_events(response.iter_lines(chunk_size=None)):
                if (message := check_event(call, event)) is None:
                    assert event["event"] == "end", event
                    return
                yield message
        raise AssertionError(f"{call} stopped without the event `end`")
