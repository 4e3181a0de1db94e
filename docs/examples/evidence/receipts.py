"""Reads the receipts of a cutting program: "Receipts" in docs/audit/cut-format.md."""

import json
from collections import defaultdict
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from verify_proof import Unreadable, exactly, id_of, number

from .file import player_of
from .folders import read
from .log import expect

MAX_BYTES = 256 * 1024 * 1024
AROUND_A_LINE = " \t\r\ufeff"

FIELDS: dict[str, tuple[Callable[[Any], Any], str]] = {
    "table_id": (id_of, "a UUID in lower case"),
    "hand_number": (lambda value: number(value, 1, 2**31 - 1), "an integer from 1 to 2147483647"),
    "hand_id": (id_of, "a UUID in lower case"),
    "player_id": (player_of, "1 to 64 printable ASCII characters without spaces"),
    "seat": (lambda value: number(value, 1, 8), "an integer from 1 to 8"),
    **dict.fromkeys(
        ("opening", "pledge", "other_opening"), (lambda value: exactly(32, value), "64 hex digits in lower case")
    ),
}

# The id of a table, and the number of a hand.
Slot = tuple[bytes, int]


class Receipt(NamedTuple):
    table_id: bytes
    hand_number: int
    player_id: str
    seat: int
    hand_id: bytes | None = None
    opening: bytes | None = None
    pledge: bytes | None = None
    other_opening: bytes | None = None

    @property
    def slot(self) -> Slot:
        return self.table_id, self.hand_number

    @property
    def shown(self) -> bytes | None:
        """The opening that the house has shown."""
        return self.opening or self.other_opening


def receipt_of(value: Any) -> Receipt:
    expect(isinstance(value, dict), "one JSON object in each line")
    found = {}
    for name, (reader, form) in FIELDS.items():
        try:
            if name in value or name not in Receipt._field_defaults:
                found[name] = reader(value.get(name))
        except Unreadable:
            raise Unreadable(f"{name} must be {form}") from None
    receipt = Receipt(**found)
    expect(bool(receipt.opening) == bool(receipt.pledge), "an opening together with its pledge")
    expect(not (receipt.opening and receipt.other_opening), "other_opening without opening and pledge")
    expect(receipt.hand_id or not receipt.shown, "a hand_id beside an opening")
    return receipt


def not_json(word: str) -> NoReturn:
    raise ValueError(word)


class Receipts:
    """The lines of all files. Those of hands that were not shown are under the id None."""

    def __init__(self, paths: Sequence[Path]) -> None:
        self.paths = paths
        self.by_hand: dict[bytes | None, list[Receipt]] = {}
        self.ids: defaultdict[Slot, set[bytes]] = defaultdict(set)
        self.openings_of_pledge: defaultdict[bytes, set[bytes]] = defaultdict(set)
        self.torn = 0
        for path in paths:
            self.add_file(path)

    def has_file(self, path: Path) -> bool:
        return any(path.exists() and path.samefile(own) for own in self.paths)

    def add_file(self, path: Path) -> None:
        raw = read(path, MAX_BYTES)
        if len(raw) > MAX_BYTES:
            raise Unreadable(f"{path}: a file of receipts of at most {MAX_BYTES >> 20} MiB is expected")
        try:
            text = raw.decode("utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8")
        except UnicodeDecodeError:
            raise Unreadable(f"{path}: text in UTF-8, or in UTF-16 with a byte order mark, is expected") from None
        for count, line in enumerate(text.split("\n"), 1):
            try:
                self.add_line(line.strip(AROUND_A_LINE))
            except Unreadable as error:
                raise Unreadable(f"{path}: line {count} is no receipt: {error}") from None

    def add_line(self, line: str) -> None:
        if not line:
            return
        try:
            value = json.loads(line, parse_constant=not_json)
        except (ValueError, RecursionError):
            expect(line[0] in "{\0" and line.count('"table_id"') < 2, "one JSON object in each line")
            self.torn += 1
            return
        receipt = receipt_of(value)
        self.by_hand.setdefault(receipt.hand_id, []).append(receipt)
        if receipt.hand_id:
            self.ids[receipt.slot].add(receipt.hand_id)
        if receipt.pledge and receipt.opening:
            self.openings_of_pledge[receipt.pledge].add(receipt.opening)

    def of(self, hand_id: bytes | None) -> list[Receipt]:
        return self.by_hand.get(hand_id, [])
