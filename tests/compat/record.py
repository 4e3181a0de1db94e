"""Writes the databases, proof files, questions and answers of a release: record.py BINARY FOLDER."""

import json
import re
import shutil
import sys
import tomllib
from pathlib import Path

from probes import PROBES
from sandbox import STORES, Sandbox
from scene import Scene
from service import serve

EXIT_CODES = [
    ["code", "--version"],
    ["code", "demo --seed 1"],
    ["code", "completions bash"],
    ["code", "no-such-command"],
    ["code", "serve --listen nonsense"],
    ["code", "reconcile --database sqlite:missing.db"],
    ["code", "verify --proof missing.json"],
    ["code", "replay missing.phh"],
    ["code", "health --connect {closed}"],
    ["code", "export --connect {closed} --format csv --out -"],
]
# Values for config keys that have no default, and that do not take any text.
CONFIG_VALUES = {
    "grpc-web-origin": ["https://example.com"],
    "key-file": ["deck.key"],
    "max-connections-per-address": 5,
    "metrics-listen": "127.0.0.1:0",
}


def all_commands(sandbox, command=""):
    yield command
    text = sandbox.succeed(f"{command} --help")
    if "<COMMAND>" in text:
        for name in re.findall(r"(?m)^  ([a-z][\w-]*)  ", text):
            if name != "help":
                yield from all_commands(sandbox, f"{command} {name}".strip())


def config_lines(sandbox):
    """A line for each key. Numbers and switches differ from their defaults, which proves that they are read."""
    text = sandbox.succeed("config print")
    values = {key: CONFIG_VALUES.get(key, "text") for key in re.findall(r"(?m)^# ([\w-]+) =$", text)}
    for key, value in tomllib.loads(text).items():
        values[key] = not value if isinstance(value, bool) else value + 1 if isinstance(value, int) else value
    return [f"{key} = {json.dumps(value)}" for key, value in sorted(values.items())]


def proofs(sandbox, scene, address):
    """Writes a proof file of each kind, and returns the commands that check them."""
    hand = f"--hand {scene.raked['hand_id']}"
    sandbox.succeed(f"proof --connect {address} {hand} --player ann --out out")
    sandbox.succeed(f"proof --connect {address} {hand} --deck --auditor auditor --reason test --out out")
    (sandbox.release / "proofs").mkdir()
    shutil.copyfile(sandbox.folder / "out/card-0.json", sandbox.release / "proofs/card.json")
    shutil.copyfile(sandbox.folder / "out/deck.json", sandbox.release / "proofs/deck.json")
    hand_id, sealed = scene.sealed
    return [
        *(
            ["word", f"verify --proof {{release}}/proofs/{kind}.json --root {root}"]
            for kind in ("card", "hand", "deck")
            for root in (scene.raked["deck_root"], "00" * 32)
        ),
        ["text", f"cards open --key card.key --hand {hand_id} --seat 1 --sealed {sealed}"],
        ["word", f"cards open --key card.key --hand {hand_id} --seat 2 --sealed {sealed}"],
    ]


def fill(binary, release, store):
    """Writes the database of a store, and returns the questions about it by the name of their file."""
    questions = {}
    with Sandbox(binary, release, store) as sandbox:
        sandbox.migrate()
        with serve(sandbox) as client:
            scene = Scene(client)
            scene.fill()
            if store == "sqlite":
                questions["proofs"] = proofs(sandbox, scene, client.address)
            scene.overdue_tables()
        still_open = sandbox.succeed("recover --database {database} --dry-run")
        assert all(hand in still_open for hand in scene.overdue), "the service stopped too late: try again"
        if store == "sqlite":
            sandbox.succeed(f"proof --database {{database}} --hand {scene.raked['hand_id']} --out recorded")
            shutil.copyfile(sandbox.folder / "recorded/hand.json", release / "proofs/hand.json")
        sandbox.dump()
    names = ("commands", "calls", "repeats", "tokens", "play", "overdue")
    return questions | {f"{store}/{name}": getattr(scene, name) for name in names}


def record(binary, release):
    with Sandbox(binary, release, "sqlite") as sandbox:
        files = {"options": list(all_commands(sandbox)), "config": config_lines(sandbox)}
    files |= {"exit-codes": EXIT_CODES, "metrics": ["all"]}
    for store in STORES:
        files |= fill(binary, release, store)
    for name, questions in files.items():
        store, _, probe = name.rpartition("/")
        with Sandbox(binary, release, store or "sqlite") as sandbox:
            answers = list(PROBES[probe](sandbox, questions))
        lines = [json.dumps(pair, separators=(",", ":")) + "\n" for pair in zip(questions, answers, strict=True)]
        (release / f"{name}.jsonl").write_text("".join(lines))


if __name__ == "__main__":
    record(Path(sys.argv[1]), Path(sys.argv[2]))
