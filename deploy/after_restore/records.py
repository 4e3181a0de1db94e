"""Decodes stored records, and makes entries of the list from them."""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta

from .databases import Object, binary

# Field numbers in proto/razz/record/v1.
RECORD_ORIGIN, RECORD_TRANSFER, ORIGIN_CALLER, TRANSFER_REFERENCE = 2, 3, 6, 9


def split_varint(data: bytes) -> tuple[int, bytes]:
    value = 0
    for index, byte in enumerate(data):
        value |= (byte & 0x7F) << (7 * index)
        if byte < 0x80:
            return value, data[index + 1 :]
    raise ValueError("a number is cut off")


def protobuf_values(message: bytes, number: int) -> Iterator[bytes | int]:
    """Yields each value of a field. Records have only strings, nested messages and varints."""
    while message:
        tag, message = split_varint(message)
        varint, message = split_varint(message)
        value: bytes | int = varint
        if tag & 7 == 2:
            value, message = message[:varint], message[varint:]
        if tag >> 3 == number:
            yield value


def protobuf_messages(message: bytes, number: int) -> Iterator[bytes]:
    return (value for value in protobuf_values(message, number) if isinstance(value, bytes))


def protobuf_field(message: bytes, *path: int) -> bytes:
    """Returns the string or message at a path of field numbers."""
    for number in path:
        message = next(protobuf_messages(message, number), b"")
    return message


def caller_of(row: Object) -> str:
    return protobuf_field(binary(row["bytes"]), RECORD_ORIGIN, ORIGIN_CALLER).decode()


def reference_of(payment: Object) -> str:
    return protobuf_field(binary(payment["bytes"]), RECORD_TRANSFER, TRANSFER_REFERENCE).decode()


def entry(method: str, fields: Object, row: Object, caller: str) -> Object:
    time = datetime.fromtimestamp(0, UTC) + timedelta(microseconds=int(row["micros"]))
    origin = {"requestId": row["request_id"], "by": caller, "time": f"{time:%Y-%m-%dT%H:%M:%S.%fZ}"}
    return {"call": method} | {name: value for name, value in (fields | origin).items() if value}
