"""Bypasses HTTP proxies for loopback addresses, which a proxy would take to mean its own machine."""

import re
import socket
from ipaddress import IPv4Address, IPv6Address

from .arguments import wrong_type

LOCAL_NAME = re.compile(r"(.+\.)?localhost|localhost[46]?(\.localdomain[46]?)?|ip6-(localhost|loopback)")
# The prefix of a gRPC target, such as `ipv4:` or `dns://SERVER/`. In `dns:50051`, `dns` is a host name instead.
SCHEME = re.compile(r"^(dns|ipv4|ipv6):(//[^/]*/|/)?(?!\d+$)")


def channel_options(target: str) -> list[tuple[str, int]]:
    """Returns options for your own gRPC channel that bypass the HTTP proxy if `target` is a loopback address."""
    if not isinstance(target, str):
        raise wrong_type("target", "a str with HOST:PORT", target)

    is_direct = target.startswith("unix-abstract:") or all(is_local(address) for address in split_target(target))
    return [("grpc.enable_http_proxy", 0)] if is_direct else []


def split_target(target: str) -> list[str]:
    return SCHEME.sub("", target).split(",")


def host_of(address: str) -> str:
    with_port = re.fullmatch(r"(?P<host>\[.*\]|[^:]*):\w+", address)
    host = with_port["host"] if with_port else address
    return host.strip("[]").lower()


def is_local(address: str) -> bool:
    """Returns whether `address` is this machine. Does no DNS lookup, since often only the proxy can resolve names."""
    host = host_of(address).removesuffix(".")

    try:
        ip = parse_ip(host)
    except (OSError, ValueError):
        return LOCAL_NAME.fullmatch(host) is not None
    return ip.is_loopback or ip.is_unspecified


def parse_ip(host: str) -> IPv4Address | IPv6Address:
    if ":" in host:
        ip = IPv6Address(host)
        return ip.ipv4_mapped or ip

    # Unlike `ipaddress`, `inet_aton` accepts short forms such as 127.1.
    return IPv4Address(socket.inet_aton(host))
