"""Fails the cluster's nodes under play. Each fault yields until play continues, and then repairs the damage."""

import signal
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

from cluster import Cluster, Node
from dealer import Dealer
from network import HOSTS, NODES, partition
from programs import send_request, send_signal, wait_until
from room import Room

SECONDS_TO_ACT = 4
SECONDS_OF_CANCELLING = 2

Fault = Callable[[Cluster], AbstractContextManager[None]]


@contextmanager
def switch_over(cluster: Cluster) -> Iterator[None]:
    request = {"leader": cluster.leader.name, "candidate": cluster.standbys[0].name}
    status, text = send_request(cluster.leader.api, "/switchover", request)
    assert status == 200, text
    yield
    assert cluster.has_failed_over()


@contextmanager
def kill_leader(cluster: Cluster) -> Iterator[None]:
    send_signal(cluster.leader.freeze(), signal.SIGKILL)
    yield
    assert cluster.has_failed_over()
    cluster.leader.start()


@contextmanager
def freeze_standbys(cluster: Cluster) -> Iterator[None]:
    """Stalls commits while reads work. Play cannot continue without a standby, so this fault ends by itself."""
    processes = [process for node in cluster.standbys for process in node.freeze()]
    time.sleep(2 * SECONDS_TO_ACT)
    send_signal(processes, signal.SIGCONT)
    yield
    assert cluster.leader.has_role("primary")


@contextmanager
def isolate_standby(cluster: Cluster) -> Iterator[None]:
    lost, remaining = cluster.standbys
    with partition(lost.name, HOSTS):
        wait_until("the standby is dropped", lambda: cluster.leader.list_confirming_standbys() == {remaining.name})
        yield
    assert cluster.leader.has_role("primary")


@contextmanager
def isolate_leader(cluster: Cluster) -> Iterator[None]:
    with partition(cluster.leader.name, HOSTS):
        yield
        assert cluster.has_failed_over()


def cancel_waiting_commits(leader: Node) -> None:
    """Makes unconfirmed commits visible. Patroni's demotion does so too, but a dealer only sometimes reads them."""
    cancelled = []
    deadline = time.monotonic() + SECONDS_OF_CANCELLING
    while time.monotonic() < deadline:
        query = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
        cancelled += leader.run_sql(query).split()
        time.sleep(0.1)
    assert cancelled, "no commit was waiting for a standby"


@contextmanager
def strand_leader(cluster: Cluster) -> Iterator[None]:
    """The dealers still reach the leader, and can read commits there that the failover will drop."""
    with partition(cluster.leader.name, (*NODES, "etcd")):
        cancel_waiting_commits(cluster.leader)
        yield
        assert cluster.has_failed_over()


def play_through(fault: Fault, cluster: Cluster, busy: Dealer, idle: Dealer) -> Room:
    """Plays until the cluster is healthy again."""
    room = Room(SECONDS_TO_ACT, busy)
    with room.playing():
        # The idle dealer holds this turn's timer, but only the busy one sees the player's calls fail.
        quiet_table = room.deal_at_new_table(idle, SECONDS_TO_ACT)
        quiet_table.client = room.connect()
        room.callers[quiet_table] = room.pool.submit(quiet_table.finish_hand, delay=SECONDS_TO_ACT / 2)

        with fault(cluster):
            room.wait_until_play_continues()
        cluster.wait_until_healthy()
    idle.wait_until_ready()

    can_be_brief = fault in (switch_over, isolate_standby)
    if room.pause <= SECONDS_TO_ACT and not can_be_brief:
        room.problems.append("the pause did not outlast the action clock, so R40 was not tested")
    return room
