"""Reads and writes protobuf by a schema: as much of the wire format as the records use."""

from collections.abc import Container, Iterator
from enum import Enum
from types import SimpleNamespace
from typing import Any, NamedTuple

# The wire types. A field's tag is 8 * its number + its wire type.
VARINT, FIXED_64, LENGTH, GROUP, END_OF_GROUP, FIXED_32 = range(6)
MAX_FIELD_NUMBER = 2**29 - 1
MAX_VARINT_BYTES = 10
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
    """Returns the value, and the offset after it. Each byte has seven bits, and its top bit says that more follow."""
    value = 0
    for count, byte in enumerate(data[at : at + MAX_VARINT_BYTES]):
        value |= (byte & 0x7F) << (7 * count)
        is_last = byte < 0x80
        if is_last and value < 2**64:
            return value, at + count + 1
    raise Malformed("a number is cut off or too long")


def varint(value: int) -> bytes:
    if value < 0x80:
        return bytes([value])
    return bytes([(value & 0x7F) | 0x80]) + varint(value >> 7)


def read_entry(data: bytes, at: int, depth: int) -> tuple[int, int, Any, int]:
    """The field number, the wire type, the value, and the offset after it."""
    tag, at = read_varint(data, at)
    number, wire_type = divmod(tag, 8)
    if not 1 <= number <= MAX_FIELD_NUMBER or wire_type > FIXED_32:
        raise Malformed(f"{tag} is not a tag")

    if wire_type == VARINT:
        value, at = read_varint(data, at)
        return number, wire_type, value, at
    if wire_type == GROUP:
        return number, wire_type, None, skip_group(data, at, number, depth + 1)
    if wire_type == END_OF_GROUP:
        return number, wire_type, None, at

    if wire_type == LENGTH:
        length, at = read_varint(data, at)
    else:
        length = 8 if wire_type == FIXED_64 else 4
    if at + length > len(data):
        raise Malformed("a field is cut off")
    return number, wire_type, data[at : at + length], at + length


def skip_group(data: bytes, at: int, number: int, depth: int) -> int:
    """Returns the offset after a group. A record with a group is invalid, but is protobuf, and can be in the log."""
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
    """Whether the message is a single `oneof`. All its fields then have that label, so field 1 decides."""
    return schema[1].label is Label.ONE_OF


def default(field: Field) -> Any:
    if field.label is Label.REPEATED:
        return []
    if field.label is not Label.PLAIN:
        return None
    return 0 if isinstance(field.kind, Number) else b""


def is_utf8(data: bytes) -> bool:
    return data.decode(errors="ignore").encode() == data


def decode(schema: Schema, data: bytes, earlier: Message | None = None) -> Message:
    """Decodes a message. Skips unknown fields, checks no range, and leaves strings as bytes.

    If a nested message occurs twice, the second is merged into the first, which is passed as `earlier`.
    """
    if earlier:
        values = vars(earlier)
    elif is_choice(schema):
        values = {}
    else:
        values = {field.name: default(field) for field in schema.values()}

    for number, wire_type, value in entries(data):
        if number not in schema:
            continue

        name, kind, label = schema[number]
        expected_wire_type = VARINT if isinstance(kind, Number) else LENGTH
        if wire_type != expected_wire_type:
            raise Malformed(f"{name} has the wrong wire type")
        if isinstance(kind, Bytes) and kind.is_text and not is_utf8(value):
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
