"""Describes the API's messages in JSON Schema, as the dealer reads and writes them.

A message has up to three schemas. A request must have no unknown field. A response has all of its zero values, and may
gain fields in a later release. A webhook is like a response, but omits zero values.

Each field has exactly one type, because OpenAPI Generator turns a union into a wrapper class that fails at run time.
"""

import re
import sys
from collections.abc import Callable, Iterable

from .descriptors import Call, Definition, Json, definitions, short_name
from .reference import paragraphs

SCALARS: dict[str, Json] = {
    "TYPE_BOOL": {"type": "boolean"},
    "TYPE_BYTES": {"type": "string", "format": "byte", "contentEncoding": "base64"},
    # Protobuf writes NaN and infinity as strings, but all of the API's figures are finite.
    "TYPE_DOUBLE": {"type": "number", "format": "double"},
    "TYPE_INT32": {"type": "integer", "format": "int32"},
    "TYPE_INT64": {"type": "string", "format": "int64", "pattern": "^-?[0-9]+$"},
    "TYPE_STRING": {"type": "string"},
    # The format `duration` would mean ISO 8601.
    "google.protobuf.Duration": {"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]{1,9})?s$", "examples": ["0.5s"]},
    "google.protobuf.FieldMask": {"type": "string", "examples": ["rake,rules.maxRaises"]},
    "google.protobuf.Timestamp": {"type": "string", "format": "date-time"},
}
# The suffix of the request schema of a message that responses contain too.
INPUT = "Input"
WEBHOOK_MESSAGE = "WatchLogResponse"
# The fields that every webhook has. They are never empty, and the dealer writes `index` even if it is 0.
WEBHOOK_REQUIRED = {WEBHOOK_MESSAGE: {"entries", "resume_token"}, "LogEntry": {"index", "leaf", "resume_token"}}


def refer_to(name: str, section: str = "schemas") -> Json:
    return {"$ref": f"#/components/{section}/{name}"}


def open_enum(name: str) -> Json:
    """A plain string. With a reference to the enum, a generated client would reject the values of later releases."""
    return {"type": "string", "x-enum-schema": name, "description": f"The schema `{name}` lists the known values."}


def webhook_name(message: str) -> str:
    return "WebhookBody" if message == WEBHOOK_MESSAGE else f"Webhook{message}"


def to_camel_case(name: str) -> str:
    return re.sub(r"_([a-z])", lambda match: match[1].upper(), name)


def type_name(field: Definition) -> str:
    return short_name(field.descriptor.get("typeName") or field.descriptor["type"])


def is_always_sent(field: Definition) -> bool:
    """Whether responses contain the field even if it is unset. An `optional` field counts as a member of a oneof."""
    descriptor = field.descriptor
    has_presence = descriptor["type"] == "TYPE_MESSAGE" or "oneofIndex" in descriptor
    return descriptor["label"] == "LABEL_REPEATED" or not has_presence


class Schemas:
    def __init__(self, files: list[Json], calls: list[Call]) -> None:
        self.messages = definitions(files, "messageType")
        self.enums = definitions(files, "enumType")
        self.in_requests = self.find_types(call.request.name for call in calls)
        self.in_responses = self.find_types(call.response.name for call in calls)
        self.in_webhooks = self.find_types([WEBHOOK_MESSAGE])
        self.streamed = {call.response.name for call in calls if call.is_stream}
        self.field_names = {field.name for message in self.messages.values() for field in message.members}

    def find_types(self, roots: Iterable[str]) -> set[str]:
        """The names of these messages, and of all types that they contain."""
        found: set[str] = set()
        pending = set(roots)
        while pending:
            found |= pending
            fields = (field for name in pending & self.messages.keys() for field in self.messages[name].members)
            pending = {type_name(field) for field in fields} - found
        return found

    def describe(self, comment: str) -> str:
        """A comment as Markdown, with field names as JSON spells them."""
        # This key of an error's metadata has the same spelling in every protocol.
        kept = {"hand_ids"} if "metadata" in comment else set()

        def respell(word: re.Match[str]) -> str:
            return to_camel_case(word[0]) if word[0] in self.field_names - kept else word[0]

        return re.sub(r"\w+_\w+", respell, "\n\n".join(paragraphs(comment)))

    def request_name(self, message: str) -> str:
        return message + INPUT if message in self.in_responses else message

    def value_schema(self, field: Definition, schema_name: Callable[[str], str]) -> Json:
        name = type_name(field)
        if name in self.messages:
            return refer_to(schema_name(name))
        if name in self.enums:
            return open_enum(name)
        if name not in SCALARS:
            sys.exit(f"docs/generate: add {name}, the type of {field.name}, to SCALARS in docs/generator/schemas.py")
        return SCALARS[name]

    def object_schema(self, message: Definition, required: list[Definition], schema_name: Callable[[str], str]) -> Json:
        properties = {}
        for field in message.members:
            value = self.value_schema(field, schema_name)
            description = f"{self.describe(field.comment)} {value.get('description', '')}".rstrip()
            if field.descriptor["label"] == "LABEL_REPEATED":
                value = {"type": "array", "items": value}
            properties[field.descriptor["jsonName"]] = value | {"description": description}

        schema: Json = {"type": "object", "description": self.describe(message.comment), "properties": properties}
        if required:
            schema["required"] = [field.descriptor["jsonName"] for field in required]
        return schema

    def request_schema(self, message: Definition) -> Json:
        # Settings have no required fields, because `UpdateTable` takes only those in its mask.
        required = [field for field in message.members if field.is_required]
        return self.object_schema(message, required, self.request_name) | {"additionalProperties": False}

    def response_schema(self, message: Definition) -> Json:
        # Tools apply a stream's schema to all of its events, and `end` and `error` have none of the message's fields.
        required = [] if message.name in self.streamed else list(filter(is_always_sent, message.members))
        return self.object_schema(message, required, lambda name: name)

    def webhook_schema(self, message: Definition) -> Json:
        required = [field for field in message.members if field.name in WEBHOOK_REQUIRED.get(message.name, ())]
        description = f"`{message.name}` as a webhook delivers it, without zero and empty values."
        return self.object_schema(message, required, webhook_name) | {"description": description}

    def enum_schema(self, enum: Definition, prefix: str = "") -> Json:
        meanings = {value.name.removeprefix(prefix): self.describe(value.comment) for value in enum.members}
        values = "\n".join(f"- `{name}`: {' '.join(meaning.split())}" for name, meaning in meanings.items())
        return {"type": "string", "description": f"{self.describe(enum.comment)}\n\n{values}", "enum": list(meanings)}

    def build_all(self) -> Json:
        schemas = {}
        for name, message in self.messages.items():
            if name in self.in_responses:
                schemas[name] = self.response_schema(message)
            if name in self.in_requests:
                schemas[self.request_name(name)] = self.request_schema(message)
            if name in self.in_webhooks:
                schemas[webhook_name(name)] = self.webhook_schema(message)

        for name in self.enums.keys() & (self.in_requests | self.in_responses):
            schemas[name] = self.enum_schema(self.enums[name])
        schemas["ErrorReason"] = self.enum_schema(self.enums["ErrorReason"], prefix="ERROR_REASON_")
        return schemas
