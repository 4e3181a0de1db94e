"""Prints the public names of each module of the Python library, as a line of JSON: python_names.py MODULE..."""

import dataclasses
import importlib
import inspect
import json
import sys
import typing

PROTOCOLS = {"__init__", "__enter__", "__exit__", "__iter__", "__next__"}
PROTOCOLS |= {"__aenter__", "__aexit__", "__aiter__", "__anext__"}
# What the generator of gRPC leaves in its modules.
IGNORED = {"GRPC_GENERATED_VERSION", "GRPC_VERSION", "first_version_is_lower"}


def signature(function, is_method=True):
    """Only a new parameter with a default, after the positional ones, leaves all of this as it is."""
    found = {"required": 0, "positions": {}, "keywords": {}}
    if inspect.iscoroutinefunction(function):
        found["async"] = True
    for at, one in enumerate(list(inspect.signature(function).parameters.values())[1 if is_method else 0 :]):
        default = "required" if one.default is one.empty else "function" if callable(one.default) else repr(one.default)
        if one.kind == one.VAR_POSITIONAL and one.name != "_":
            found["variadic"] = True
        if one.kind in (one.VAR_POSITIONAL, one.VAR_KEYWORD):
            continue
        found["required"] += one.default is one.empty
        if one.kind != one.KEYWORD_ONLY:
            found["positions"][at] = default if one.kind == one.POSITIONAL_ONLY else one.name
        if one.kind != one.POSITIONAL_ONLY:
            found["keywords"][one.name] = default
    return found


def members(kind):
    found = {field.name: True for field in dataclasses.fields(kind)} if dataclasses.is_dataclass(kind) else {}
    found |= {name: True for name in inspect.get_annotations(kind) if not name.startswith("_")}
    for name, member in inspect.getmembers(kind):
        # Only the library makes a `Stream` or an `Each`.
        is_internal = name == "__init__" and kind.__name__.removeprefix("Async") in ("Stream", "Each")
        if is_internal or (name.startswith("_") and name not in PROTOCOLS):
            continue
        if inspect.isfunction(member):
            found[name] = signature(member, not isinstance(inspect.getattr_static(kind, name), staticmethod))
        elif isinstance(member, property):
            found[name] = describe(typing.get_type_hints(member.fget)["return"])
    return found


def describe(value):
    if typing.get_origin(value) is typing.Literal:
        return dict.fromkeys(typing.get_args(value), True)
    if inspect.isfunction(value):
        return signature(value, is_method=False)
    return members(value) if inspect.isclass(value) else True


def names(path):
    """The contract has the members of generated classes, so their names are enough."""
    module = importlib.import_module(path)
    return {
        name: describe(value) if ".client" in path else True
        for name, value in inspect.getmembers(module)
        if name in getattr(module, "__all__", ())
        or not (name.startswith("_") or name in IGNORED or inspect.ismodule(value))
    }


if __name__ == "__main__":
    for argument in sys.argv[1:]:
        print(json.dumps(names(argument)))
