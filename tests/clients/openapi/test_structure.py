"""Checks that docs/api/openapi.json has none of the constructs that break generated clients."""

import unittest
from collections import Counter
from copy import deepcopy

from sandbox import PUBLISHED

TYPES = ["array", "boolean", "integer", "number", "object", "string"]
KEYWORDS = {"$ref", "type", "description", "examples", "format", "pattern", "minimum", "contentEncoding", "items"}
KEYWORDS |= {"additionalProperties", "x-enum-schema"}
# For an inline object or enum, a generator invents a name such as `HandStatus`, which can replace another schema.
NAMED_KEYWORDS = KEYWORDS | {"properties", "required", "enum", "x-enum-varnames"}


def find_inline_schemas(value):
    """Yields the schemas of all bodies, parameters, headers, fields and items."""
    if isinstance(value, list):
        for item in value:
            yield from find_inline_schemas(item)
    elif isinstance(value, dict):
        for key, member in value.items():
            for child in member.values() if key == "properties" else [member]:
                if key in ("schema", "items", "properties", "additionalProperties") and isinstance(child, dict):
                    yield child
                yield from find_inline_schemas(child)


def find_faults(document):
    named = document["components"]["schemas"]
    enums = {name for name in named if "enum" in named[name]}

    for schemas, allowed in [(named.values(), NAMED_KEYWORDS), (find_inline_schemas(document), KEYWORDS)]:
        for schema in schemas:
            if schema.keys() - allowed:
                yield f"uses {schema.keys() - allowed}: {schema}"
            if "$ref" not in schema and schema.get("type") not in TYPES:
                yield f"needs exactly one type: {schema}"
            if "$ref" in schema and schema["$ref"].rpartition("/")[2] not in named.keys() - enums:
                yield f"must refer to an object: {schema}"
            if "x-enum-schema" in schema and schema["x-enum-schema"] not in enums:
                yield f"must name an enum: {schema}"

    # In Go, types and enum constants share one namespace.
    names = Counter(named.keys())
    for enum in enums:
        names.update(named[enum].get("x-enum-varnames") or map(str.upper, named[enum]["enum"]))
    yield from (f"{name} is defined twice" for name, count in names.items() if count > 1)


class Structure(unittest.TestCase):
    def test_file_has_only_plain_schemas(self):
        self.assertEqual(list(find_faults(PUBLISHED)), [])

    def test_planted_schemas_are_detected(self):
        for planted in [
            {"anyOf": [{"type": "string"}]},
            {"type": ["string", "null"]},
            {"type": "string", "nullable": True},
            {"type": "string", "enum": ["A"]},
            {"type": "string", "x-enum-schema": "Hand"},
            {"type": "array", "items": {"type": "object", "properties": {}}},
            {"type": "object", "additionalProperties": {"type": "string", "oneOf": []}},
            {"$ref": "#/components/schemas/HandStatus"},
        ]:
            in_field, in_header = deepcopy(PUBLISHED), deepcopy(PUBLISHED)
            in_field["components"]["schemas"]["Hand"]["properties"]["status"] = planted
            in_header["components"]["headers"]["razz-reason"]["schema"] = planted

            self.assertTrue(any(find_faults(in_field)) and any(find_faults(in_header)), planted)

    def test_colliding_constants_are_detected(self):
        document = deepcopy(PUBLISHED)
        del document["components"]["schemas"]["ErrorCode"]["x-enum-varnames"]

        self.assertEqual(list(find_faults(document)), ["INTERNAL is defined twice"])


if __name__ == "__main__":
    unittest.main()
