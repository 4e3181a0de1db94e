"""The file of receipts, as docs/audit/cut-format.md specifies it."""

import json
import os
import re
import stat
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, fields
from pathlib import Path

UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
PLAYER_ID = "[!-~]{1,64}"
# Verifiers read no more.
MAX_BYTES = 256 * 1024 * 1024


def matches(pattern: str, value: object) -> bool:
    return isinstance(value, str) and re.fullmatch(pattern, value) is not None


def is_count(value: object, most: int) -> bool:
    return type(value) is int and 1 <= value <= most


@dataclass(frozen=True, kw_only=True)
class Receipt:
    """What a cutting program has seen of one hand. It holds no secret."""

    table_id: str
    hand_number: int
    hand_id: str | None = None
    """None if the hand was not shown."""
    player_id: str
    seat: int
    opening: str | None = None
    """None if the program did not cut. So is `pledge`."""
    pledge: str | None = None
    other_opening: str | None = None
    """A second opening of a hand that the program has cut. No honest dealer shows one."""


def is_valid(receipt: Receipt) -> bool:
    hashes = receipt.opening, receipt.pledge, receipt.other_opening
    present = tuple(value is not None for value in hashes)
    return (
        matches(UUID, receipt.table_id)
        and is_count(receipt.hand_number, 2**31 - 1)
        and matches(PLAYER_ID, receipt.player_id)
        and is_count(receipt.seat, 8)
        and (not any(present) if receipt.hand_id is None else matches(UUID, receipt.hand_id))
        and present in ((False, False, False), (True, True, False), (False, False, True))
        and all(value is None or matches("[0-9a-f]{64}", value) for value in hashes)
    )


def from_json(value: object) -> Receipt | None:
    if not isinstance(value, dict):
        return None
    known = {field.name: value[field.name] for field in fields(Receipt) if field.name in value}
    try:
        receipt = Receipt(**known)
    except TypeError:
        return None
    return receipt if None not in known.values() and is_valid(receipt) else None


def to_line(receipt: Receipt) -> bytes:
    present = {name: value for name, value in vars(receipt).items() if value is not None}
    return json.dumps(present, separators=(",", ":")).encode() + b"\n"


def read(path: Path) -> Iterator[Receipt]:
    """Skips torn lines. A missing file has no receipts."""
    try:
        status = path.stat()
    except FileNotFoundError:
        return
    if not stat.S_ISREG(status.st_mode) or status.st_size > MAX_BYTES:
        raise ValueError(f"{path}: expected a regular file of at most 256 MiB. Name a new file for the receipts")
    with path.open(encoding="utf-8", errors="replace", newline="\n") as file:
        for number, line in enumerate((line.strip(" \t\r\n\ufeff") for line in file), 1):
            try:
                # `int` refuses NaN and Infinity, which are not JSON.
                receipt = from_json(json.loads(line, parse_constant=int))
            except (ValueError, RecursionError):
                if line[:1] in ("", "{", "\0") and line.count('"table_id"') < 2:
                    continue
                receipt = None
            if receipt is None:
                raise ValueError(f"{path}: line {number} is not a receipt. Name a file of receipts, or a new file")
            yield receipt


def append(path: Path, receipts: Iterable[Receipt]) -> None:
    """Returns when they are on disk. It is one write, so the lines of several programs do not mix."""
    data = b"".join(map(to_line, receipts))
    with path.open("a+b", buffering=0) as file:
        size = file.seek(0, os.SEEK_END)
        file.seek(max(size - 1, 0))
        # Another program on this file can have crashed since the last append.
        if size and file.read(1) != b"\n":
            data = b"\n" + data
        if file.write(data) != len(data):
            raise OSError(f"{path}: only a part of a receipt was written. The disk may be full")
        os.fsync(file.fileno())
    # Windows cannot open a folder.
    if not size and os.name != "nt":
        folder = os.open(path.resolve().parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
