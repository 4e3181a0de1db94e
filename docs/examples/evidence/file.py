"""Reads an evidence file. All of it is read before the first check, so an unreadable file never counts as false."""

import json
import re
import uuid
from dataclasses import dataclass
from typing import Any

from verify_proof import CARDS, LEVELS, Unreadable, each_once, exactly, fields, id_of, listed, outcome, whole

from .log import Inclusion, from_base64, read_inclusion

FORMAT = "razz.evidence.v1"
MAX_BYTES = 16 * 1024 * 1024
MAX_VALUES = 500_000
MAX_RECORD_BYTES = 256 * 1024
MAX_DOWN_CARDS = 3
UTF_16_MARKS = (b"\xff\xfe", b"\xfe\xff")
OPTIONAL = ("player_id", "sealed_cards", "sealed_paths", "deck")
RESPONSE_FIELDS = {"evidence": str, "confidential": bool, "$typeName": str}


@dataclass(frozen=True)
class Evidence:
    """The fields of the file. Proofs of cards and of the deck stay JSON, as verify_proof.py takes them."""

    hand_id: uuid.UUID
    records: list[bytes]
    ended: Inclusion
    cards: list[dict[str, Any]]
    player_id: str | None
    sealed_cards: bytes | None
    sealed_paths: list[list[str]]
    deck: dict[str, Any] | None


def parse_json(raw: bytes) -> Any:
    if len(raw) > MAX_BYTES:
        raise Unreadable(f"the file is too large; at most {MAX_BYTES // 1024 // 1024} MiB are expected")

    try:
        text = raw.decode("utf-16" if raw.startswith(UTF_16_MARKS) else "utf-8-sig")
        if text.startswith('{"table_id"'):
            raise Unreadable("it has receipts, so put --receipts before it")

        # Limit the number of values before the parser allocates them.
        separators = sum(text.count(character) for character in ",[{")
        if separators > MAX_VALUES:
            raise Unreadable(f"at most {MAX_VALUES} commas and opening brackets are expected")
        return json.loads(text, parse_int=whole, object_pairs_hook=each_once)
    except (ValueError, RecursionError) as error:
        raise Unreadable(f"not a valid evidence or proof file: {error}") from None


def is_response(value: Any) -> bool:
    """Whether a value has only the fields of a response of GetEvidence, each with its type or null."""
    if not isinstance(value, dict) or not value.keys() <= RESPONSE_FIELDS.keys():
        return False
    return all(field is None or isinstance(field, RESPONSE_FIELDS[name]) for name, field in value.items())


def unwrap_response(value: Any) -> Any:
    """Returns the JSON inside a response of GetEvidence, or inside a string. Any other value stays as it is."""
    text = value.get("evidence") if is_response(value) else value
    return parse_json(text.encode()) if isinstance(text, str) else value


def string(value: object) -> str:
    if not isinstance(value, str):
        raise Unreadable("a string is expected")
    return value


def sized(value: object, least: int, most: int) -> list[Any]:
    items = list(listed(value))
    if not least <= len(items) <= most:
        raise Unreadable(f"a list of {least} to {most} entries is expected")
    return items


def record_of(value: object) -> bytes:
    record = from_base64(string(value))
    if len(record) > MAX_RECORD_BYTES:
        raise Unreadable(f"a record of at most {MAX_RECORD_BYTES // 1024} KiB is expected")
    return record


def player_of(value: object) -> str:
    if not re.fullmatch("[!-~]{1,64}", string(value)):
        raise Unreadable("a player_id of 1 to 64 printable ASCII characters without spaces is expected")
    return string(value)


def proof_of(kind: str, value: object) -> dict[str, Any]:
    if not isinstance(value, dict) or value.get("kind") != kind or outcome(value) == "UNREADABLE":
        raise Unreadable(f"a well-formed razz.proof.v1 object of kind {kind} is expected")
    return value


def path_of(value: object) -> list[str]:
    """Reads a card's Merkle path, which has a hash of 32 bytes for each level."""
    return [exactly(32, node).hex() for node in sized(value, LEVELS, LEVELS)]


def read_evidence(value: object) -> Evidence:
    if not isinstance(value, dict) or value.get("format") != FORMAT:
        raise Unreadable(f"an object with the format {FORMAT!r} or 'razz.proof.v1' is expected")

    required = {name: field for name, field in value.items() if name not in OPTIONAL}
    _, hand_id, records, ended, cards = fields(required, "format", "hand_id", "records", "ended", "cards")
    paths = sized(value.get("sealed_paths", []), 0, MAX_DOWN_CARDS)

    return Evidence(
        hand_id=uuid.UUID(bytes=id_of(hand_id)),
        records=[record_of(record) for record in sized(records, 1, MAX_VALUES)],
        ended=read_inclusion(string(ended)),
        cards=[proof_of("card", card) for card in sized(cards, 0, CARDS)],
        player_id=player_of(value["player_id"]) if "player_id" in value else None,
        sealed_cards=from_base64(string(value["sealed_cards"])) if "sealed_cards" in value else None,
        sealed_paths=[path_of(path) for path in paths],
        deck=proof_of("deck", value["deck"]) if "deck" in value else None,
    )
