"""Verifies evidence files (a whole hand) and proof files (cards or a deck), alone and against each other."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any, NamedTuple
from uuid import UUID

import verify_proof
from verify_proof import Refused, check

from .cards import cards_in
from .checks import check_evidence
from .doubts import doubts_of
from .file import MAX_BYTES, Evidence, parse_json, read_evidence, unwrap_response
from .folders import read
from .joined import Contradiction, Joined
from .log import Key, check_signed
from .receipts import Receipts
from .report import MAX_REASON, Report
from .story import story_of
from .tally import Tally, grade_lines

NEEDS_KEY = "the signature was not checked, so anybody may have written this. Add --verifier-key."
NEEDS_ROOT = "it was only checked against itself, so anybody may have written it. Add its hand's evidence, or --root."
RESTORE = [
    "Keep both files. Each is proved alone. An honest restore from a backup can cause this too: it gives an open hand",
    "two ends, and reuses the numbers of lost hands. Ask the house whether it has announced a restore.",
]


class Trusted(NamedTuple):
    """What the user brings to the check."""

    keys: list[Key]
    root: bytes | None
    secret_key: bytes | None
    receipts: Receipts


class Deal(NamedTuple):
    """The facts from a hand's evidence that its proof files must match. `seats` maps each position to its seat."""

    root: bytes
    seats: dict[int, int | None]
    signed_with: list[str]


def check_dealt(proof: dict[str, Any], deal: Deal) -> Iterator[str]:
    """Checks that each card of a proof was dealt, and yields a line that says who got it."""
    if proof["kind"] == "deck":
        return

    for position, _ in cards_in(proof):
        check(position in deal.seats, "NOT_DEALT", f"position {position} was never dealt")
        seat = deal.seats[position]
        fate = "the common card" if seat is None else f"due to seat {seat}"
        yield f"By the evidence of the hand, position {position} was {fate}."


class Batch:
    def __init__(self, trusted: Trusted, report: Report) -> None:
        self.trusted = trusted
        self.report = report
        self.joined = Joined()
        self.tally = Tally(trusted.receipts)
        self.deals: dict[str, Deal] = {}
        # The lines that name the keys of the current file, once its signature has passed.
        self.signed_with: list[str] = []

    def verify(self, paths: list[Path]) -> None:
        """Reports on each file. Proof files come last, because they are compared with the evidence of their hand."""
        proofs = []
        for path in paths:
            with self.answering(path):
                raw = read(path, MAX_BYTES)
                value = parse_json(raw)
                if isinstance(value, dict) and value.get("format") == "razz.proof.v1":
                    proofs.append((path, verify_proof.parse(raw)))
                else:
                    self.evidence(path, read_evidence(unwrap_response(value)))

        for path, proof in proofs:
            with self.answering(path):
                self.proof(path, proof)

    @contextmanager
    def answering(self, path: Path) -> Iterator[None]:
        """Reports an exception in its block as the answer for this file: false, or unreadable."""
        self.signed_with = []
        try:
            yield
        except Refused as refused:
            self.report.false(path, refused.name, str(refused)[:MAX_REASON], self.signed_with)
        except Contradiction as found:
            cause = RESTORE if found.name == "TWO_VERSIONS" else []
            self.report.false(path, found.name, str(found), [*cause, *self.signed_with])
        except (ValueError, OSError) as error:
            self.report.unreadable(path, str(error))

    def evidence(self, path: Path, file: Evidence) -> None:
        """Runs `prove` on an evidence file, and counts its hand as false if that fails."""
        try:
            self.prove(path, file)
        except (Refused, Contradiction):
            self.tally.false.add(file.hand_id.bytes)
            raise

    def prove(self, path: Path, file: Evidence) -> None:
        """Checks evidence alone and then against the earlier files, and reports what it proves."""
        keys, root, secret_key, receipts = self.trusted
        signers = check_signed(file.ended.checkpoint, keys) if keys else []
        self.signed_with = [f"The checkpoint is signed with the key {key.name}+{key.id.hex()}." for key in signers]

        checked = check_evidence(file, root, secret_key, receipts)
        if not keys:
            self.tally.unchecked.add(checked.hand.id)
            self.report.unchecked(path, NEEDS_KEY)
            return

        self.joined.add_hand(path, checked)
        self.tally.add_proved(checked)
        self.deals[str(file.hand_id)] = Deal(checked.hand.opened.root, checked.table.dealt, self.signed_with)

        doubts = list(doubts_of(checked.hand, checked.table))
        self.report.warnings.update(doubt.name for doubt in doubts)
        head = [*map(str, doubts), *grade_lines(checked, receipts)]
        self.report.proved(path, head, [*self.signed_with, *story_of(checked)])

    def proof(self, path: Path, proof: dict[str, Any]) -> None:
        """Verifies a proof file against the root from the evidence of its hand, or else the user's root."""
        deal = self.deals.get(str(proof.get("hand_id")))
        root = deal.root if deal else self.trusted.root
        lines = verify_proof.verify(proof, root)
        if deal:
            lines = [line for line in lines if line != verify_proof.SEAT_NOT_CHECKED]
            lines += [*check_dealt(proof, deal), *deal.signed_with]

        if root is None:
            self.report.unchecked(path, NEEDS_ROOT)
            return

        self.joined.add_cards(path, UUID(proof["hand_id"]), root, cards_in(proof))
        self.report.proved(path, [], lines)
