#!/usr/bin/env python3
"""Verifies evidence files offline, as specified in docs/audit/evidence-format.md. It also takes proof files and
folders. Needs only the standard library, and the files beside it.

Exit codes: 0 all files hold, 1 one is false (the first word says why), 2 one cannot be read, or is unchecked.
"""

import argparse
import os
import sys
from collections.abc import Sequence
from pathlib import Path

from evidence.batch import Batch, Trusted
from evidence.folders import Found, read
from evidence.keys import keys_in, text_of
from evidence.receipts import Receipts, read_hand_list
from evidence.report import Report, complain
from verify_proof import copied, exactly

NEEDS_FOLDER = (
    "For the summary of all your hands, fetch them with `razz-dealer evidence --receipts FILE --out FOLDER`, "
    "and verify that folder."
)


def verify(paths: list[Path], trusted: Trusted) -> int:
    """Checks the files and folders, prints the answers, and returns the exit code."""
    found = Found(paths, trusted.receipts.has_file)
    report = Report()
    for path, why in found.errors:
        report.unreadable(path, why)
    for path in found.skipped:
        report.skipped(path)

    batch = Batch(trusted, report)
    batch.verify(found.files)
    for path in found.lists:
        with batch.answering(path):
            batch.tally.listed |= read_hand_list(path)

    is_single_file = len(paths) <= 1 and found.files == paths
    if not is_single_file:
        print_summary(paths, batch)
    elif trusted.receipts.paths:
        print(NEEDS_FOLDER)
    return report.exit_code()


def print_summary(paths: list[Path], batch: Batch) -> None:
    print(batch.report.summary())

    involves_cuts = batch.trusted.receipts.paths or batch.tally.has_pledge
    if involves_cuts:
        print(*batch.tally.summary(), sep="\n")
        has_folder = any(map(os.path.isdir, paths))
        if batch.tally.lacks_evidence() and not has_folder:
            print("Only the files that you named count as evidence.", NEEDS_FOLDER)


def read_card_key(path: Path) -> bytes:
    """Reads a file that has a secret key of 32 bytes in hexadecimal."""
    text = text_of(read(path, limit=1024))
    key: bytes = exactly(32, text.strip())
    return key


def run(
    paths: list[str],
    keys: list[str] | None,
    root: str | None,
    card_key: Path | None,
    receipts: Sequence[Path] = (),
) -> int:
    """Reads the user's keys and receipts, verifies the files, and returns the exit code."""
    default_key = os.environ.get("RAZZ_VERIFIER_KEY", "").strip()
    if not keys:
        keys = [default_key] if default_key else []

    try:
        trusted = Trusted(
            keys=[key for argument in keys for key in keys_in(argument)],
            root=None if root is None else exactly(32, copied(root).hex()),
            secret_key=None if card_key is None else read_card_key(card_key),
            receipts=Receipts(receipts),
        )
    except (ValueError, OSError) as error:
        complain(str(error))
        return 2

    return verify([Path(path) for path in paths], trusted)


def main(argv: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Verify evidence of hands.")
    parser.add_argument("files", metavar="FILE", nargs="+", help="evidence, proofs, or folders of them")
    parser.add_argument("--verifier-key", metavar="KEY", action="append", help="the key of the log, or a file with it")
    parser.add_argument("--root", metavar="ROOT", help="the deck_root from the service, in hexadecimal or base64")
    parser.add_argument("--card-key", metavar="FILE", type=Path, help="your secret key, to check your sealed cards")
    about_receipts = "the receipts of your cutting program; repeat it for each device"
    parser.add_argument("--receipts", metavar="FILE", type=Path, action="append", default=[], help=about_receipts)

    args = parser.parse_intermixed_args(argv)
    return run(args.files, args.verifier_key, args.root, args.card_key, receipts=args.receipts)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
