"""The verifier in Python passes the vectors of the cut, and answers as `razz-dealer verify` does for the hands that
cut_hands.py has played: `test_cut_verifiers.py FOLDER`. RAZZ_DEALER names the program."""

import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from uuid import UUID

from cut_cases import HANDS, OTHER_ID, cases_in, line_of
from evidence.cut import check_cut, check_receipts, grade_of, seed_of
from evidence.protobuf import Message
from evidence.receipts import Receipts
from evidence.records import Hand, event_of
from evidence.table import Table
from verify_evidence import main
from verify_proof import Refused, in_words, order_of

FOLDER = Path(sys.argv.pop())
KEY = f"--verifier-key={FOLDER / 'key'}"
VECTORS = Path("docs/audit/cut-vectors.json")


def hand_of(vector: dict[str, Any]) -> Hand:
    dealt_in = [
        Message(seat=one["seat"], player_id=b"p%d" % one["seat"], stack=1, cut_pledge=bytes.fromhex(one["pledge"]))
        for one in vector["dealt_in"]
    ]
    events = [
        event_of("hand_opened", number=1, dealt_in=dealt_in, settings=Message(rules=None), time_used=[]),
        *(event_of("cut_made", seat=one["seat"], cut=bytes.fromhex(one["cut"])) for one in vector["cuts"]),
        event_of("deck_cut", positions=bytes(vector["positions"])),
    ]
    any_id = UUID(OTHER_ID).bytes
    return Hand(any_id, bytes.fromhex(vector["opening"]), [Message(start=Message(table_id=any_id))], events)


def result_of(vector: dict[str, Any]) -> dict[str, object]:
    hand, receipts = hand_of(vector), Receipts([])
    head = {"table_id": OTHER_ID, "hand_id": OTHER_ID, "hand_number": 1, "player_id": f"p{vector['player_seat']}"}
    receipts.add_line(json.dumps(head | vector["receipt"]))
    try:
        check_cut(hand)
        check_receipts(hand, receipts)
    except Refused as refused:
        return {"expected": refused.name}
    table, deck = Table(hand.opened, {}), order_of(bytes.fromhex(vector["deck_seed"]))
    table.positions = bytes(vector["positions"])
    return {
        "expected": grade_of(hand, receipts).name,
        "cut_seed": seed_of(hand.opening, {one.seat: one.cut for one in hand.all_of("cut_made")}).hex(),
        "cards": {str(seat): " ".join(in_words(deck[table.deal(seat)]) for _ in range(7)) for seat in table.live},
    }


def shared_part(text: str) -> list[str]:
    """First words, warnings, grades with their figures, and the whole summary."""
    pattern = r"^WARNING: [^:]+|^[A-Z_]+(?=:)|^Cut: \w+|up to \d+ deals|against the house: [^.]+|(?s:^Cuts: .*)"
    return re.findall(f"{pattern}|^For the summary.*", text, re.MULTILINE)


class Cut(unittest.TestCase):
    maxDiff = None

    def verify(self, *arguments: str) -> str:
        """What Python says, if the program agrees."""
        with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as errors:
            code = main(list(arguments))
        command = [os.environ["RAZZ_DEALER"], "verify", *arguments]
        other = subprocess.run(command, capture_output=True, text=True, check=False, env={})
        self.assertEqual((code, shared_part(out.getvalue())), (other.returncode, shared_part(other.stdout)))
        self.assertEqual(re.findall(r"line \d+", errors.getvalue()), re.findall(r"line \d+", other.stderr))
        return out.getvalue()

    def test_vectors(self) -> None:
        vectors = json.loads(VECTORS.read_text())["cases"]
        self.assertGreaterEqual(len(vectors), 16)
        for vector in vectors:
            self.assertEqual(vector | result_of(vector), vector)

    def test_each_hand_and_each_file_of_receipts(self) -> None:
        folder = Path(self.enterContext(TemporaryDirectory()))
        for name, evidence, receipts, answer in cases_in(FOLDER):
            with self.subTest(name):
                # Only a folder gets the summary.
                shutil.copy(evidence, folder / "hand.json")
                text = self.verify(str(folder), KEY, *(f"--receipts={path}" for path in receipts))
                grade = ", ".join(re.findall(r"(?:Cut|against the house): ([^.]+)", text))
                self.assertEqual(grade or text.partition(":")[0] or "UNREADABLE", answer)
                self.assertEqual("shuffled fairly" in text, answer in ("none", "PROVED"))
                self.assertNotIn("without its key", text)

    def test_named_files_are_not_taken_for_all_hands(self) -> None:
        hands, receipts = HANDS["full"], FOLDER / "all.jsonl"
        receipts.write_bytes(b"".join(line_of(FOLDER, hand) for hand in hands))
        for count, expected in [(1, (False, True)), (2, (True, True)), (len(hands), (True, False))]:
            files = [str(FOLDER / f"{hand}.json") for hand in hands[:count]]
            text = self.verify(*files, KEY, f"--receipts={receipts}")
            self.assertEqual(("Cuts: " in text, "verify that folder" in text), expected, text)

    def test_each_hand_that_is_not_counted_is_named_once(self) -> None:
        folder, receipts = Path(self.enterContext(TemporaryDirectory())), FOLDER / "ranges.jsonl"
        evidence, hand_list = shutil.copy(FOLDER / "full.json", folder), folder / "hands-without-receipts.txt"
        cut = line_of(FOLDER, "full")
        table = json.loads(cut)["table_id"]
        sat_out = line_of(FOLDER, "full", without="hand_id opening pledge", not_counted_from=2, not_counted_to=4)
        receipts.write_bytes(cut + sat_out)
        lines = f"hand 1 of table {table}\r\nhand 3 of table {table}\r\nhand 9 of table {OTHER_ID}\r\n"
        hand_list.write_bytes(lines.encode("utf-16"))
        expected = r"Cuts: 1 of 1 .*\nNot counted: 2 of your hands .*hand 9 of.*\nNot counted: 2 before .*: hands 2, 4 "
        for paths in [folder], [evidence, hand_list]:
            self.assertRegex(self.verify(*map(str, paths), KEY, f"--receipts={receipts}"), expected)
        hand_list.write_text("my notes")
        self.assertIn(" 1 unreadable", self.verify(str(folder), KEY, f"--receipts={receipts}"))

    def test_the_receipts_say_which_cards_are_yours(self) -> None:
        case = next(case for case in cases_in(FOLDER) if case.name == "the file of another seat")
        command = [os.environ["RAZZ_DEALER"], "verify", case.evidence, KEY, "--receipts", *case.receipts]
        self.assertRegex(subprocess.check_output(command, text=True, env={}), "Your cards .* due to seat 5")

    def test_receipts_among_the_evidence_get_a_hint(self) -> None:
        receipts = FOLDER / "misplaced.jsonl"
        receipts.write_bytes(line_of(FOLDER, "full") * 2)
        for command in [os.environ["RAZZ_DEALER"], "verify"], [sys.executable, "-B", main.__code__.co_filename]:
            done = subprocess.run([*command, str(receipts), KEY], capture_output=True, text=True, check=False, env={})
            self.assertEqual((done.returncode, "put --receipts before it" in done.stderr), (2, True), done.stderr)

    def test_a_proof_file_gets_the_seat_of_its_position(self) -> None:
        evidence, proof = FOLDER / "folded.json", FOLDER / "card.json"
        proof.write_text(json.dumps(json.loads(evidence.read_text())["cards"][0]))
        self.assertIn("was due to seat 2.", self.verify(str(evidence), str(proof), KEY))

    def test_the_summary_of_a_folder_that_has_the_receipts_too(self) -> None:
        folder = Path(self.enterContext(TemporaryDirectory()))
        hands = [hand for hands in HANDS.values() for hand in hands]
        for hand in hands[1:]:
            shutil.copy(FOLDER / f"{hand}.json", folder)
        # One file with the down cards is enough.
        public = json.loads((FOLDER / "folded.json").read_text()) | {"cards": []}
        for name in ("a.json", "z.json"):
            (folder / name).write_text(json.dumps(public))
        (folder / "false.json").write_text(json.dumps(public | {"hand_id": OTHER_ID}))
        (folder / "mine").write_bytes(b"".join(line_of(FOLDER, hand) for hand in hands) + b"{")
        receipts = f"--receipts={folder / 'mine'}"
        for options, expected in [
            ([KEY, receipts], r"(?s) 0 unreadable or unchecked\nCuts: 6 of 18 .*\n  1 false\n.*at most 66\.7 "),
            ([KEY, receipts, f"--card-key={FOLDER / 'card-key'}"], r"(?s)Cuts: 7 of 18 .*at most 61\.2 "),
            ([receipts], r"17 without evidence: .*; and 1 more\nNo hand counts as full"),
        ]:
            self.assertRegex(self.verify(str(folder), *options), expected)
        (folder / "mine").unlink()
        self.assertIn("Cuts: 0 of 16 ", self.verify(str(folder), KEY))


if __name__ == "__main__":
    unittest.main()
