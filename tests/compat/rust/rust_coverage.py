"""Prints the checks of older Rust API programs that the newest one does not imply.

python3 tests/compat/rust/rust_coverage.py NEWEST OLDER... >older_api.rs

Each line of such a program is an independent check. It is split into the facts that it asserts, and is dropped only if
the newest program asserts all of them. A line of any other form must appear there unchanged.
"""

import re
import sys
from pathlib import Path

HEADER = "// Checks of older releases that the newest api.rs does not imply, written by tests/compat/freeze.\n"
MATCH = re.compile(r"const _: \(\) = \{ (fn f.*?) \{ match \*x \{ (.*?)( _ => \{\})? \} \} \};")
ARM = re.compile(r"([\w:]+)(?: \{ ([^{}]*) \})? => \{([^{}]*)\} ?")
FIELD_TYPE = re.compile(r" ?let _: &(.*?) = (a\d+); ?")
TRAITS = re.compile(r"const _: \(\) = \{ (fn f.*?\)) -> impl (.*?)( where .*)? \{ x \} \};")


def parse_all(pattern, text):
    """The matches of a pattern, which must make up the whole text."""
    assert not pattern.sub("", text).strip(), f"cannot parse: {text}"
    return pattern.findall(text)


def match_facts(signature, arms, wildcard):
    """Each variant and field exists, with its type. Without `_` or `..`, there is no other."""
    yield (signature,)
    arms = parse_all(ARM, arms)
    if not wildcard:
        yield signature, frozenset(variant for variant, _, _ in arms)
    for variant, pattern, body in arms:
        bindings = [binding for binding in pattern.split(", ") if binding]
        fields = dict(reversed(binding.split(": ref ")) for binding in bindings if binding != "..")
        yield signature, variant, "exists"
        if ".." not in bindings:
            yield signature, variant, frozenset(fields.values())
        yield from ((signature, variant, field, "exists") for field in fields.values())
        yield from ((signature, variant, fields[name], kind) for kind, name in parse_all(FIELD_TYPE, body))


def split_bounds(text):
    """Splits at each `+` outside of angle brackets and parentheses."""
    bound = ""
    for part in text.split(" + "):
        bound = f"{bound} + {part}" if bound else part
        if bound.count("<") == bound.count(">") - bound.count("->") and bound.count("(") == bound.count(")"):
            yield bound
            bound = ""
    assert not bound, f"cannot parse: {text}"


def facts(line):
    if found := MATCH.fullmatch(line):
        return set(match_facts(*found.groups()))
    if found := TRAITS.fullmatch(line):
        signature, bounds, where = found.groups()
        return {(signature, where, "implements", bound) for bound in split_bounds(bounds)}
    return {line}


def checks(file):
    return [line for line in Path(file).read_text().splitlines() if not line.startswith("//")]


def uncovered(newest, older):
    known = set().union(*map(facts, newest))
    for line in older:
        if not facts(line) <= known:
            known |= facts(line)
            yield line


def check_comparison():
    """`freeze` deletes what this script calls implied. So first make sure that each weaker check is noticed."""
    match = "const _: () = { fn f(x: &E) { match *x { E::A { n: ref a0 } => { let _: &u8 = a0; } E::B => {} } } };"
    traits = "const _: () = { fn f(x: E) -> impl Clone + Send { x } };"
    for line, old, new in [
        (match, " E::B => {}", ""),
        (match, " E::B => {}", " E::B => {} _ => {}"),
        (match, "&u8", "&u16"),
        (match, "ref a0", "ref a0, .."),
        (traits, " + Send", ""),
    ]:
        assert not list(uncovered([line], [line]))
        assert list(uncovered([line.replace(old, new)], [line])) == [line], f"{old!r} to {new!r} was not noticed"


if __name__ == "__main__":
    check_comparison()
    lines = uncovered(checks(sys.argv[1]), [line for file in sys.argv[2:] for line in checks(file)])
    sys.stdout.write(HEADER + "".join(f"{line}\n" for line in lines))
