"""Bypasses HTTP proxies for loopback addresses, which a proxy would take to mean its own machine."""

import re
import socket
from ipaddress import IPv4Address, IPv6Address

from .arguments import wrong_type

LOCAL_NAME = re.compile(r"(.+\.)?localhost|localhost[46]?(\.localdomain[46]?)?|ip6-(localhost|loopback)")
SCHEME = re.compile(r"^(dns|ipv4|ipv6):(//[^/]*/|/)?(?!\d+$)")


def channel_options(target: str) -> list[tuple[str, int]]:
    """Returns options for your own gRPC channel that bypass the HTTP proxy if `target` is a loopback address."""
    if not isinstance(target, str):
        raise wrong_type("target", "a str with HOST:PORT", target)

    is_direct = target.startswith("unix-abstract:") or all(map(is_local, SCHEME.sub("", target).split(",")))
    return [("grpc.enable_http_proxy", 0)] if is_direct else []


def is_local(address: str) -> bool:
    """Returns whether `address` is this machine. Does no DNS lookup, since often only the proxy can resolve names."""
    parts = re.fullmatch(r"(\[.*\]|[^:]*):\w+", address)
    host = (parts[1] if parts else address).strip("[]").removesuffix(".").lower()

    try:
        # Unlike `ipaddress`, `inet_aton` accepts short forms such as 127.1.
        ip = IPv6Address(host).ipv4_mapped or IPv6Address(host) if ":" in host else IPv4Address(socket.inet_aton(host))
    except (OSError, ValueError):
        return LOCAL_NAME.fullmatch(host) is not None
    return ip.is_loopback or ip.is_unspecified
