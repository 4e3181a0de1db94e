"""Turns rustdoc's JSON of a release into a program that uses its whole public API. The program only has to compile.

python3 tests/compat/rust/rust_api.py razz_dealer.json >api.rs
"""

import json
import sys
from collections import defaultdict
from contextlib import suppress
from pathlib import Path

from rust_syntax import Syntax, UnnameableError

HEADER = "// The public API of a release, written by tests/compat/freeze. Never edit it.\n"
# Generated from the protos, which may gain fields, values and calls.
GROWING = "razz_dealer::pb::"
# Unstable, or not part of the promise.
IGNORED_TRAITS = {"Freeze", "RefUnwindSafe", "StructuralPartialEq", "TrivialClone", "UnsafeUnpin", "UnwindSafe"}
# Helpers that prost and tonic generate. Their signatures name hidden or ambiguous types.
IGNORED_GENERATED = {"merge", "with_interceptor"}
NO_GENERICS = {"params": [], "where_predicates": []}


def public_paths(crate):
    """Every public path of every item, by id. The shortest is first."""
    found = defaultdict(list)

    def visit(item_id, path):
        found[item_id].append(path)
        visit_children(item_id, path)

    def visit_children(item_id, path):
        inner = crate["index"].get(str(item_id), {}).get("inner", {})
        for child_id in inner.get("module", {}).get("items", []):
            child = crate["index"][str(child_id)]
            match child["inner"]:
                case {"use": {"is_glob": True, "id": target}}:
                    visit_children(target, path)
                case {"use": {"name": name, "id": target}}:
                    visit(target, f"{path}::{name}")
                case _:
                    visit(child_id, f"{path}::{child['name']}")

    visit(crate["root"], "razz_dealer")
    return {item_id: sorted(paths, key=lambda path: (path.count("::"), path)) for item_id, paths in found.items()}


class Program:
    def __init__(self, crate):
        self.crate = crate
        self.syntax = Syntax(crate, public_paths(crate))
        self.lines = []

    def item(self, item_id):
        return self.crate["index"][str(item_id)]

    def write(self):
        for item_id, paths in sorted(self.syntax.public.items(), key=lambda entry: entry[1]):
            self.lines += [f"use {path} as _;" for path in paths]
            if item := self.crate["index"].get(str(item_id)):
                self.add_item(item, paths[0])
        return HEADER + "".join(f"{line}\n" for line in self.lines)

    def add(self, check, *arguments):
        """Adds a check in a scope of its own, so that it needs no unique name."""
        try:
            self.lines.append(f"const _: () = {{ {check(*arguments)} }};")
        except UnnameableError:
            # The signature has a type without a public path, so only the item's own path can be checked.
            path = next(argument for argument in arguments if isinstance(argument, str))
            self.lines.append(f"const _: () = {{ let _ = {path}; }};")

    def add_item(self, item, path):
        ((kind, inner),) = item["inner"].items()
        is_closed = "non_exhaustive" not in item["attrs"] and not path.startswith(GROWING)
        match kind:
            case "function":
                self.add(call, self.syntax, path, inner)
            case "constant" | "static":
                self.add(constant, self.syntax, path, inner)
            case "type_alias":
                self.add(self.alias, path, inner)
            case "struct":
                self.add(self.patterns, path, inner["generics"], [(path, inner["kind"])], is_closed, is_closed)
            case "enum":
                variants = [self.item(variant) for variant in inner["variants"]]
                shapes = [(f"{path}::{one['name']}", one["inner"]["variant"]["kind"]) for one in variants]
                is_complete = is_closed and not inner["has_stripped_variants"]
                self.add(self.patterns, path, inner["generics"], shapes, is_closed, is_complete)
            case "trait":
                self.add_trait(path, inner, is_closed)
        if kind in ("struct", "enum"):
            self.add_impls([self.item(impl)["inner"]["impl"] for impl in inner["impls"]])

    def alias(self, path, alias):
        parameters, _ = self.syntax.generics(alias["generics"])
        return f"fn f{parameters}(x: {applied(path, alias['generics'])}) -> {self.syntax.type(alias['type'])} {{ x }}"

    def patterns(self, path, generics, shapes, has_all_fields, has_all_variants):
        """Matches a struct or an enum, and checks the type of each field. A new field or variant breaks the match."""
        own = applied(path, generics)
        arms = [self.arm(self.syntax.inside(own), name, shape, has_all_fields) for name, shape in shapes]
        parameters, where = self.syntax.generics(generics)
        rest = "" if has_all_variants else " _ => {}"
        return f"fn f{parameters}(x: &{own}){where} {{ match *x {{ {' '.join(arms)}{rest} }} }}"

    def arm(self, syntax, name, shape, has_all_fields):
        match shape:
            case {"tuple": ids}:
                has_private = None in ids
            case {"plain": named} | {"struct": named}:
                ids, has_private = named["fields"], named["has_stripped_fields"]
            case _:
                return f"{name} => {{}}"
        fields = [self.item(field) for field in ids if field is not None]
        bindings = [f"{raw(field['name'])}: ref a{at}" for at, field in enumerate(fields)]
        if has_private or not has_all_fields:
            bindings.append("..")
        checks = []
        for at, field in enumerate(fields):
            with suppress(UnnameableError):
                checks.append(f"let _: &{syntax.type(field['inner']['struct_field'])} = a{at};")
        return f"{name} {{ {', '.join(bindings)} }} => {{ {' '.join(checks)} }}"

    def add_trait(self, path, trait, is_closed):
        own = applied(path, trait["generics"])
        members = [self.item(member) for member in trait["items"]]
        implementer = {"name": f"This: {own}", "kind": {"type": {"bounds": []}}}
        generics = {**trait["generics"], "params": [*trait["generics"]["params"], implementer]}
        for member in members:
            if function := member["inner"].get("function"):
                self.add(call, self.syntax.inside("This"), f"<This as {own}>::{member['name']}", function, generics)
        if trait["is_dyn_compatible"] and all("function" in member["inner"] for member in members):
            self.add(lambda: f"fn f{self.syntax.generics(trait['generics'])[0]}(x: &dyn {own}) {{}}")
        if is_closed:
            self.add(self.implementation, own, trait, members)

    def implementation(self, own, trait, members):
        """Implements a trait for every type that meets its bounds. A new required method breaks this."""
        methods = []
        for member in members:
            function = member["inner"]["function"]
            if not function["has_body"]:
                parameters, where = self.syntax.generics(function["generics"])
                inputs = [
                    f"{'self' if name == 'self' else '_'}: {self.syntax.type(one)}"
                    for name, one in function["sig"]["inputs"]
                ]
                start = f"{'async ' * function['header']['is_async']}fn {member['name']}{parameters}"
                returns = self.syntax.returns(function["sig"]["output"])
                methods.append(f"{start}({', '.join(inputs)}){returns}{where} {{ loop {{}} }}")
        bounds = self.syntax.bounds(trait["bounds"])
        return f"struct S<T>(T); impl<T> {own} for S<T> where Self: {bounds} {{ {' '.join(methods)} }}"

    def add_impls(self, impls):
        traits = defaultdict(list)
        for impl in impls:
            if impl["blanket_impl"] or impl["is_negative"]:
                continue
            with suppress(UnnameableError):
                syntax = self.syntax.eliding("'static") if impl["trait"] else self.syntax
                own = syntax.type(impl["for"])
                syntax = syntax.inside(own)
                members = [self.item(member) for member in impl["items"]]
                if impl["trait"] is None:
                    self.add_members(syntax, impl["generics"], members)
                elif impl["trait"]["path"].split("::")[-1] not in IGNORED_TRAITS:
                    types = [
                        (one["name"], one["inner"]["assoc_type"]) for one in members if "assoc_type" in one["inner"]
                    ]
                    bound = syntax.path(impl["trait"], [f"{name} = {syntax.type(one['type'])}" for name, one in types])
                    traits[own, *syntax.generics(impl["generics"])].append(bound)
        for (own, parameters, where), bounds in traits.items():
            self.add(str, f"fn f{parameters}(x: {own}) -> impl {' + '.join(sorted(bounds))}{where} {{ x }}")

    def add_members(self, syntax, generics, members):
        for member in members:
            path = f"<{syntax.self_type}>::{raw(member['name'])}"
            if syntax.self_type.startswith(GROWING) and member["name"] in IGNORED_GENERATED:
                continue
            match member["inner"]:
                case {"function": function}:
                    self.add(call, syntax, path, function, generics)
                case {"assoc_const": inner}:
                    self.add(constant, syntax, path, inner)


def raw(name):
    return "r#type" if name == "type" else name


def applied(path, generics):
    names = [parameter["name"] for parameter in generics["params"]]
    return f"{path}<{', '.join(names)}>" if names else path


def constant(syntax, path, inner):
    return f"let _: {syntax.type(inner['type'])} = {path};"


def call(syntax, path, function, outer=NO_GENERICS):
    """A function with the same signature that calls this one."""
    inputs, header = function["sig"]["inputs"], function["header"]
    # Elided lifetimes in the result belong to `&self`. A free function has to name that lifetime.
    receiver = inputs[0][1].get("borrowed_ref") if inputs and inputs[0][0] == "self" else None
    lifetimes = ["'this"] if receiver and not receiver["lifetime"] else []
    types = [syntax.type(one) for _, one in inputs]
    result = syntax
    if lifetimes:
        types[0] = "&'this " + types[0].removeprefix("&")
        result = syntax.eliding("'this")
    parameters, where = syntax.generics(outer, function["generics"], lifetimes=lifetimes)
    declared = ", ".join(f"a{at}: {one}" for at, one in enumerate(types))
    passed = ", ".join(f"a{at}" for at in range(len(types)))
    start = "const " * header["is_const"] + "async " * header["is_async"]
    body = f"{path}({passed}){'.await' * header['is_async']}"
    return f"{start}fn f{parameters}({declared}){result.returns(function['sig']['output'])}{where} {{ {body} }}"


if __name__ == "__main__":
    sys.stdout.write(Program(json.loads(Path(sys.argv[1]).read_text())).write())
