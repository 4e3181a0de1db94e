"""Parses a line of the operator's list. It refuses whatever could be booked differently from how it reads."""

import json
import re
from typing import NoReturn

from .databases import Object


def refuse_number(text: str) -> NoReturn:
    """JSON reads 3.000 as 3, but its author may mean 3000."""
    raise ValueError(f"{text} must be a whole number in digits only, such as 3000")


def unique_fields(pairs: list[tuple[str, object]]) -> Object:
    """Converts the names to camel case, because the dealer takes `player_id` and `playerId` for the same field."""
    fields: Object = {}
    for spelling, value in pairs:
        name = re.sub("_([a-z])", lambda found: found[1].upper(), spelling)
        if name in fields:
            raise ValueError(f"the field {json.dumps(name)} occurs twice")
        fields[name] = value
    return fields


def parse_line(line: bytes) -> Object:
    """Raises ValueError with the reason for a refusal."""
    try:
        fields = json.loads(
            line, object_pairs_hook=unique_fields, parse_float=refuse_number, parse_constant=refuse_number
        )
    except (json.JSONDecodeError, RecursionError) as error:
        if separated := re.search(rb'"amount": *(\d+([, ]\d+)+)', line):
            refuse_number(separated[1].decode())
        raise ValueError("it is not valid JSON") from error
    if not isinstance(fields, dict):
        raise ValueError("it must be one JSON object")

    # The API also takes an amount as a string.
    amount = fields.get("amount")
    if isinstance(amount, str) and not re.fullmatch("[0-9]+", amount):
        refuse_number(json.dumps(amount))
    return fields
