"""Reads and writes the receipts file, as specified in docs/audit/cut-format.md."""

import json
import os
import re
import stat
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, fields
from pathlib import Path
from typing import BinaryIO

UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
PLAYER_ID = "[!-~]{1,64}"
HASH = "[0-9a-f]{64}"
MAX_HAND_NUMBER = 2**31 - 1
MAX_SEAT = 8
# The largest receipts file that verifiers read.
MAX_BYTES = 256 * 1024 * 1024
# The encoding for each byte order mark.
UTF_16 = {b"\xff\xfe": "utf-16-le", b"\xfe\xff": "utf-16-be"}


def matches(pattern: str, value: object) -> bool:
    return isinstance(value, str) and re.fullmatch(pattern, value) is not None


def is_count(value: object, most: int) -> bool:
    return type(value) is int and 1 <= value <= most


@dataclass(frozen=True, kw_only=True)
class Receipt:
    """A record of what the cutting program saw of one hand. It contains no secrets."""

    table_id: str
    hand_number: int
    hand_id: str | None = None
    """The ID of the hand, or None if the program was not shown the hand."""
    player_id: str
    seat: int
    opening: str | None = None
    """The hash of the hand's first record. Both `opening` and `pledge` are None if the program did not cut."""
    pledge: str | None = None
    other_opening: str | None = None
    """A different opening that the dealer showed for a hand after the cut. An honest dealer never does this."""


@dataclass(frozen=True, kw_only=True)
class NotCounted:
    """A range of hands in which the house showed the player as not playing. It is not passed to callbacks."""

    table_id: str
    hand_number: int
    """Copied from an earlier line, so that a verifier without support for ranges does not count an extra hand."""
    player_id: str
    seat: int
    not_counted_from: int
    not_counted_to: int


def is_valid(receipt: Receipt) -> bool:
    has_required_fields = (
        matches(UUID, receipt.table_id)
        and is_count(receipt.hand_number, MAX_HAND_NUMBER)
        and matches(PLAYER_ID, receipt.player_id)
        and is_count(receipt.seat, MAX_SEAT)
    )
    if not has_required_fields:
        return False

    has_hand_id = matches(UUID, receipt.hand_id)
    is_cut = receipt.opening is not None or receipt.pledge is not None
    if receipt.other_opening is not None:
        return has_hand_id and not is_cut and matches(HASH, receipt.other_opening)
    if is_cut:
        return has_hand_id and matches(HASH, receipt.opening) and matches(HASH, receipt.pledge)
    return has_hand_id or receipt.hand_id is None


def from_json(value: object) -> Receipt | NotCounted | None:
    """Converts a parsed line, and ignores its unknown fields. Returns None if the line is invalid."""
    if not isinstance(value, dict):
        return None

    known = {field.name: value[field.name] for field in fields(Receipt) if field.name in value}
    try:
        receipt = Receipt(**known)
    except TypeError:
        return None
    if None in known.values() or not is_valid(receipt):
        return None

    if "not_counted_from" not in value and "not_counted_to" not in value:
        return receipt

    first, last = value.get("not_counted_from", 0), value.get("not_counted_to", 0)
    is_range = is_count(last, MAX_HAND_NUMBER) and is_count(first, most=last)
    if not is_range or receipt.hand_id:
        return None
    return NotCounted(**known, not_counted_from=first, not_counted_to=last)


def to_line(receipt: Receipt | NotCounted) -> str:
    present = {name: value for name, value in vars(receipt).items() if value is not None}
    return json.dumps(present, separators=(",", ":")) + "\n"


def is_torn(line: str) -> bool:
    """Returns whether a line that is not JSON can be left by an interrupted write: part of one receipt, or zeros."""
    has_several_receipts = line.count('"table_id"') > 1
    return line.startswith(("{", "\0")) and not has_several_receipts


def read(path: Path) -> Iterator[Receipt]:
    """Yields the receipts in a file, skipping torn lines and ranges. A missing file counts as empty."""
    try:
        status = path.stat()
    except FileNotFoundError:
        return
    if not stat.S_ISREG(status.st_mode) or status.st_size > MAX_BYTES:
        raise ValueError(f"{path}: expected a regular file of at most 256 MiB. Name a new file for the receipts")

    with path.open("rb") as raw:
        encoding = UTF_16.get(raw.read(2), "utf-8")
    if encoding != "utf-8" and status.st_size % 2:
        raise ValueError(f"{path}: expected text in UTF-8, or in UTF-16 with a byte order mark")

    with path.open(encoding=encoding, errors="replace", newline="\n") as file:
        for number, padded in enumerate(file, 1):
            line = padded.strip(" \t\r\n\ufeff")
            try:
                # `parse_constant=int` rejects NaN and Infinity, which are not valid JSON.
                receipt = from_json(json.loads(line, parse_constant=int))
            except (ValueError, RecursionError):
                if not line or is_torn(line):
                    continue
                receipt = None

            if receipt is None:
                raise ValueError(f"{path}: line {number} is not a receipt. Name a file of receipts, or a new file")
            if isinstance(receipt, Receipt):
                yield receipt


def open_to_append(path: Path) -> BinaryIO:
    """Opens a file, unbuffered, so that the system itself puts each write at the end."""
    if sys.platform == "win32":
        # Here, mode "a" seeks and then writes, so concurrent writers could overwrite each other's receipts.
        import ctypes
        import msvcrt

        read_and_append, share_all, open_always = 0x80000004, 7, 4
        create_file = ctypes.WinDLL("kernel32", use_last_error=True).CreateFileW
        create_file.restype = ctypes.c_ssize_t
        handle = create_file(str(path), read_and_append, share_all, None, open_always, 0, None)
        if handle == -1:
            code = ctypes.get_last_error()
            raise OSError(None, ctypes.FormatError(code), str(path), code)
        return os.fdopen(msvcrt.open_osfhandle(handle, os.O_NOINHERIT), "a+b", buffering=0)

    return path.open("a+b", buffering=0)


def append(path: Path, receipts: Iterable[Receipt | NotCounted]) -> None:
    """Appends lines and syncs them to disk. Uses a single write, so that concurrent programs do not interleave."""
    with open_to_append(path) as file:
        file.seek(0)
        encoding = UTF_16.get(file.read(2), "utf-8")
        newline = "\n".encode(encoding)
        data = "".join(map(to_line, receipts)).encode(encoding)

        # Terminate a torn last line. Another program that shares this file may have crashed since the last append, even
        # in the middle of a UTF-16 code unit.
        size = file.seek(0, os.SEEK_END)
        padding = b"\0" * (size % len(newline))
        file.seek(max(size - len(newline), 0))
        ends_with_newline = not padding and file.read(len(newline)) == newline
        if size > 0 and not ends_with_newline:
            data = padding + newline + data

        if file.write(data) != len(data):
            raise OSError(f"{path}: only a part of a receipt was written. The disk may be full")
        os.fsync(file.fileno())

    # Sync the directory of a new file, except on Windows, which cannot open directories.
    if not size and os.name != "nt":
        folder = os.open(path.resolve().parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
