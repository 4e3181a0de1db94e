"""Checks the option `headers`. No message includes a value or a malformed name, which may contain a secret."""

import re
from collections.abc import Callable, Mapping
from inspect import iscoroutinefunction

from .arguments import wrong_type
from .link import Headers

HeaderSource = Mapping[str, str] | Callable[[], Mapping[str, str]]

EXPECTED = "a dict of names and values, or a plain function that returns one"
# The names that the library, gRPC or HTTP uses. `headers.ts` has the same list.
RESERVED = re.compile(
    r"(grpc|connect|content)-.*|razz-table|x-grpc-web|(x-)?user-agent"
    r"|host|te|(proxy-)?connection|keep-alive|transfer-encoding|upgrade|http2-settings"
)


def check_header_source(source: HeaderSource | None) -> None:
    if iscoroutinefunction(source):
        raise TypeError(f"headers: expected {EXPECTED}, got an async function")
    if not callable(source):
        read_headers(source)


def read_headers(source: HeaderSource | None) -> Headers:
    """Returns the caller's headers for one attempt, with their names in lower case."""
    if source is None:
        return ()

    given = source() if callable(source) else source
    if not isinstance(given, Mapping):
        raise wrong_type("headers", EXPECTED, given)

    headers: dict[str, str] = {}
    for given_name, value in given.items():
        name = parse_name(given_name)
        if name in headers:
            raise ValueError(f"headers: {name} appears twice. Join its values with a comma")
        headers[name] = parse_value(name, value)
    return tuple(headers.items())


def parse_name(given: object) -> str:
    if not isinstance(given, str) or not re.fullmatch(r"[A-Za-z0-9_.-]+", given):
        raise ValueError("headers: a name must be a str of ASCII letters, digits, '-', '_' and '.'")

    name = given.lower()
    if name == "authorization":
        raise ValueError("headers: authorization is reserved. Use the option token")
    if RESERVED.fullmatch(name):
        raise ValueError(f"headers: {name} is reserved for the protocol. Leave it out, or use another name")
    if name.endswith("-bin"):
        raise ValueError(f"headers: {name} would be binary. Send text under a name without -bin")
    return name


def parse_value(name: str, value: object) -> str:
    if not isinstance(value, str):
        raise wrong_type(f"headers: {name}", "a str", value)
    if not re.fullmatch(r"[ -~]*", value):
        raise ValueError(f"headers: {name} must be one line of printable ASCII. Percent-encode other characters")
    # HTTP/2 forbids spaces around a value.
    return value.strip()
