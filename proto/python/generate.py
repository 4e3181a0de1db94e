"""Writes a typed method for each call of the API, when the package is built."""

import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorSet
from google.protobuf.descriptor_pool import DescriptorPool

# The templates for the module of one client, and for each of its methods.
HEAD = '''"""Generated from the protos."""

from __future__ import annotations

from collections.abc import Iterable, {Async}Iterator, Mapping
from datetime import datetime, timedelta

{imports}

from .arguments import lists_parameters
from .{prefix}calls import {Async}Caller, {Async}Stream
from .lease import {Async}LeaseKeeper
from .requests import build


class {Async}Each:
    """List methods that iterate over the items of all pages, fetching each page on demand.

    If the dealer left anything out, a list raises `RazzError` after its last item.
    """

    def __init__(self, caller: {Async}Caller) -> None:
        self._caller = caller
{lists}

class {Async}Client({Async}LeaseKeeper):
    """A client for a dealer, with a typed method for each call of the API. {users} can share a client."""

    @property
    def each(self) -> {Async}Each:
        """Iterates over the items of all pages of a list, as in `{for} hand in client.each.list_hands()`."""
        return {Async}Each(self)
{calls}'''

METHOD = """
    @lists_parameters
    {define} {name}(
        self,
        request: {request} | None = None,
        /,
        *,{parameters}
        timeout: float | None = None,
    ) -> {result}:
        {comment!r}
        request = build({request}, request{fields})
        return {body}
"""

# The words in which the two clients differ.
BLOCKING = {"prefix": "", "Async": "", "def": "def", "for": "for", "await": "", "users": "Threads"}
ASYNCIO = {
    "prefix": "async_",
    "Async": "Async",
    "def": "async def",
    "for": "async for",
    "await": "await ",
    "users": "The tasks of one event loop",
}

# The Python types that a parameter also accepts, because `build` converts them.
NATIVE = {"google.protobuf.Timestamp": " | datetime", "google.protobuf.Duration": " | timedelta"}


def module(file: str) -> str:
    return file.removesuffix(".proto").replace("/", ".") + "_pb2"


def alias(file: str) -> str:
    """Returns the name under which the generated code imports the module of a proto file."""
    return module(file).removeprefix("razz.dealer.v1.").replace(".", "_")


def class_name(kind: Any) -> str:
    return f"{alias(kind.file.name)}{kind.full_name.removeprefix(kind.file.package)}"


def item_type(field: Any) -> str:
    if field.message_type:
        return class_name(field.message_type)
    if field.enum_type:
        return f"{class_name(field.enum_type)}.ValueType"
    if field.type in (field.TYPE_DOUBLE, field.TYPE_FLOAT):
        return "float"
    return {field.TYPE_STRING: "str", field.TYPE_BYTES: "bytes", field.TYPE_BOOL: "bool"}.get(field.type, "int")


def parameter_type(field: Any) -> str:
    message = field.message_type
    if message and message.GetOptions().map_entry:
        return f"Mapping[{', '.join(map(item_type, message.fields))}]"
    if field.is_repeated:
        return f"Iterable[{item_type(field)}]"
    if message and message.full_name in NATIVE:
        return item_type(field) + NATIVE[message.full_name]
    return item_type(field)


def snake_case(name: str) -> str:
    return re.sub(r"(?<!^)(?=[A-Z])", "_", name).lower()


def method_code(method: Any, comment: str, result: str, body: str, define: str = "def") -> str:
    """Fills in METHOD. `result` is the return type, and `body` is the returned expression, with ARGUMENTS in it."""
    fields = method.input_type.fields
    path = f"/{method.containing_service.full_name}/{method.name}"
    return METHOD.format(
        define=define,
        name=snake_case(method.name),
        request=class_name(method.input_type),
        parameters="".join(f"\n        {field.name}: {parameter_type(field)} | None = None," for field in fields),
        result=result,
        comment=comment,
        fields="".join(f", {field.name}={field.name}" for field in fields),
        body=body.replace("ARGUMENTS", f"{path!r}, request, {class_name(method.output_type)}, timeout"),
    )


def call_code(method: Any, comment: str, words: dict[str, str]) -> str:
    """Returns the client's method for a call or a stream."""
    response = class_name(method.output_type)
    if method.server_streaming:
        return method_code(method, comment, f"{words['Async']}Stream[{response}]", "self._stream(ARGUMENTS)")
    return method_code(method, comment, response, words["await"] + "self._call(ARGUMENTS)", words["def"])


def list_code(method: Any, comment: str, words: dict[str, str]) -> str:
    """Returns the method of `Each` for a call with pages. A page's items are its first repeated field."""
    items = next(field for field in method.output_type.fields if field.is_repeated)
    generator = f"item {words['for']} page in self._caller._pages(ARGUMENTS) for item in page.{items.name}"
    body = f"self._caller._items({generator})" if words is ASYNCIO else f"({generator})"
    return method_code(method, comment, f"{words['Async']}Iterator[{item_type(items)}]", body)


def methods(file: Any, pool: Any) -> Iterator[tuple[Any, str]]:
    """Yields each method of a file, with its comment."""
    comments = {tuple(location.path): location.leading_comments for location in file.source_code_info.location}
    for index, service in enumerate(file.service):
        for method in pool.FindServiceByName(f"{file.package}.{service.name}").methods:
            # Protobuf locates a comment by the field numbers and indexes that lead to its subject.
            path = file.SERVICE_FIELD_NUMBER, index, service.METHOD_FIELD_NUMBER, method.index
            yield method, comments[path].strip()


def client_code(files: Any, pool: Any, words: dict[str, str]) -> str:
    calls = lists = ""
    names: set[str] = set()
    for file in files:
        for method, comment in methods(file, pool):
            if method.client_streaming or method.name in names:
                raise ValueError(f"{method.full_name}: a call needs a single request, and a name that no other has")
            names.add(method.name)

            calls += call_code(method, comment, words)
            if "next_page_token" in method.output_type.fields_by_name:
                lists += list_code(method, comment, words)

    used = [file.name for file in files if alias(file.name) in calls + lists]
    imports = "\n".join(f"import {module(file)} as {alias(file)}" for file in used)
    return HEAD.format(imports=imports, lists=lists, calls=calls, **words)


def write_client(descriptors: Path, out: Path) -> None:
    files = FileDescriptorSet.FromString(descriptors.read_bytes()).file
    pool = DescriptorPool()
    for file in files:
        pool.Add(file)

    shutil.copytree(Path(__file__).with_name("client"), out, ignore=shutil.ignore_patterns("__pycache__", ".*"))
    for words in (BLOCKING, ASYNCIO):
        (out / f"{words['prefix']}methods.py").write_text(client_code(files, pool, words), encoding="utf-8")

    values = pool.FindEnumTypeByName("razz.dealer.v1.ErrorReason").values
    reasons = [value.name.removeprefix("ERROR_REASON_") for value in values if value.number]
    (out / "reasons.py").write_text(f"from typing import Literal\n\nReason = Literal{reasons}\n")
