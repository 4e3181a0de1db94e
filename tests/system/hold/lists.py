"""Lists and repeats what a restore has lost. Each mistake of the operator must be refused, and must change nothing."""

import json
import os
from contextlib import suppress
from subprocess import PIPE

from installation import Installation
from neighbours import Neighbour
from programs import PATIENCE, Failed, wait_until
from stores import Database, describe_contents

RESUME = ("recover", "--resume", "-")
WRONG_USAGE, UNAVAILABLE = 2, 3


def build_listing(old: Database) -> tuple[str, ...]:
    return "recover", "--old", old.url, "--no-departures"


def describe_room(room: Installation) -> str:
    stamps = room.store.database.query("SELECT count(lost) || ' ' || count(released_at) FROM stamps")
    return f"{describe_contents(room.store.database)}, with these numbers of holds and restores: {stamps}"


def expect_refusal(room: Installation, what: str, code: int, command: tuple[str, ...], text: str = "") -> str:
    """Returns the standard output."""
    before = describe_room(room)
    process = room.launch(*command, stdin=PIPE, stdout=PIPE, stderr=PIPE)
    output, errors = process.communicate(text, PATIENCE)

    if process.returncode != code:
        raise Failed(f"`recover` has exited with {process.returncode} instead of {code} for {what}: {output}{errors}")
    if (after := describe_room(room)) != before:
        raise Failed(f"`recover` has refused {what}, but has changed the room from {before} to {after}")
    return output


def expect_list_is_refused(room: Installation, what: str, text: str) -> None:
    expect_refusal(room, what, WRONG_USAGE, RESUME, f"{text}\n")


def expect_database_is_refused(room: Installation, what: str, database: Database) -> None:
    if output := expect_refusal(room, what, WRONG_USAGE, build_listing(database)):
        raise Failed(f"`recover --old` has refused {what}, but has printed: {output}")


def remove_marks(text: str) -> list[str]:
    """Returns the requests of a complete list."""
    lines = text.splitlines()
    marks = [json.loads(line).get("list") for line in lines]
    if marks != ["begin", *[None] * (len(lines) - 2), "end"]:
        raise Failed(f"the list lacks its first or its last line: {text}")
    return lines[1:-1]


def try_halves(room: Installation, text: str) -> None:
    lines = text.splitlines()
    # Each loss has two staff records, so each half has a request.
    middle = len(lines) // 2
    expect_list_is_refused(room, "the first half of the list", "\n".join(lines[:middle]))
    expect_list_is_refused(room, "the second half of the list", "\n".join(lines[middle:]))


def try_previous_restore(room: Installation) -> None:
    expect_database_is_refused(room, "the old database of the previous restore", room.store.replaced[-1])
    expect_list_is_refused(room, "the list of the previous restore", room.lists[-1])


def try_other_room(room: Installation) -> None:
    neighbour = Neighbour(room, is_sqlite=True)
    backup = neighbour.store.load(neighbour.store.back_up("file", lambda: None))
    neighbour.pay()
    neighbour.dealer.stop()
    text = neighbour.dealer.run({"RAZZ_DATABASE": backup.url}, *build_listing(neighbour.store.database))

    expect_database_is_refused(room, "the database of another room", neighbour.store.database)
    expect_list_is_refused(room, "the list of another room", text)


def try_newer_backup(room: Installation, old: Database) -> None:
    newer = room.store.copy_unused(old)
    text = room.dealers[0].run({"RAZZ_DATABASE": newer.url}, *build_listing(old))
    expect_list_is_refused(room, "the list for a newer backup", text)


def open_full_pipe() -> tuple[int, int]:
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n" * 4096)
    os.set_blocking(writer, True)
    return reader, writer


def resume_twice(room: Installation, old: Database, text: str) -> None:
    """The first run stalls when it reports its stop of play, because nobody reads its output."""
    count_records = "SELECT count(*) FROM staff_records"
    records = room.store.database.query(count_records)
    reader, writer = open_full_pipe()
    first = room.launch(*RESUME, stdin=PIPE, stdout=writer, stderr=PIPE)
    os.close(writer)
    first.stdin.write(f"{text}\n")
    first.stdin.close()
    wait_until("the first run has stopped play", lambda: room.store.database.query(count_records) != records)

    expect_refusal(room, "a second run beside the first", UNAVAILABLE, RESUME, f"{text}\n")
    with os.fdopen(reader) as pipe:
        output = pipe.read().strip()
    if first.wait(PATIENCE) != 0:
        raise Failed(f"the first run has exited with {first.returncode}: {output}{first.stderr.read()}")

    expect_refusal(room, "a second run after the first", WRONG_USAGE, RESUME, f"{text}\n")
    if left := remove_marks(room.operate(*build_listing(old))):
        raise Failed(f"every line was repeated, but `recover --old` still lists {left}")


def list_and_repeat(room: Installation, old: Database, options: list[str]) -> None:
    text = room.operate(*build_listing(old))
    if "cut" in options:
        try_halves(room, text)
    if "stale" in options:
        try_previous_restore(room)
    if "foreign" in options:
        try_other_room(room)
    if "newer" in options:
        try_newer_backup(room, old)
    room.lists.append(text)
    room.store.replaced.append(old)

    if "unmarked" in options:
        text = "\n".join(remove_marks(text))
    if "twice" in options:
        resume_twice(room, old, text)
    else:
        room.operate(*RESUME, input=f"{text}\n")
