"""Reads and writes protobuf by a schema: as much of the wire format as the records use."""

from collections.abc import Container, Iterator
from enum import Enum
from types import SimpleNamespace
from typing import Any, NamedTuple

VARINT, FIXED_64, LENGTH, GROUP, END_OF_GROUP, FIXED_32 = range(6)
MAX_DEPTH = 100

Message = SimpleNamespace


class Malformed(Exception):
    """The bytes are not a valid message."""


class Label(Enum):
    PLAIN = "has a default, which is not written"
    OPTIONAL = "is None if absent"
    REQUIRED = "is None if absent, which is not valid"
    REPEATED = "is a list"
    ONE_OF = "is no attribute if absent; a valid message has exactly one of these, and no other field"


class Number(NamedTuple):
    """A varint, read without a sign. Only a time can be negative."""

    values: Container[int]


class Bytes(NamedTuple):
    """Bytes, or a string with `is_text`."""

    lengths: Container[int]
    is_text: bool = False


class Field(NamedTuple):
    name: str
    kind: "Number | Bytes | Schema"
    label: Label = Label.PLAIN


# The fields of a message, by their numbers in ascending order.
Schema = dict[int, Field]


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """The value, and the offset after it."""
    value = 0
    for count, byte in enumerate(data[at : at + 10]):
        value |= (byte & 0x7F) << 7 * count
        if byte < 0x80 and value < 2**64:
            return value, at + count + 1
    raise Malformed("a number is cut off or too long")


def varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def read_entry(data: bytes, at: int, depth: int) -> tuple[int, int, Any, int]:
    """The field number, the wire type, the value, and the offset after it."""
    tag, at = read_varint(data, at)
    number, wire_type = divmod(tag, 8)
    if not 0 < number < 2**29 or wire_type > FIXED_32:
        raise Malformed(f"{tag} is not a tag")

    if wire_type == VARINT:
        return number, wire_type, *read_varint(data, at)
    if wire_type in (GROUP, END_OF_GROUP):
        return number, wire_type, None, skip_group(data, at, number, depth + 1) if wire_type == GROUP else at
    length, at = read_varint(data, at) if wire_type == LENGTH else (8 if wire_type == FIXED_64 else 4, at)
    if at + length > len(data):
        raise Malformed("a field is cut off")
    return number, wire_type, data[at : at + length], at + length


def skip_group(data: bytes, at: int, number: int, depth: int) -> int:
    """No valid record has a group, but one that has is still protobuf, and can be in the log."""
    if depth > MAX_DEPTH:
        raise Malformed("groups are nested too deeply")

    wire_type = GROUP
    while wire_type != END_OF_GROUP:
        last, wire_type, _, at = read_entry(data, at, depth)
    if last != number:
        raise Malformed("a group has the end of another one")
    return at


def entries(data: bytes) -> Iterator[tuple[int, int, Any]]:
    at = 0
    while at < len(data):
        number, wire_type, value, at = read_entry(data, at, 0)
        if wire_type == END_OF_GROUP:
            raise Malformed("a group ends that has not begun")
        yield number, wire_type, value


def is_choice(schema: Schema) -> bool:
    return schema[1].label is Label.ONE_OF


def default(field: Field) -> Any:
    if field.label is Label.REPEATED:
        return []
    if field.label is not Label.PLAIN:
        return None
    return 0 if isinstance(field.kind, Number) else b""


def decode(schema: Schema, data: bytes, earlier: Message | None = None) -> Message:
    """Skips unknown fields, and checks no range. Strings stay bytes. A message that occurs twice is merged."""
    values = {} if is_choice(schema) else {field.name: default(field) for field in schema.values()}
    if earlier:
        values = vars(earlier)

    for number, wire_type, value in entries(data):
        if number not in schema:
            continue

        name, kind, label = schema[number]
        if wire_type != (VARINT if isinstance(kind, Number) else LENGTH):
            raise Malformed(f"{name} has the wrong wire type")
        if isinstance(kind, Bytes) and kind.is_text and value.decode(errors="ignore").encode() != value:
            raise Malformed(f"{name} is not UTF-8")

        if isinstance(kind, dict):
            value = decode(kind, value, None if label is Label.REPEATED else values.get(name))

        if label is Label.REPEATED:
            values[name].append(value)
        elif label is Label.ONE_OF:
            values = {name: value}
        else:
            values[name] = value
    return Message(**values)


def fields_of(schema: Schema, message: Message) -> Schema:
    names = vars(message)
    return {number: field for number, field in schema.items() if field.name in names}


def values_of(message: Message, field: Field) -> list[Any]:
    value = getattr(message, field.name)
    if field.label is Label.REPEATED:
        return list(value)
    return [] if value is None else [value]


def encode(schema: Schema, message: Message) -> bytes:
    """The canonical encoding: fields in ascending order, the shortest varints, and no defaults."""
    parts = []
    for number, field in fields_of(schema, message).items():
        for value in values_of(message, field):
            if field.label is Label.PLAIN and not value:
                continue
            if isinstance(field.kind, Number):
                parts += [varint(8 * number + VARINT), varint(value)]
            else:
                body = encode(field.kind, value) if isinstance(field.kind, dict) else value
                parts += [varint(8 * number + LENGTH), varint(len(body)), body]
    return b"".join(parts)


def validate(schema: Schema, message: Message) -> None:
    """Checks that what is required is there, and that each value is in its range."""
    if is_choice(schema) and not vars(message):
        raise Malformed("it needs exactly one kind")

    for field in fields_of(schema, message).values():
        values = values_of(message, field)
        if field.label is Label.REQUIRED and not values:
            raise Malformed(f"{field.name} is missing")
        for value in values:
            if isinstance(field.kind, dict):
                validate(field.kind, value)
            elif isinstance(field.kind, Number) and value not in field.kind.values:
                raise Malformed(f"{field.name} is out of range")
            elif isinstance(field.kind, Bytes) and len(value) not in field.kind.lengths:
                raise Malformed(f"{field.name} has the wrong length")
