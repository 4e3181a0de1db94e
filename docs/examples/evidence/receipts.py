"""Reads the receipts of a cutting program: "Receipts" in docs/audit/cut-format.md."""

import json
import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from verify_proof import Unreadable, exactly, id_of, number

from .file import UTF_16_MARKS, player_of
from .folders import read
from .log import expect

MAX_BYTES = 256 * 1024 * 1024
MAX_LIST_BYTES = 16 * 1024 * 1024
AROUND_A_LINE = " \t\r\ufeff"

# A function that reads a field, and the words for what it expects.
Form = tuple[Callable[[Any], Any], str]
ID: Form = (id_of, "a UUID in lower case")
HAND_NUMBER: Form = (lambda value: number(value, 1, 2**31 - 1), "an integer from 1 to 2147483647")
HASH: Form = (lambda value: exactly(32, value), "64 hex digits in lower case")

FIELDS: dict[str, Form] = {
    "table_id": ID,
    "hand_number": HAND_NUMBER,
    "not_counted_from": HAND_NUMBER,
    "not_counted_to": HAND_NUMBER,
    "hand_id": ID,
    "player_id": (player_of, "1 to 64 printable ASCII characters without spaces"),
    "seat": (lambda value: number(value, 1, 8), "an integer from 1 to 8"),
    "opening": HASH,
    "pledge": HASH,
    "other_opening": HASH,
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
    not_counted_from: int = 0
    not_counted_to: int = 0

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
        is_required = name not in Receipt._field_defaults
        try:
            if is_required or name in value:
                found[name] = reader(value.get(name))
        except Unreadable:
            raise Unreadable(f"{name} must be {form}") from None

    receipt = Receipt(**found)
    expect(bool(receipt.opening) == bool(receipt.pledge), "an opening together with its pledge")
    expect(not (receipt.opening and receipt.other_opening), "other_opening without opening and pledge")
    expect(receipt.hand_id or not receipt.shown, "a hand_id beside an opening")
    if receipt.not_counted_from or receipt.not_counted_to:
        is_range = 0 < receipt.not_counted_from <= receipt.not_counted_to and not receipt.hand_id
        expect(is_range, "a range from not_counted_from to not_counted_to, without a hand_id,")
    return receipt


def not_json(word: str) -> NoReturn:
    """Rejects NaN and Infinity, which Python's parser would accept."""
    raise ValueError(word)


def is_torn(line: str) -> bool:
    """Whether a line that is not JSON can be left by an interrupted write: part of one receipt, or zeros."""
    has_several_receipts = line.count('"table_id"') > 1
    return line.startswith(("{", "\0")) and not has_several_receipts


def lines_of(path: Path, limit: int) -> Iterator[tuple[int, str]]:
    """The lines that are not empty, with their numbers."""
    raw = read(path, limit)
    if len(raw) > limit:
        raise Unreadable(f"{path}: a file of at most {limit // 1024 // 1024} MiB is expected")

    try:
        text = raw.decode("utf-16" if raw.startswith(UTF_16_MARKS) else "utf-8")
    except UnicodeDecodeError:
        raise Unreadable(f"{path}: text in UTF-8, or in UTF-16 with a byte order mark, is expected") from None

    for count, padded in enumerate(text.split("\n"), 1):
        if line := padded.strip(AROUND_A_LINE):
            yield count, line


def read_hand_list(path: Path) -> set[Slot]:
    """Reads the list of hands without receipts."""
    hands = set()
    for count, line in lines_of(path, MAX_LIST_BYTES):
        found = re.fullmatch("hand ([0-9]{1,10}) of table ([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})", line)
        if not found:
            raise Unreadable(f'line {count}: "hand NUMBER of table TABLE_ID" is expected')
        hands.add((id_of(found[2]), int(found[1])))
    return hands


class Receipts:
    """An index of the lines in all of the user's files of receipts."""

    def __init__(self, paths: Sequence[Path]) -> None:
        self.paths = paths
        # The receipts by hand id. Those of hands that were not shown are under None.
        self.by_hand: dict[bytes | None, list[Receipt]] = {}
        # The hand ids that the house has shown for each table and number.
        self.ids: defaultdict[Slot, set[bytes]] = defaultdict(set)
        self.openings_of_pledge: defaultdict[bytes, set[bytes]] = defaultdict(set)
        # The first and last hand of each range that is not counted.
        self.range_ends: set[Slot] = set()
        self.torn = 0
        for path in paths:
            self.add_file(path)

    def has_file(self, path: Path) -> bool:
        return any(path.exists() and path.samefile(own) for own in self.paths)

    def add_file(self, path: Path) -> None:
        for count, line in lines_of(path, MAX_BYTES):
            try:
                self.add_line(line)
            except Unreadable as error:
                raise Unreadable(f"{path}: line {count} is no receipt: {error}") from None

    def add_line(self, line: str) -> None:
        try:
            value = json.loads(line, parse_constant=not_json)
        except (ValueError, RecursionError):
            expect(is_torn(line), "one JSON object in each line")
            self.torn += 1
            return

        receipt = receipt_of(value)
        if receipt.not_counted_to:
            self.range_ends.add((receipt.table_id, receipt.not_counted_from))
            self.range_ends.add((receipt.table_id, receipt.not_counted_to))
            return

        self.by_hand.setdefault(receipt.hand_id, []).append(receipt)
        if receipt.hand_id:
            self.ids[receipt.slot].add(receipt.hand_id)
        if receipt.pledge and receipt.opening:
            self.openings_of_pledge[receipt.pledge].add(receipt.opening)

    def of(self, hand_id: bytes | None) -> list[Receipt]:
        return self.by_hand.get(hand_id, [])
