"""Plays a dishonest house against the real cutting programs, and gives their receipts to two verifiers (promise 4).

    tests/clients/run house

Each program plays all tricks at one table. An honest hand follows each trick. Its cut shows that the program has read
all messages before it, and still works.
"""

import io
import os
import re
import subprocess
import sys
import tempfile
import unittest
from collections import Counter
from collections.abc import Callable
from contextlib import redirect_stdout
from pathlib import Path

import verify_evidence
from hand import PLAYER, TABLE
from house import House, Program
from tricks import HONEST, TRICKS, Trick, hide_last_hands

DEALER = os.environ["RAZZ_DEALER"]

# Gives the exit code and the output.
Verifier = Callable[[list[str]], tuple[int, str]]


def in_rust(arguments: list[str]) -> tuple[int, str]:
    done = subprocess.run([DEALER, "verify", *arguments], stdout=subprocess.PIPE, text=True)
    return done.returncode, done.stdout


def in_python(arguments: list[str]) -> tuple[int, str]:
    with redirect_stdout(io.StringIO()) as output:
        return verify_evidence.main(arguments), output.getvalue()


def example(*command: str) -> Program:
    return lambda address, receipts: [*command, address, str(TABLE), PLAYER, str(receipts)]


class DishonestHouse(unittest.TestCase):
    def test_command(self) -> None:
        self.play(lambda address, file: [DEALER, "cut", str(TABLE), "--connect", address, "--receipts", str(file)])

    def test_python(self) -> None:
        self.play(example(sys.executable, "tests/clients/library/cut_blocking.py"))

    def test_asyncio(self) -> None:
        self.play(example(sys.executable, "tests/clients/library/cut_asyncio.py"))

    def test_node(self) -> None:
        self.play(example("node", os.environ["NODE_CUTTER"]))

    def play(self, program: Program) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        house = House(program, folder)
        self.addCleanup(house.service.server.stop, None)
        self.addCleanup(house.kill)
        trick, checked = HONEST, ""
        try:
            house.start()
            house.ask_for_pledge()
            for trick in TRICKS:
                signed = len(house.evidence)
                trick.play(house)
                HONEST.play(house)
                receipts = house.receipts.read_text()
                self.assertTrue(receipts.startswith(checked), "the program has changed old receipts")
                with self.subTest(trick.name):
                    self.verify(in_rust, house, house.evidence[signed:], receipts.removeprefix(checked), [trick])
                checked = receipts
            hide_last_hands(house)
            checked = house.receipts.read_text()
        except AssertionError as error:
            error.add_note(f"The house {trick.name}. The program's output ends:\n{house.output.read_text()[-2000:]}")
            raise
        # The Python verifier is slow, so it reads each file only once. The summaries name the hands of each cause.
        summaries = [self.verify(one, house, house.evidence, checked, TRICKS) for one in (in_rust, in_python)]
        self.assertEqual(*summaries)
        self.assertIn("\nNot counted: 5 in between", summaries[0], "the hands of the last three tricks")
        self.assertIn("\nNot counted: 20002 before or after", summaries[0])
        # A verifier that does not know ranges ignores their fields, and must count the same hands.
        self.verify(in_rust, house, house.evidence, checked.replace("not_counted_", "unknown_"), TRICKS)

    def verify(self, verifier: Verifier, house: House, evidence: list[str], receipts: str, tricks: list[Trick]) -> str:
        """Returns the summary of the cuts."""
        folder = Path(tempfile.mkdtemp(dir=house.receipts.parent))
        for index, text in enumerate(evidence):
            (folder / f"{index:03}.json").write_text(text)
        file = folder.with_suffix(".jsonl")
        file.write_text(receipts)
        words = [word for trick in tricks for word in trick.words + HONEST.words]
        causes = Counter(cause for trick in tricks for cause in trick.causes + HONEST.causes)
        total, full = causes.total(), causes.pop("full")
        code, output = verifier([str(folder), "--verifier-key", house.log.verifier_key, "--receipts", str(file)])
        summary, context = output.partition("\nCuts: ")[2], f"\n{verifier.__name__}:\n{output[-3000:]}"
        # A WARNING would be among these words: each trick must show without one.
        self.assertEqual(re.findall(r"^[A-Z_]{6,}", output, re.MULTILINE), words, context)
        self.assertEqual(summary.partition("\n")[0], f"{full} of {total} hands count as full.", context)
        found = {cause: int(count) for count, cause in re.findall(r"^  (\d+) ([a-z ]+)", summary, re.MULTILINE)}
        self.assertEqual(found, dict(causes), context)
        self.assertEqual(code, 1 if "false" in causes else 0, context)
        return summary


if __name__ == "__main__":
    unittest.main()
