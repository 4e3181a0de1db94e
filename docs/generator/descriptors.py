"""Reads the API's definitions and their comments from the proto files."""

import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
PACKAGE = "razz.dealer.v1"

# The field numbers in descriptor.proto that lead from a file to its definitions, and from those to their members.
PATHS = {"service": (6, "method"), "messageType": (4, "field"), "enumType": (5, "value")}
MEMBERS = 2

Json = dict[str, Any]


@dataclass(frozen=True)
class Definition:
    """A service, message or enum, or a member of one."""

    descriptor: Json
    comment: str
    members: tuple["Definition", ...] = ()

    @property
    def name(self) -> str:
        return str(self.descriptor["name"])

    @property
    def is_required(self) -> bool:
        """Whether this is a field that a request must set."""
        return "REQUIRED" in self.descriptor.get("options", {}).get("[google.api.field_behavior]", [])


@dataclass(frozen=True)
class Call:
    """A method, with its service and its messages."""

    service: Definition
    method: Definition
    request: Definition
    response: Definition

    @property
    def name(self) -> str:
        return self.method.name

    @property
    def is_stream(self) -> bool:
        return bool(self.method.descriptor.get("serverStreaming"))


def read_files() -> list[Json]:
    command = ["tests/clients/npx", "buf", "build", "proto", "--output", "-#format=json"]
    image = json.loads(subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout)
    return [file for file in image["file"] if file["package"] == PACKAGE]


def comments_of(file: Json) -> dict[tuple[int, ...], str]:
    locations = file["sourceCodeInfo"]["location"]
    return {tuple(location.get("path", ())): location.get("leadingComments", "") for location in locations}


def definitions(files: list[Json], kind: str) -> dict[str, Definition]:
    """All definitions of one kind, sorted by name."""
    number, member_key = PATHS[kind]
    found = {}
    for file in files:
        comments = comments_of(file)
        for index, descriptor in enumerate(file.get(kind, [])):
            if "nestedType" in descriptor or "enumType" in descriptor:
                sys.exit(f"docs/generate: {descriptor['name']} has a map or a nested type, which is not supported")
            members = tuple(
                Definition(member, comments[number, index, MEMBERS, position])
                for position, member in enumerate(descriptor.get(member_key, []))
            )
            found[descriptor["name"]] = Definition(descriptor, comments[number, index], members)
    return dict(sorted(found.items()))


def short_name(type_name: str) -> str:
    return type_name.removeprefix(f".{PACKAGE}.").lstrip(".")


def list_calls(files: list[Json]) -> list[Call]:
    messages = definitions(files, "messageType")
    return [
        Call(service, method, *(messages[short_name(method.descriptor[key])] for key in ("inputType", "outputType")))
        for service in definitions(files, "service").values()
        for method in service.members
    ]
