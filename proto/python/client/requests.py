"""Builds request messages from a method's arguments."""

import time
from collections.abc import MutableSequence
from datetime import datetime, timedelta
from functools import cache
from typing import Any, TypeVar
from uuid import uuid4

from google.api import field_behavior_pb2  # type: ignore[import-untyped]
from google.protobuf.duration_pb2 import Duration
from google.protobuf.message import Message
from google.protobuf.timestamp_pb2 import Timestamp

from .arguments import wrong_type

M = TypeVar("M", bound=Message)


def build(kind: type[M], request: M | None, /, **fields: Any) -> M:
    """Returns a copy of `request` with `fields` replaced. The library may modify the copy."""
    message = kind()
    if request is not None:
        try:
            message.CopyFrom(request)
        except (TypeError, AttributeError):
            raise wrong_type("request", f"{kind.__name__}, or its fields as keyword arguments", request) from None

    for name, value in fields.items():
        if value is not None:
            replace_field(message, name, value)
    return message


def replace_field(message: Message, name: str, value: object) -> None:
    message.ClearField(name)

    # Protobuf would make a list of the string's characters.
    is_nonempty_string = isinstance(value, str) and value != ""
    if is_nonempty_string and isinstance(getattr(message, name), MutableSequence):
        raise wrong_type(name, "a list", value)

    # Only a constructor accepts every kind of field. Its errors omit the field's name, so that is added here.
    kind = type(message)
    try:
        message.MergeFrom(kind(**{name: convert_time(value)}))
    except (TypeError, AttributeError) as error:
        expected = type_name(getattr(message, name))
        raise TypeError(f"{name}: expected {expected}, got {type_name(value)}: {error}") from None
    except ValueError as error:
        enum = message.DESCRIPTOR.fields_by_name[name].enum_type
        choices = f". Expected one of {', '.join(enum.values_by_name)}" if enum else ""
        raise ValueError(f"{name}: {error}{choices}") from None


def convert_time(value: object) -> object:
    """Converts a `datetime` or `timedelta` to a message, which constructors in older protobuf versions do not do."""
    if isinstance(value, dict):
        return {name: convert_time(each) for name, each in value.items()}
    if isinstance(value, datetime):
        # Python reads a time without a zone as local time, and protobuf as UTC. Only on UTC do they always agree.
        if value.utcoffset() is None and (time.timezone or time.altzone):
            raise ValueError(
                "this datetime has no time zone, and the machine is not on UTC. Use datetime.now(timezone.utc), or "
                "add .astimezone() to a local time, or .replace(tzinfo=timezone.utc) to one in UTC"
            )
        timestamp = Timestamp()
        timestamp.FromDatetime(value)
        return timestamp
    if isinstance(value, timedelta):
        duration = Duration()
        duration.FromTimedelta(value)
        return duration
    return value


def type_name(value: object) -> str:
    return "list" if isinstance(value, MutableSequence) else type(value).__name__


@cache
def has_idempotency_key(descriptor: Any) -> bool:
    """Returns whether a message requires a `request_id`. An optional one, as in `ListTransfers`, is a filter."""
    field = descriptor.fields_by_name.get("request_id")
    behaviors = field.GetOptions().Extensions[field_behavior_pb2.field_behavior] if field else ()
    return field_behavior_pb2.REQUIRED in behaviors


def identify(request: Any) -> str | None:
    """Returns a command's `request_id`, generating one if it is empty. `GetEvidence` has it in a nested message."""
    if has_idempotency_key(request.DESCRIPTOR):
        request.request_id = request.request_id or str(uuid4())
        return str(request.request_id)

    for _, value in request.ListFields():
        if isinstance(value, Message) and (nested_id := identify(value)):
            return nested_id
    return None
