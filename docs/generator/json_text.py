"""Formats JSON with few lines, so that a change to one field or call gives a short diff."""

import json

WIDTH = 120


def format_json(value: object, indent: str = "", prefix: str = "") -> str:
    """Keeps a value on one line if it fits. A description does not count, because a string cannot be wrapped."""
    measured = {**value, "description": ""} if isinstance(value, dict) and "description" in value else value
    # The line also needs room for a comma.
    if not isinstance(value, dict | list) or len(indent + prefix + json.dumps(measured)) < WIDTH:
        return indent + prefix + json.dumps(value)
    if isinstance(value, dict):
        opening, closing = "{", "}"
        members = [format_json(member, indent + "  ", f"{json.dumps(key)}: ") for key, member in value.items()]
    else:
        opening, closing = "[", "]"
        members = [format_json(member, indent + "  ") for member in value]
    return "\n".join([indent + prefix + opening, ",\n".join(members), indent + closing])
