"""Simulates hosts on the loopback interface of the stage's network namespace, and partitions them with nftables."""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from programs import run_program


class Host(NamedTuple):
    """A host's programs listen on `ip`, and run with the group id `group`.

    Every loopback connection comes from 127.0.0.1, so only the group tells which host opened it.
    """

    ip: str
    group: int


NODES = ("db1", "db2", "db3")
DEALERS = ("busy", "idle", "fresh")
HOSTS = {
    name: Host(f"127.0.0.{number}", 60_000 + number)
    for number, name in enumerate((*NODES, "etcd", "haproxy", *DEALERS), start=11)
}

# Packets are dropped on arrival, so that the sender gets no error, as on a real network.
RULES = """table ip partitions {
    set cut { type mark . ipv4_addr; }
    chain departures { type filter hook output priority filter; }
    chain arrivals {
        type filter hook input priority filter
        ct mark . ct original ip daddr @cut drop
    }
}"""


def set_up_network() -> None:
    is_new = not run_program("ip", "link", "show", "up")
    assert is_new, "this is not a new network namespace: start the stage with tests/system/patroni/run"

    run_program("ip", "link", "set", "lo", "up")
    run_program("nft", RULES)
    for host in HOSTS.values():
        mark_opener = f"ct state new meta skgid {host.group} ct mark set {host.group}"
        run_program("nft", f"add rule ip partitions departures {mark_opener}")


@contextmanager
def partition(name: str, others: Iterable[str]) -> Iterator[None]:
    """Drops all packets between a host and the others. The stage's own clients still reach every host."""
    host, peers = HOSTS[name], [HOSTS[other] for other in others if other != name]
    links = ", ".join(f"{host.group} . {peer.ip}, {peer.group} . {host.ip}" for peer in peers)
    run_program("nft", f"add element ip partitions cut {{ {links} }}")
    try:
        yield
    finally:
        run_program("nft", "flush set ip partitions cut")
