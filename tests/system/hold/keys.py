"""Rotates a room's keys as the manual says, and checks that a replaced key is never used again.

The commands run on the first dealer's machine. `room.keys` is the operator's copy of that folder, which new machines
and pods start with.
"""

import shutil
import signal
from pathlib import Path

from installation import Installation
from programs import Failed, run_program, wait_until

# The manual copies only these files to the other dealers. The last one tells them that an appended key was replaced.
SHARED_FILES = ("deck.key", "tlog.key", "tlog.key.pub", "tlog.key.rotation")


def distribute(room: Installation) -> None:
    source = room.dealers[0].folder
    shutil.rmtree(room.keys)
    shutil.copytree(source, room.keys, ignore=shutil.ignore_patterns("*witness*", "*.part"))

    for dealer in filter(None, [*room.dealers[1:], room.absent]):
        for name in SHARED_FILES:
            if (source / name).exists():
                shutil.copy(source / name, dealer.folder)


def restart_each(room: Installation) -> None:
    for dealer in room.dealers:
        dealer.stop(signal.SIGTERM)
        room.start(dealer)
        dealer.wait_until_ready()


def take_step(room: Installation, *arguments: str) -> None:
    room.operate("keys", "rotate", *arguments)
    distribute(room)
    restart_each(room)


def get_deck_key_id(line: str) -> str:
    return line.split()[2]


def count_signatures(room: Installation) -> int:
    return room.store.database.query("SELECT checkpoint FROM tlog_head").count("\N{EM DASH} ")


def rotate_deck_key(room: Installation) -> None:
    if room.is_sqlite:
        room.stop_all(signal.SIGTERM)
        room.operate("keys", "rotate", "deck")
        distribute(room)
        room.start_all()
        return

    take_step(room, "deck")
    take_step(room, "deck", "--restarted")
    key_id = get_deck_key_id(room.read_keys()["deck.key"][0])
    wait_until("a hand is dealt with the new key", lambda: room.store.database.read_newest_deck_key() == key_id)
    take_step(room, "deck", "--database", room.store.database.owner_url)


def rotate_log_key(room: Installation) -> None:
    take_step(room, "log")
    wait_until("both keys have signed", lambda: count_signatures(room) == 2)
    take_step(room, "log")


def rotate(room: Installation, kind: str) -> None:
    """The platform must be playing meanwhile."""
    name = "deck.key" if kind == "deck" else "tlog.key"
    before = room.read_keys()[name]
    room.replaced_keys.update(before)
    if kind == "deck":
        rotate_deck_key(room)
    else:
        rotate_log_key(room)

    after = room.read_keys()[name]
    if len(after) != 1 or after[0] in room.replaced_keys:
        raise Failed(f"the rotation is complete, but {name} does not have exactly one key that is new")

    if kind == "stolen-log":
        room.stolen_keys.update(before)
        room.stop_all(signal.SIGTERM)
        withdraw_stolen_keys(room)
        distribute(room)
        room.start_all()


def derive_stolen_verifier_keys(room: Installation) -> set[str]:
    """Includes the key of each restore, which the thief can derive too."""
    verifiers: set[str] = set()
    for key in room.stolen_keys:
        file = room.folder / "stolen.key"
        file.touch(0o600)
        file.write_text(f"{key}\n")
        options = ["--all", "--tlog-key-file", file, "--database", room.store.database.url]
        verifiers.update(run_program(room.binary, "tlog", "verifier-key", *options).split())
    return verifiers


def list_files_beside_database(room: Installation) -> list[Path]:
    return list(room.store.database.path.parent.glob("*.pub*")) if room.is_sqlite else []


def remove_lines(files: list[Path], unwanted: set[str]) -> None:
    for file in files:
        file.write_text("".join(f"{line}\n" for line in file.read_text().splitlines() if line not in unwanted))


def withdraw_stolen_keys(room: Installation) -> None:
    files = [room.dealers[0].folder / "tlog.key.pub", *list_files_beside_database(room)]
    remove_lines(files, derive_stolen_verifier_keys(room))


def append_those_of_backup(room: Installation) -> None:
    """Appends the keys that the backup needs, and that a rotation has replaced since."""
    folder, present = room.dealers[0].folder, room.read_keys()
    for name, keys in room.keys_of_backup.items():
        for key in [key for key in keys if key not in present[name]]:
            if key not in (folder / f"{name}.old").read_text().splitlines():
                raise Failed(f"{name}.old lacks a key that the backup needs")
            with (folder / name).open("a") as file:
                file.write(f"{key}\n")
    distribute(room)

    # The copy of a folder can bring back a verifier key that the operator has removed.
    remove_lines(list_files_beside_database(room), derive_stolen_verifier_keys(room))


def drop_appended_log_keys(room: Installation) -> None:
    """Takes the one more run that the manual asks for after a restore."""
    keys = room.read_keys().get("tlog.key", [])
    if len(keys) <= 1:
        return

    check_replaced_keys_are_unused(room)
    take_step(room, "log")
    if room.read_keys()["tlog.key"] != keys[:1]:
        raise Failed("one more run of `keys rotate log` should leave only the current key")
    room.use()
    room.check_not_held()


def check_replaced_keys_are_unused(room: Installation) -> None:
    keys = room.read_keys()
    if room.replaced_keys & {lines[0] for lines in keys.values()}:
        raise Failed("a replaced key is the first of its file again")
    if room.is_signed and room.replaced_keys and (count := count_signatures(room)) != 1:
        raise Failed(f"the checkpoint has {count} signatures, but only one log key has not been replaced")

    stolen = derive_stolen_verifier_keys(room)
    # A dealer logs each verifier key that its console trusts.
    files = [file for dealer in room.dealers for file in (dealer.log, *dealer.folder.glob("*.pub"))]
    for file in [*files, *list_files_beside_database(room)]:
        if found := [key for key in stolen if key in file.read_text()]:
            raise Failed(f"{file.name} has the verifier key {found[0]}, which the operator has removed")
