"""Runs a site on several dealers without a proxy: `test_several_dealers.py COMMAND...`. See `site_blocking.py`."""

import os
import signal
import subprocess
import sys
import unittest
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from threading import Thread
from uuid import uuid4

import razz.dealer.v1 as razz
from relay import Relay
from stage import PATIENCE_SECONDS, Stage, eventually

COMMAND = sys.argv[1:]
# These endings give each of two or three dealers a table, and the last has its highest bit set.
ENDINGS = ["00000000", "00000001", "00000005", "ffffffff"]


class Site:
    def __init__(self, addresses: list[str], token: str | None) -> None:
        self.tables = [str(uuid4())[:-8] + ending for ending in ENDINGS]
        self.lines: list[str] = []
        env = os.environ | ({"RAZZ_TOKEN": token} if token else {})
        command = [*COMMAND, ",".join(addresses), *self.tables]
        self.process = subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        Thread(target=self.read_output, daemon=True).start()

    def read_output(self) -> None:
        for line in self.process.stdout or []:
            self.lines.append(line.strip())

    def wait_for_hands(self) -> None:
        """Waits until each table has played a whole hand from now on."""
        start = len(self.lines)

        def have_played() -> bool:
            errors = set(self.lines) - set(self.tables)
            if errors or self.process.poll() is not None:
                raise AssertionError(f"the site has failed: {errors}")
            return all(self.lines[start:].count(table) >= 2 for table in self.tables)

        eventually("a hand at each table", have_played)


@contextmanager
def run_site(addresses: list[str], token: str | None = None) -> Iterator[Site]:
    site = Site(addresses, token)
    with site.process as process:
        try:
            site.wait_for_hands()
            yield site
            assert process.stdin
            process.stdin.close()
            assert process.wait(PATIENCE_SECONDS) == 0
        finally:
            process.kill()


class SeveralDealers(unittest.TestCase):
    def test_each_table_goes_to_the_dealer_that_the_manual_names(self) -> None:
        # These share no database, so a table's calls and its stream work only if all reach the same one.
        # The relays hide that from the library.
        sandboxes: dict[str, razz.Sandbox] = {}
        for _ in range(3):
            sandbox = self.enterContext(razz.Sandbox())
            info = razz.GetServerInfoResponse(room_id="one", database_type=razz.DATABASE_TYPE_POSTGRES)
            sandboxes[self.enterContext(closing(Relay(sandbox.address, info))).address] = sandbox
            for player in ("ann", "bob"):
                sandbox.client.deposit(player_id=player, amount=10**7)
        addresses = sorted(sandboxes)

        with run_site([addresses[index] for index in (1, 2, 0, 1)]) as site:
            for index, address in enumerate(addresses):
                sandbox = sandboxes[address]
                expected = [table for table in site.tables if int(table[-8:], 16) % 3 == index]
                self.assertCountEqual([table.table_id for table in sandbox.client.each.list_tables()], expected)

    def test_the_site_plays_on_through_a_rolling_restart_a_kill_and_a_freeze(self) -> None:
        if not (postgres := os.environ.get("RAZZ_TEST_POSTGRES_URL")):
            print("NOT RUN: two dealers. Use tests/run --stage clients", flush=True)
            return
        stage = Stage(self.enterContext(ExitStack()), "http://127.0.0.1:1", postgres)
        dealers = [(stage.dealer, stage.address), stage.serve("127.0.0.1:0", *stage.store_options)]
        dealers.sort(key=lambda dealer: dealer[1])
        addresses, token = [address for _, address in dealers], stage.setup["staff"].strip()

        def read_lease(address: str) -> razz.GetServerInfoResponse:
            with razz.Client(address, token=token) as client:
                return client.get_server_info()

        def wait_for_renewal(address: str) -> None:
            last = read_lease(address).lease_renew_time.ToMicroseconds()
            eventually("a renewal", lambda: read_lease(address).lease_renew_time.ToMicroseconds() > last)

        with run_site(addresses, token) as site:
            for index, how in [(0, signal.SIGTERM), (1, signal.SIGTERM), (0, signal.SIGKILL), (1, signal.SIGSTOP)]:
                process, address = dealers[index]
                process.send_signal(how)
                if how != signal.SIGSTOP:
                    process.wait(PATIENCE_SECONDS)

                site.wait_for_hands()
                wait_for_renewal(addresses[1 - index])

                process.kill()
                process.wait()
                dealers[index] = stage.serve(address, *stage.store_options)

        eventually("a lapse", lambda: read_lease(addresses[0]).lease_status == razz.LEASE_STATUS_LAPSED)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
