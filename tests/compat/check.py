"""Checks the product against releases, then checks that the tests fail on planted breaks.

check.py BINARY CLIENTS [--long] [FOLDER...]
"""

import hashlib
import json
import subprocess
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from answers import answers
from changes import comparable, expected_text, unlisted_changes, unused_changes
from harness.product import NPX, Product
from harness.releases import FROZEN, RELEASES, interface_files
from harness.sandbox import STORES, Sandbox
from plants import PLANTS, planted

# These tests migrate a database, read it, play on in it and audit it. They always run for every release.
DATABASE_KINDS = ("calls", "play")
# The last commit with the schema from before the first release. Its folder has its migrations.
UNRELEASED = FROZEN / "603530c"


def differences(frozen, found, path=""):
    """Where a JSON value differs from the frozen one. An object may have new members."""
    if isinstance(frozen, dict) and isinstance(found, dict):
        for name, value in frozen.items():
            if name in found:
                yield from differences(value, found[name], f"{path}.{name}")
            else:
                yield f"{path}.{name} is missing"
        # Otherwise a refusal would pass for an empty response.
        if "refused" in found.keys() - frozen.keys():
            yield f"{path} is refused: {found['refused']}"
    elif isinstance(frozen, list) and isinstance(found, list) and len(frozen) == len(found):
        for at, pair in enumerate(zip(frozen, found, strict=True)):
            yield from differences(*pair, f"{path}[{at}]")
    elif type(frozen) is not type(found) or frozen != found:
        yield f"{path} was {frozen!r:.300}, and is {found!r:.300}"


def same_answers(name, product, release):
    questions, frozen = zip(*map(json.loads, expected_text(release, name).splitlines()), strict=True)
    found = [
        f"{question}: {difference}"
        for question, old, new in zip(questions, frozen, answers(product, release, name, questions), strict=True)
        for difference in differences(old, comparable(release, new), "answer")
    ]
    assert not found, "\n".join(found[:20])


def contract(product, release):
    """The protos still describe the release's records. They also break no client of the last release."""
    scope = [] if release.name == RELEASES[-1].name else ["--path", "razz/record"]
    command = [NPX, "buf", "breaking", "--against", release.resolve() / "contract.binpb", *scope]
    ended = subprocess.run(command, cwd=product.protos, capture_output=True, text=True, timeout=600)
    assert ended.returncode == 0, ended.stdout + ended.stderr


def refused(store, product, folder):
    """A database from before the first release is refused, and the message names the commit that reads it."""
    with Sandbox(product, folder, store) as sandbox:
        blob, literal = ("BLOB", "x'{}'") if store == "sqlite" else ("BYTEA", r"'\x{}'")
        sandbox.execute(
            "CREATE TABLE _sqlx_migrations (version BIGINT PRIMARY KEY, description TEXT NOT NULL,"
            " installed_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP, success BOOLEAN NOT NULL,"
            f" checksum {blob} NOT NULL, execution_time BIGINT NOT NULL)"
        )
        for version, file in enumerate(sorted(folder.glob(f"{store}/*.sql")), 1):
            checksum = literal.format(hashlib.sha384(file.read_bytes()).hexdigest())
            sandbox.execute(file.read_text())
            sandbox.execute(
                f"INSERT INTO _sqlx_migrations VALUES ({version}, '', CURRENT_TIMESTAMP, true, {checksum}, 0)"
            )
        commands = ["serve --listen 127.0.0.1:0", "reconcile", *(["migrate"] if store == "postgres" else [])]
        for command in commands:
            ended = sandbox.run(f"{command} --database {{database}}")
            says_so = "before release 0.1.0" in ended.stderr and "603530c reads it" in ended.stderr
            assert ended.returncode == 2 and says_so, f"`{command}` ended with {ended.returncode}: {ended.stderr}"


def tests_of(folder):
    """The tests of a folder, by name."""
    if folder == UNRELEASED:
        return {f"{store}/refused": partial(refused, store) for store in STORES}
    names = sorted(str(file.relative_to(folder).with_suffix("")) for file in folder.rglob("*.jsonl"))
    assert names, f"{folder} is not the folder of a release"
    tests = {name: partial(same_answers, name) for name in names}
    return tests | {"contract": contract}


def must_fail(expected, test, product, folder):
    try:
        test(product, folder)
    except AssertionError as error:
        assert expected in str(error), f"the test failed, but did not say {expected!r}"
    else:
        raise AssertionError("the test passed")


def kind_of(name):
    return name.rpartition("/")[2]


def all_tests(releases):
    """The folder and the name of each test."""
    return [(folder, name) for folder in [*releases, UNRELEASED] for name in tests_of(folder)]


def without_repeats(tests):
    """Keeps each test for its newest release. A test of stored data also runs for its oldest one, on SQLite."""
    newest = {name: folder for folder, name in tests}
    oldest = {name: folder for folder, name in reversed(tests) if name.startswith("sqlite/") or name == "proofs"}
    return [
        (folder, name)
        for folder, name in tests
        if folder in (newest[name], oldest.get(name)) or kind_of(name) in DATABASE_KINDS
    ]


def one_of_each_kind(tests):
    """The newest test of each kind. SQLite is cheaper, so Postgres is used only for a kind that needs it."""
    postgres_first = sorted(tests, key=lambda test: not test[1].startswith("postgres/"))
    by_kind = {kind_of(name): (folder, name) for folder, name in postgres_first}
    assert by_kind.keys() == PLANTS.keys(), f"these lack a test or a break: {by_kind.keys() ^ PLANTS.keys()}"
    return list(by_kind.values())


def all_jobs(product, tests, tests_to_break, scratch):
    for folder, name in tests:
        test = tests_of(folder)[name]
        yield f"{folder.name}/{name}", partial(test, product, folder)

        if (folder, name) in tests_to_break:
            plant, expected = PLANTS[kind_of(name)]
            broken = planted(plant, name, product, folder, scratch / folder.name / name)
            yield f"{folder.name}/{name} finds a planted break", partial(must_fail, expected, test, *broken)


def main(binary, clients, *arguments):
    assert {file.parent for file in FROZEN.glob("*/contract.binpb")} == set(RELEASES), "releases.txt is out of date"
    assert not interface_files(RELEASES[:-1]), "only the last release has files that test only interfaces"
    assert not unlisted_changes(), f"CHANGELOG.md does not say {unlisted_changes()}"
    assert not unused_changes(), f"these entries of changes.py are unused: {unused_changes()}"

    folders = [Path(argument) for argument in arguments if argument != "--long"]
    tests = tests_to_break = all_tests(folders or RELEASES)
    if not arguments:
        tests = without_repeats(tests)
        tests_to_break = one_of_each_kind(tests)

    with tempfile.TemporaryDirectory() as scratch, ThreadPoolExecutor(6) as pool:
        # Write all wrappers first. A process that starts meanwhile would hold one open, and then it cannot run.
        jobs = dict(all_jobs(Product.at(binary, clients), tests, tests_to_break, Path(scratch)))
        futures = {name: pool.submit(job) for name, job in jobs.items()}
    failures = {name: error for name, future in futures.items() if (error := future.exception())}
    for name, error in failures.items():
        print(f"FAILED: {name}\n{''.join(traceback.format_exception(error))}")
    print(f"compat: {len(jobs) - len(failures)} passed, {len(failures)} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
