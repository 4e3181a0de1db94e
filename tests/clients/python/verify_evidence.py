#!/usr/bin/env python3
"""Verifies evidence files offline, as specified in docs/audit/evidence-format.md, except for the rules of betting. It
also takes proof files and folders. Needs only the standard library, and the files beside it.

Exit codes: 0 all files hold, 1 one is false (the first word says why), 2 one cannot be read, or there is no key.
"""

import argparse
import os
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import verify_proof
from evidence.cards import check_cards
from evidence.file import MAX_BYTES, Evidence, parse_json, read_evidence
from evidence.log import Key, check_included, check_signed, read_key
from evidence.play import Play, check_play
from evidence.records import Hand, leaf_of, read_hand
from verify_proof import Refused, Unreadable, check, copied, exactly, in_words

NOT_CHECKED = [
    "Not checked: the rules of betting, such as whose turn it was and what they could bet. `razz-dealer verify` does.",
    "Not proved: that the house shuffled fairly, kept the cards secret, or shows the same log to everybody.",
]
MAX_KEY_FILE_BYTES = 64 * 1024

# The first word, and the lines after it.
Answer = tuple[str, list[str]]


class Trusted(NamedTuple):
    """What the user brings to the check."""

    keys: list[Key]
    root: bytes | None
    secret_key: bytes | None


def printable(text: str) -> str:
    return "".join(letter if letter.isprintable() else ascii(letter)[1:-1] for letter in text)


def read(path: Path, limit: int) -> bytes:
    with path.open("rb") as file:
        return file.read(limit + 1)


def describe(file: Evidence, hand: Hand, play: Play) -> list[str]:
    lines = []
    for one in hand.opened.dealt_in:
        own = play.positions_of(one.seat)
        cards = " ".join(in_words(play.known[position]) if position in play.known else "??" for position in own)
        lines.append(f"The cards {cards} were the ones due to seat {one.seat} ({one.player_id.decode()}).")
    if hand.all_of("hand_voided"):
        lines.append("The hand was voided, and paid nothing.")
    else:
        lines += [f"Seat {seat} won {play.won_by(seat)}." for seat in play.live if play.won_by(seat)]
    if hand.opened.currency:
        lines.append(f"The chips are in the currency {hand.opened.currency.decode()}.")
    viewer = hand.dealt_in(file.player_id)
    if file.sealed_cards and viewer and len(play.cards_of(viewer.seat)) < len(play.positions_of(viewer.seat)):
        lines.append("Not checked: the sealed cards. They need their secret key (--card-key) and their paths.")
    return lines


class Verifier:
    """Prints the answer for each file, and compares it with the evidence that is proved already."""

    def __init__(self, trusted: Trusted) -> None:
        self.trusted = trusted
        self.codes: Counter[int] = Counter()
        self.hands: dict[str, Play] = {}
        # The leaf for each origin, table and number.
        self.leaves: dict[tuple[str, bytes, int], bytes] = {}

    def evidence(self, file: Evidence) -> Answer:
        keys, root, secret_key = self.trusted
        checkpoint = file.ended.checkpoint
        if keys:
            check_signed(checkpoint, keys)
        leaf = leaf_of(file.hand_id.bytes, file.records)
        check_included(leaf, file.ended)
        hand = read_hand(file.hand_id.bytes, file.records)
        play = check_play(hand, check_cards(hand, file, root, secret_key))
        if not keys:
            return "UNCHECKED", ["The signature was not checked, so anybody may have written this. Add --verifier-key."]
        subject = checkpoint.origin, hand.records[0].start.table_id, hand.opened.number
        check(self.leaves.setdefault(subject, leaf) == leaf, "TWO_VERSIONS", "an earlier file proves other records")
        self.hands[str(file.hand_id)] = play
        logged = f"Hand {file.hand_id} is leaf {file.ended.leaf_index} of the signed log {checkpoint.origin}."
        return "PROVED", [logged, *describe(file, hand, play), *NOT_CHECKED]

    def proof(self, raw: bytes) -> Answer:
        proof = verify_proof.parse(raw)
        play = self.hands.get(str(proof.get("hand_id")))
        if play is None:
            warning = [verify_proof.ONLY_ITSELF] if self.trusted.root is None else []
            return "PROVED", warning + verify_proof.verify(proof, self.trusted.root)
        lines = verify_proof.verify(proof, play.root)
        for card in [proof] if proof["kind"] == "card" else proof.get("cards", []):
            check(card["position"] < len(play.dealt), "NOT_DEALT", f"position {card['position']} was never dealt")
        return "PROVED", lines

    def answer(self, path: Path, word: str, lines: list[str]) -> None:
        print("\n  ".join(map(printable, [f"{word}: {path}", *lines])))
        self.codes[{"PROVED": 0, "UNCHECKED": 2}.get(word, 1)] += 1

    @contextmanager
    def reporting_faults(self, path: Path) -> Iterator[None]:
        try:
            yield
        except Refused as refused:
            self.answer(path, refused.name, [str(refused)])
        except (ValueError, OSError) as error:
            print(printable(f"{path}: {str(error)[:300]}"), file=sys.stderr)
            self.codes[2] += 1

    def verify(self, paths: list[Path]) -> None:
        """Proof files come last, because they are compared with the evidence of their hand."""
        proofs = []
        for path in paths:
            with self.reporting_faults(path):
                raw = read(path, MAX_BYTES)
                value = parse_json(raw)
                if isinstance(value, dict) and value.get("format") == "razz.proof.v1":
                    proofs.append((path, raw))
                else:
                    self.answer(path, *self.evidence(read_evidence(value)))
        for path, raw in proofs:
            with self.reporting_faults(path):
                self.answer(path, *self.proof(raw))


def files_in(path: Path) -> list[Path]:
    if not path.is_dir():
        return [path]
    found = sorted(one for one in path.rglob("*") if one.is_file() and one.suffix.lower() == ".json")
    if not found:
        raise Unreadable(f"{path}: the folder has no .json file")
    return found


def keys_in(argument: str) -> list[Key]:
    """The argument is a key, or a file with a key on each line."""
    is_key = argument.count("+") >= 2 and not os.access(argument, os.F_OK)
    texts = [argument.strip()] if is_key else read(Path(argument), MAX_KEY_FILE_BYTES).decode("utf-8-sig").split()
    # An empty file gives the error for an empty key.
    return [read_key(text) for text in texts or [""]]


def run(paths: list[str], keys: list[str] | None, root: str | None, secret_key_file: Path | None) -> int:
    keys = keys or os.environ.get("RAZZ_VERIFIER_KEY", "").split()
    try:
        trusted = Trusted(
            [key for argument in keys for key in keys_in(argument)],
            None if root is None else exactly(32, copied(root).hex()),
            None if secret_key_file is None else exactly(32, read(secret_key_file, 66).decode().strip()),
        )
        files = [file for path in paths for file in files_in(Path(path))]
    except (ValueError, OSError) as error:
        print(printable(str(error)), file=sys.stderr)
        return 2
    verifier = Verifier(trusted)
    verifier.verify(files)
    codes = verifier.codes
    if len(files) > 1:
        print(f"{len(files)} files: {codes[0]} proved, {codes[1]} false, {codes[2]} unreadable or unchecked")
    return 1 if codes[1] else max(codes)


def main() -> int:
    parser = argparse.ArgumentParser(description="Verify evidence of hands, except for the rules of betting.")
    parser.add_argument("files", metavar="FILE", nargs="+", help="evidence, proofs, or folders of them")
    parser.add_argument("--verifier-key", metavar="KEY", action="append", help="the key of the log, or a file with it")
    parser.add_argument("--root", metavar="ROOT", help="the deck_root from the service, in hexadecimal or base64")
    parser.add_argument("--card-key", metavar="FILE", type=Path, help="your secret key, to check your sealed cards")
    args = parser.parse_intermixed_args()
    return run(args.files, args.verifier_key, args.root, args.card_key)


if __name__ == "__main__":
    sys.exit(main())
