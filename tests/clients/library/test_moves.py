"""When a client leaves a dealer and returns to it, also in a forked process."""

import subprocess
import sys
import unittest
from collections.abc import Iterator
from contextlib import contextmanager

import grpc
from relay import Relay
from relayed import AsyncRelayedTest, Call, RelayedTest, postgres
from stage import eventually

WITHOUT_DATABASE = grpc.StatusCode.DEADLINE_EXCEEDED, "OUTCOME_UNKNOWN"

# The parent uses the client and forks. Then it closes its own copy, so all later calls are the worker's.
FORKING_SERVER = """
import contextlib, os, sys, time
import razz.dealer.v1 as razz

dealer = razz.Client(sys.argv[1:])
dealer.keep_lease()
if os.fork():
    dealer.close()
    print("forked", flush=True)
    os.wait()
else:
    dealer.keep_lease()
    sys.stdin.read()
os._exit(0)
"""


def count_renewals(relay: Relay) -> int:
    return relay.calls.count("RenewLease")


class Moves(RelayedTest):
    def connect_to_two(self) -> tuple[Call, Relay, Relay]:
        first, second = self.start_relays(postgres("one"), postgres("one"))
        return self.connect(first.address, second.address), first, second

    def test_a_dealer_that_runs_out_of_time_is_left_until_it_is_ready(self) -> None:
        call, first, second = self.connect_to_two()
        first.refusal = WITHOUT_DATABASE
        self.assertNotEqual(call("renew_lease"), "ok")

        results = [call("renew_lease"), call("renew_lease")]

        self.assertEqual((results, count_renewals(first), count_renewals(second)), (["ok", "ok"], 1, 2))
        first.refusal = None
        eventually("a return to the first dealer", lambda: call("renew_lease") == "ok" and count_renewals(first) > 1)

    def test_a_dealer_that_rejects_a_call_is_not_left(self) -> None:
        call, first, second = self.connect_to_two()
        first.refusal = grpc.StatusCode.PERMISSION_DENIED, "NOT_ALLOWED"

        for _ in range(3):
            call("renew_lease")

        self.assertEqual((count_renewals(first), second.calls), (3, []))


class AsyncMoves(Moves, AsyncRelayedTest):
    pass


class Fork(RelayedTest):
    @contextmanager
    def fork(self, *relays: Relay) -> Iterator[None]:
        command = [sys.executable, "-W", "ignore", "-c", FORKING_SERVER, *(relay.address for relay in relays)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
            assert server.stdout
            self.assertEqual(server.stdout.readline(), "forked\n")
            yield

    def test_a_worker_keeps_the_lease_and_returns_to_a_dealer_that_was_down_for_its_parent(self) -> None:
        first, second = self.start_relays(postgres("one"), postgres("one"))
        first.refusal = WITHOUT_DATABASE

        with self.fork(first, second):
            # The worker's first renewal, and the parent's last one, may still be on their way.
            enough = count_renewals(second) + 3
            eventually("the worker's renewals", lambda: count_renewals(second) >= enough)

            refused, first.refusal = count_renewals(first), None
            eventually("a return to the first dealer", lambda: count_renewals(first) > refused)


if __name__ == "__main__":
    unittest.main()
