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
# The largest receipts file that verifiers read.
MAX_BYTES = 256 * 1024 * 1024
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


def from_json(value: object) -> Receipt | NotCounted | None:
    if not isinstance(value, dict):
        return None

    known = {field.name: value[field.name] for field in fields(Receipt) if field.name in value}
    try:
        receipt = Receipt(**known)
    except TypeError:
        return None
    if None in known.values() or not is_valid(receipt):
        return None

    if not value.keys() & {"not_counted_from", "not_counted_to"}:
        return receipt
    first, last = value.get("not_counted_from", 0), value.get("not_counted_to", 0)
    is_range = is_count(last, 2**31 - 1) and is_count(first, last) and not receipt.hand_id
    return NotCounted(**known, not_counted_from=first, not_counted_to=last) if is_range else None


def to_line(receipt: Receipt | NotCounted) -> str:
    present = {name: value for name, value in vars(receipt).items() if value is not None}
    return json.dumps(present, separators=(",", ":")) + "\n"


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
        for number, line in enumerate((line.strip(" \t\r\n\ufeff") for line in file), 1):
            try:
                # `parse_constant=int` rejects NaN and Infinity, which are not valid JSON.
                receipt = from_json(json.loads(line, parse_constant=int))
            except (ValueError, RecursionError):
                if line[:1] in ("", "{", "\0") and line.count('"table_id"') < 2:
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
        data, newline = "".join(map(to_line, receipts)).encode(encoding), "\n".encode(encoding)

        size = file.seek(0, os.SEEK_END)
        file.seek(max(size - len(newline), 0))
        # Terminate a torn last line. Another program that shares this file may have crashed since the last append, even
        # in the middle of a UTF-16 code unit.
        padding = bytes(size % len(newline))
        if size and (padding or file.read(len(newline)) != newline):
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
