"""Receipts for the hands of cut_hands.py, with the answer that each of the three verifiers must give.

`cut_cases.py FOLDER` writes the files there, and prints the cases as JSON.
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

OTHER_ID, OTHER_HASH = "0198c0de-0000-7000-8000-00000000000a", "ab" * 32

# An answer is the first word. For PROVED it is the grade, and the cause if a full hand does not count.
HANDS = {
    "full": ["full", "seven seats", "only Ann", "folded", "open deck", "all-in", "tournament"],
    "partial": ["partial"],
    "none": ["only others", "no pledge", "Ann is late", "nobody came", "voided before"],
    "full, voided": ["voided after"],
    "full, timed out": ["timed out"],
    "full, down cards not proved": ["sealed"],
}


class Case(NamedTuple):
    name: str
    evidence: str
    receipts: list[str]
    answer: str


def line_of(folder: Path, hand: str, of_seat: int = 2, without: str = "", **changes: Any) -> bytes:
    receipt = json.loads((folder / f"{hand}.lines").read_text())[str(of_seat)] | changes
    return json.dumps({name: value for name, value in receipt.items() if name not in without.split()}).encode() + b"\n"


def odd_files(folder: Path) -> dict[str, dict[str, list[bytes]]]:
    """For the hand "full", by answer and name."""

    def line(without: str = "", **changes: Any) -> bytes:
        return line_of(folder, "full", without=without, **changes)

    good, uncut, unseen = line(), "opening pledge", "hand_id opening pledge"
    wrong = {"table_id": OTHER_ID, "hand_number": 2, "player_id": "x", "seat": 5}
    wrong |= {"opening": OTHER_HASH, "pledge": OTHER_HASH}
    invalid = [("seat", 9), ("seat", "2"), ("seat", 2.0), ("hand_number", True), ("hand_number", 0), ("pledge", None)]
    invalid += [("hand_number", 2**31), ("opening", "AB" * 32), ("player_id", "a b"), ("other_opening", OTHER_HASH)]
    return {
        "full": {
            "Windows": [b"\xef\xbb\xbf\r\n \t" + good.replace(b"\n", b" \r\n\xef\xbb\xbf")],
            "UTF-16": [f"\ufeff{good.decode()}".encode(order) for order in ("utf-16-le", "utf-16-be")],
            "other fields, and no last LF": [line(note={"at": [1.5, None, "\u2028"]}).strip()],
            "torn lines": [good[:70] + b'\n\0\0\0\n{"a":NaN}\n' + good + b"{"],
            "a long gap": [good + line(unseen, hand_number=2**31 - 1)],
            "a range over a hand that was cut": [good + line(unseen, not_counted_from=1, not_counted_to=2**31 - 1)],
            "three devices": [line(uncut), good, line(unseen)],
            "hands not shown": [good + b"".join(line(unseen, hand_number=number) for number in range(30, 0, -1))],
        },
        "full, replaced": {"a rival": [good + line(uncut, hand_id=OTHER_ID)]},
        "none": {
            "no file": [],
            "empty": [b""],
            "torn": [good[:-2]],
            "not cut": [line(uncut)],
            "not shown": [line(unseen)],
            "dealt in after all": [line(unseen, not_counted_from=1, not_counted_to=3)],
            "only a rival": [line(hand_id=OTHER_ID)],
            "a second seat has not cut": [good + line(uncut, of_seat=5)],
            "a cut used twice": [good, line(hand_id=OTHER_ID, hand_number=2, opening=OTHER_HASH)],
        },
        "NOT_YOUR_CUT": {
            **{f"another {name}": [good, line(**{name: value})] for name, value in wrong.items()},
            "a second opening": [good + line(uncut, other_opening=OTHER_HASH)],
        },
        "UNREADABLE": {
            **{f"without {name}": [line(name)] for name in [*wrong, "hand_id"]},
            **{f"{name} is {value!r}": [line(**{name: value})] for name, value in invalid},
            "half a range": [line(unseen, not_counted_to=3)],
            "a reversed range": [line(unseen, not_counted_from=3, not_counted_to=2)],
            "a range with a cut": [line(not_counted_from=1, not_counted_to=1)],
            "a title": [good, b"My receipts\n" + good],
            "two in one line": [good[:70] + good],
            "only CR": [(good * 2).replace(b"\n", b"\r")],
            "a list": [b"[" + good.strip() + b"]"],
            "not UTF-8": [good + b"{\xff"],
        },
    }


def cases_in(folder: Path) -> Iterator[Case]:
    rows = [(hand, hand, [line_of(folder, hand)], answer) for answer, hands in HANDS.items() for hand in hands]
    rows += [(name, "full", files, answer) for answer, odd in odd_files(folder).items() for name, files in odd.items()]
    rows += [("no pledge and no file", "no pledge", [], "PROVED")]
    rows += [("the file of another seat", "open deck", [line_of(folder, "open deck", 5)], "full")]
    rows += [("two seats", "open deck", [line_of(folder, "open deck", seat) for seat in (2, 5)], "full")]
    for row, (name, hand, files, answer) in enumerate(rows):
        paths = [folder / f"{row}-{count}.jsonl" for count in range(len(files))]
        for path, content in zip(paths, files, strict=True):
            path.write_bytes(content)
        yield Case(name, str(folder / f"{hand}.json"), list(map(str, paths)), answer)


if __name__ == "__main__":
    print(json.dumps([case._asdict() for case in cases_in(Path(sys.argv[1]))]))
