"""Writes the types, bounds and generics of rustdoc's JSON as Rust, with paths that another crate can use."""

from dataclasses import dataclass, replace

# rustdoc gives the path where an item is defined, which is often private. Most items of other crates are exported at
# the root, and those of the standard library one level below. These are the exceptions, by the start of their path.
EXPORTED_IN = {
    "bytes": "prost::bytes",
    "clap_builder": "clap",
    "clap_builder::builder::value_parser": "clap::builder",
    "clap_builder::builder::possible_value": "clap::builder",
    "core::ops::range": "std::ops",
    "futures_core": "futures_util",
    "http": "tonic::codegen::http",
    "jsonwebtoken::errors": "jsonwebtoken::errors",
    "opentelemetry_sdk::error": "opentelemetry_sdk::error",
    "serde_core": "serde",
    "sqlx_core": "sqlx",
    "sqlx_sqlite": "sqlx::sqlite",
    "tokio::net": "tokio::net",
    "tokio::sync": "tokio::sync",
    "tokio::sync::broadcast": "tokio::sync::broadcast",
    "tokio::sync::mpsc": "tokio::sync::mpsc",
    "tokio::sync::watch": "tokio::sync::watch",
    "tokio::time": "tokio::time",
    "tonic::body": "tonic::body",
    "tonic::client": "tonic::client",
    "tonic::codec": "tonic::codec",
    "tonic::codec::decode": "tonic",
    "tonic::codegen": "tonic::codegen",
    "tonic::server": "tonic::server",
    "tonic::service::interceptor": "tonic::service::interceptor",
    "tonic::transport": "tonic::transport",
    "tower_service": "tower",
    "tracing_subscriber::filter": "tracing_subscriber::filter",
}
STANDARD = ("std", "core", "alloc")
PRELUDE = {"Box", "Clone", "Copy", "Default", "Eq", "From", "Future", "Into", "Option", "Ord", "PartialEq"}
PRELUDE |= {"PartialOrd", "Send", "String", "Sync", "Unpin", "Vec"}


class UnnameableError(Exception):
    """The type is public, but has no public path."""


@dataclass(frozen=True)
class Syntax:
    crate: dict
    # The public paths of the crate's items, by id. The shortest is first.
    public: dict
    # What `Self` stands for.
    self_type: str = "Self"
    # What an elided lifetime stands for.
    elided: str = "'_"

    def inside(self, self_type):
        return replace(self, self_type=self_type)

    def eliding(self, lifetime):
        return replace(self, elided=lifetime)

    def name(self, item_id):
        if item_id in self.public:
            return self.public[item_id][0]
        summary = self.crate["paths"].get(str(item_id))
        if summary is None or summary["crate_id"] == 0:
            raise UnnameableError
        *modules, name = summary["path"]
        if modules[0] in STANDARD and name in PRELUDE:
            return name
        for length in range(len(modules), 0, -1):
            if module := EXPORTED_IN.get("::".join(modules[:length])):
                return f"{module}::{name}"
        return f"std::{modules[1]}::{name}" if modules[0] in STANDARD else f"{modules[0]}::{name}"

    def path(self, path, more=()):
        return self.name(path["id"]) + self.arguments(path["args"], more)

    def arguments(self, arguments, more=()):
        if arguments and "parenthesized" in arguments:
            call, own = arguments["parenthesized"], self.eliding("'_")
            return f"({', '.join(map(own.type, call['inputs']))}){own.returns(call['output'])}"
        angled = arguments["angle_bracketed"] if arguments else {"args": [], "constraints": []}
        parts = [*map(self.argument, angled["args"]), *map(self.constraint, angled["constraints"]), *more]
        return f"<{', '.join(parts)}>" if parts else ""

    def argument(self, argument):
        match argument:
            case {"lifetime": lifetime}:
                return self.elided if lifetime == "'_" else lifetime
            case {"const": {"expr": expression}}:
                return expression
        return self.type(argument["type"])

    def constraint(self, constraint):
        if "equality" in constraint["binding"]:
            return f"{constraint['name']} = {self.type(constraint['binding']['equality']['type'])}"
        return f"{constraint['name']}: {self.bounds(constraint['binding']['constraint'])}"

    def returns(self, output):
        return f" -> {self.type(output)}" if output else ""

    def type(self, node):
        ((kind, inner),) = node.items()
        match kind:
            case "resolved_path":
                return self.path(inner)
            case "generic":
                return self.self_type if inner == "Self" else inner
            case "primitive":
                return "!" if inner == "never" else inner
            case "tuple":
                return f"({', '.join(map(self.type, inner))}{',' if len(inner) == 1 else ''})"
            case "slice":
                return f"[{self.type(inner)}]"
            case "array":
                return f"[{self.type(inner['type'])}; {inner['len']}]"
            case "borrowed_ref":
                return self.reference(inner)
            case "impl_trait":
                return f"impl {self.bounds(inner)}"
            case "dyn_trait":
                traits = [self.binder(one) + self.path(one["trait"]) for one in inner["traits"]]
                lifetime = [self.argument(inner)] if inner["lifetime"] else []
                return f"dyn {' + '.join(traits + lifetime)}"
            case "function_pointer":
                signature = inner["sig"]
                inputs = ", ".join(self.type(one) for _, one in signature["inputs"])
                return f"{self.binder(inner)}fn({inputs}){self.returns(signature['output'])}"
            case "qualified_path":
                owner = self.type(inner["self_type"])
                if inner["trait"] and inner["trait"]["path"]:
                    owner = f"<{owner} as {self.path(inner['trait'])}>"
                return f"{owner}::{inner['name']}"
        raise ValueError(f"unknown kind of type: {kind}")

    def reference(self, reference):
        lifetime = reference["lifetime"] or self.elided
        target = self.type(reference["type"])
        if target.startswith(("dyn ", "impl ")):
            target = f"({target})"
        lifetime = "" if lifetime == "'_" else f"{lifetime} "
        return f"&{lifetime}{'mut ' * reference['is_mutable']}{target}"

    def binder(self, node):
        names = [parameter["name"] for parameter in node["generic_params"]]
        return f"for<{', '.join(names)}> " if names else ""

    def bounds(self, bounds):
        return " + ".join(map(self.bound, bounds))

    def bound(self, bound):
        match bound:
            case {"outlives": lifetime}:
                return self.argument({"lifetime": lifetime})
            case {"use": captured}:
                return f"use<{', '.join(name for one in captured for name in one.values())}>"
        bound = bound["trait_bound"]
        return self.binder(bound) + "?" * (bound["modifier"] == "maybe") + self.path(bound["trait"])

    def generics(self, *all_generics, lifetimes=()):
        """The parameter list and the where clause of these generics together."""
        parameters, predicates = list(lifetimes), []
        for generics in all_generics:
            parameters += filter(None, map(self.parameter, generics["params"]))
            predicates += map(self.predicate, generics["where_predicates"])
        parameters.sort(key=lambda parameter: not parameter.startswith("'"))
        return (
            f"<{', '.join(parameters)}>" if parameters else "",
            f" where {', '.join(predicates)}" if predicates else "",
        )

    def parameter(self, parameter):
        name = parameter["name"]
        match parameter["kind"]:
            case {"const": {"type": const_type}}:
                return f"const {name}: {self.type(const_type)}"
            case {"type": {"is_synthetic": True}}:
                return None
            case {"lifetime": {"outlives": outlives}}:
                bounds = " + ".join(outlives)
            case kind:
                bounds = self.bounds(kind["type"]["bounds"])
        return f"{name}: {bounds}" if bounds else name

    def predicate(self, predicate):
        if lifetime := predicate.get("lifetime_predicate"):
            return f"{lifetime['lifetime']}: {' + '.join(lifetime['outlives'])}"
        bound = predicate["bound_predicate"]
        return f"{self.binder(bound)}{self.type(bound['type'])}: {self.bounds(bound['bounds'])}"
