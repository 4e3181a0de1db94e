"""Promise 2: pastes the commands of docs/guarantees.md into one shell, and checks their output and the page's.

RAZZ_DEALER names the program. Only the address is changed: each dealer listens on a free port.
"""

import ast
import os
import re
import signal
import subprocess
import sys
import time
import unittest
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory

PAGE = Path(__file__).resolve().parents[3] / "docs/guarantees.md"
ADDRESS_ON_PAGE = "127.0.0.1:50052"
DEADLINE_SECONDS = 120


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```$", PAGE.read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL)


class CrashRecovery(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        (self.folder / "razz-dealer").symlink_to(Path(os.environ["RAZZ_DEALER"]).resolve())
        path = f"{self.folder}:{Path(sys.executable).parent}:{os.environ['PATH']}"
        self.output = self.folder / "output"
        with self.output.open("w") as output:
            shell = subprocess.Popen(
                ["bash"],
                cwd=self.folder,
                env={"PATH": path, "TMPDIR": str(self.folder), "PYTHONDONTWRITEBYTECODE": "1"},
                stdin=subprocess.PIPE,
                stdout=output,
                text=True,
                start_new_session=True,
            )
        self.shell = self.enterContext(shell)
        self.addCleanup(self.kill_shell_and_dealers)

    def kill_shell_and_dealers(self):
        with suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)

    def log(self):
        return "".join(path.read_text() for path in self.folder.glob("*/dealer.log"))

    def eventually(self, what, find):
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not (found := find()):
            if self.shell.poll() is not None or time.monotonic() > deadline:
                self.fail(f"expected {what}:\n{self.output.read_text()}\n{self.log()}")
            time.sleep(0.02)
        return found

    def paste(self, block, address="127.0.0.1:0"):
        """Runs a block, checks that its last command succeeds, and returns its output."""
        start = len(self.output.read_text())
        print(block.replace(ADDRESS_ON_PAGE, address), 'echo "[exit $?]"', file=self.shell.stdin, flush=True)
        end = re.compile(r"(.*)\[exit (\d+)\]\n", re.DOTALL)
        output, code = self.eventually("the end of a block", lambda: end.match(self.output.read_text(), start)).groups()
        self.assertEqual(code, "0", f"{block}\n{output}\n{self.log()}")
        return output

    def start_dealer(self, block):
        """Runs a block that starts a dealer, and returns its address."""
        self.assertIn(f"--listen {ADDRESS_ON_PAGE}", block)
        start = len(self.log())
        self.paste(block)
        address = re.compile(r"127\.0\.0\.1:[1-9]\d*(?=\D)")
        return self.eventually("an address", lambda: address.search(self.log(), start))[0]

    def assert_paid_once(self, before, after):
        pots, result = before.splitlines()
        self.assertEqual(pots, "HAND_STATUS_PLAYED_OUT [(300, [1, 2, 3]), (200, [2, 3])]")
        *recovered, settled, retried = after.splitlines()
        self.assertEqual(recovered, [pots, result])
        self.assertEqual(retried, settled)
        status, stacks = settled.split(" ", 1)
        self.assertEqual(status, "HAND_STATUS_SETTLED")
        # The deck is random. Each player has their winnings, and cy also the 100 chips that nobody could call.
        expected = {"ann": 0, "bob": 0, "cy": 100}
        for seat, chips in re.findall(r"seat (\d) wins (\d+)", result):
            expected[list(expected)[int(seat) - 1]] += int(chips)
        self.assertEqual(ast.literal_eval(stacks), expected, result)
        self.assertEqual(sum(expected.values()), 600)

    def test_an_all_in_survives_a_kill_and_is_paid_once(self):
        start, play, crash, settle, reconcile = blocks("sh")
        self.assertIn("kill -9", crash)
        before = self.paste(play, self.start_dealer(start))
        after = self.paste(settle, self.start_dealer(crash))
        audit = self.paste(reconcile)
        self.assert_paid_once(before, after)

        before_on_page, after_on_page, audit_on_page = blocks("text")
        self.assert_paid_once(before_on_page, after_on_page)
        # The number of actions depends on the cards, which decide who acts first.
        for output in audit, audit_on_page:
            self.assertRegex(output, r"1 table, 1 hand, 3 wallets, \d+ records, 600 chips: 0 findings$")


if __name__ == "__main__":
    unittest.main()
