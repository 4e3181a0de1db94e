"""Parses the dealers' addresses, and decides whether a token may go there without TLS."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from ipaddress import IPv6Address, ip_address

from .arguments import wrong_type
from .proxy import host_of, split_target

ADDRESS = re.compile(r"(?:(?P<scheme>https?)://)?(?P<host>[\w.-]+|\[[\w:.]+\])(?::(?P<port>\d+))?/?")
DEFAULT_PORTS = {"http": "80", "https": "443"}
MAX_PORT = 65_535


@dataclass(frozen=True)
class Address:
    # HOST:PORT, or another gRPC target.
    target: str
    # "http", "https", or None for a bare address.
    scheme: str | None

    def is_on_this_machine(self) -> bool:
        is_socket = self.target.startswith(("unix:", "unix-abstract:"))
        return is_socket or all(is_loopback(host_of(address)) for address in split_target(self.target))


def is_loopback(host: str) -> bool:
    """Decides by the text alone, as the commands do. Any name but `localhost` could resolve to another machine."""
    try:
        ip = ip_address(host)
    except ValueError:
        return host == "localhost"

    if isinstance(ip, IPv6Address):
        ip = ip.ipv4_mapped or ip
    return ip.is_loopback or ip.is_unspecified


def list_addresses(addresses: str | Sequence[str]) -> list[str]:
    """Returns the addresses in a list, or in a text with commas between them."""
    if isinstance(addresses, str):
        return addresses.split(",")
    # The result of `urlparse` is a subclass of tuple.
    if type(addresses) not in (list, tuple) or not all(isinstance(each, str) for each in addresses):
        raise wrong_type("address", "a str with HOST:PORT or https://HOST:PORT, or a list of them", addresses)
    if not addresses:
        raise ValueError("the list of addresses is empty. Give it each dealer's HOST:PORT, such as 127.0.0.1:50051")
    return list(addresses)


def parse_address(address: str) -> Address:
    """Parses HOST:PORT, with an optional scheme. An address without a scheme needs a port."""
    if parts := ADDRESS.fullmatch(address.strip()):
        scheme, host, port = parts.group("scheme", "host", "port")
        port = port or DEFAULT_PORTS.get(scheme)
        if port and int(port) <= MAX_PORT:
            return Address(f"{host}:{port}", scheme)
    raise ValueError("the address must be HOST:PORT or https://HOST:PORT, such as 127.0.0.1:50051")
