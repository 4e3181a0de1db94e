"""Runs the program of docs/api/cash-games.md as printed, through the two failures that the page suggests.

RAZZ_DEALER names the dealer's program. Only the address is changed.
"""

import os
import re
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

import razz.dealer.v1 as razz
from serving import PATIENCE, SERVING, wait_for_text, wait_until

PAGE = (Path(__file__).resolve().parents[3] / "docs/api/cash-games.md").read_text(encoding="utf-8")
PROGRAM = "\n".join(re.findall(r"(?ms)^```python\n(.*?)^```$", PAGE))
TABLE = re.findall(r'TABLE = "(.*?)"', PROGRAM)[0]


class CashGames(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(TemporaryDirectory()))

    def start(self, name, *command):
        with (self.folder / name).open("w") as output:
            process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.PIPE, stdout=output, stderr=output)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def output(self, name):
        return (self.folder / name).read_text()

    def start_dealer(self, address):
        dealer = self.start("dealer", Path(os.environ["RAZZ_DEALER"]).resolve(), "serve", "--listen", address)
        return dealer, wait_for_text(self.folder / "dealer", SERVING, dealer)[1]

    def test_program_survives_a_crash_of_the_dealer_and_its_own(self):
        dealer, address = self.start_dealer("127.0.0.1:0")
        (self.folder / "cash_game.py").write_text(PROGRAM.replace("127.0.0.1:50051", address))
        client = self.enterContext(razz.Client(address))
        first = self.start("first", sys.executable, "cash_game.py", "monday")
        wait_for_text(self.folder / "first", "Fourth street", first)

        dealer.kill()
        dealer.wait()
        self.start_dealer(address)
        wait_for_text(self.folder / "first", "Hand 2 begins", first)

        first.kill()
        wait_until(lambda: client.get_table(table_id=TABLE).table.lease_lapsed)
        second = self.start("second", sys.executable, "cash_game.py", "monday")
        wait_for_text(self.folder / "second", "The hand is settled", second)
        second.communicate(b"\n", timeout=PATIENCE)

        self.assertEqual(second.returncode, 0, self.output("second"))
        self.assertEqual(self.output("first").split("Hand 2 begins")[0].count("The hand is settled"), 1)
        paid = [int(amount) for amount in re.findall(r"is paid (\d+)", self.output("second"))]
        books = client.get_books()
        self.assertEqual((len(paid), sum(paid) + books.uncollected_rake), (2, 2000), books)


if __name__ == "__main__":
    unittest.main()
