"""Decides which connections need TLS."""

from http.client import HTTPConnection, HTTPSConnection
from ipaddress import ip_address
from urllib.parse import urlsplit

TIMEOUT = 60


def is_loopback(host: str) -> bool:
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"


def connection_to(address: str) -> HTTPConnection:
    """A token goes to another machine only over TLS, unless the address begins with http://."""
    url = urlsplit(address if "://" in address else f"//{address}")
    is_plain = url.scheme == "http" or (not url.scheme and is_loopback(url.hostname or ""))
    return (HTTPConnection if is_plain else HTTPSConnection)(url.netloc, timeout=TIMEOUT)
