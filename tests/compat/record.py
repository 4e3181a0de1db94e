"""Writes the databases, files, questions and answers of a release: record.py BINARY CLIENTS DEPLOY FOLDER."""

import json
import re
import shutil
import sys
import tomllib
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

from answers import answers
from harness.keys import LOG_PUBLIC, log_key_line
from harness.product import Product
from harness.receiver import receive
from harness.sandbox import STORES, Sandbox
from harness.service import serve
from probes import console, libraries, scripted_hands, sql_views
from probes.log_probes import counted_size, read_feed, signed
from scenes import (
    acknowledgements,
    init_folder,
    scene_books,
    scene_cut,
    scene_formats,
    scene_json,
    scene_log,
    scene_recovery,
    scene_staff,
    scene_streams,
    stopped_play,
)
from scenes.scene import Scene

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
    ["code", "cut 00000000-0000-0000-0000-000000000001 --player ann --connect {closed} --receipts receipts"],
    ["code", "cut 00000000-0000-0000-0000-000000000001 --player ann --connect {closed} --receipts -"],
    ["code", "suspend ann --connect {closed} --reason test"],
    ["code", "tokens new-key tokens.pem --jwks tokens.json"],
    ["code", "tokens issue --key tokens.pem --role table-manager --name eve"],
    ["code", "tokens invite --key tokens.pem --url https://compat.example --out ann.html ann"],
    ["code", "transfers --player ann --connect {closed}"],
    ["code", "table-history Open --connect {closed}"],
    ["code", "reinstate ann --case-id card-17 --connect {closed}"],
    ["code", "sandbox --listen nonsense"],
    ["code", "init new --trust-callers"],
    ["code", "stop-play --connect {closed} --reason test"],
    ["code", "resume-play --connect {closed}"],
    ["code", "seize ann 1 --connect {closed} --reason test"],
    ["code", "payments --connect {closed}"],
    ["code", "report statement ann --connect {closed}"],
    ["code", "report balances --at today --connect {closed}"],
    ["code", "report balances --connect {closed}"],
    ["text", "rng-report --decks 2 --seed 1"],
]
# The record formats that each database must have.
FORMATS = {"hand": {1, 2, 4, 5}, "table": {1, 2, 3, 4, 5}, "wallet": {1, 4, 6}}
# Members of JSON output that are sentences for people. Their words may change.
PROSE = {"not_checked", "note"}
# Members whose values depend on the version: a later one may rebuild the reports, or compare more seeds.
VERSION_DEPENDENT = {"leaves_in_reports", "seed_window"}
# Values for config keys that have no default, and that do not take any text.
CONFIG_VALUES = {
    "console": "127.0.0.1:0",
    "grpc-web-origin": ["https://example.com"],
    "https-proxy": "http://proxy.example:3128",
    "key-file": ["deck.key"],
    "max-connections-per-address": 5,
    "metrics-listen": "127.0.0.1:0",
    "old-verifier-key": [log_key_line(LOG_PUBLIC).strip()],
    "tlog-key-file": ["log.key"],
    "webhook-secret-file": ["webhook.secret"],
    "webhook-url": ["http://127.0.0.1/"],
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


def play_scene(sandbox):
    """Returns the scene, and the questions about its log and its staff. The webhook is paused halfway."""
    with receive(sandbox) as receiver, serve(sandbox, *receiver.options) as client:
        scene = Scene(client)
        scene_recovery.unfinished_hand(scene)
        scene.fill()
        scene_formats.removal(scene)
        scene_formats.play_money(scene)
        if sandbox.store == "sqlite":
            scene.proofs = proofs(sandbox, scene, client.address)
        posted = counted_size(client)
        token = read_feed(client, posted)[-1]["resume_token"]
        receiver.wait_for_size(posted)
    assert sandbox.column("SELECT size FROM webhooks") == [posted], "the webhook has not stored its position"

    scene_recovery.void(sandbox, scene)

    with serve(sandbox) as client:
        scene.client = client
        scene_staff.ended_stop(scene)
        scene_staff.ended_lease(scene)
        scene_formats.tournament(scene)
        scene_formats.wallets(scene)
        scene_recovery.payments(scene)
        scene_cut.hands(sandbox, scene)
        scene_staff.changes_during_hand(scene)
        period_start = scene_books.open_period(scene)
        questions = {
            "private": scene_staff.private_table(scene),
            "suspensions": scene_staff.suspensions(scene),
            "cases": scene_staff.cases(scene),
            "revocations": scene_staff.revocations(scene),
            "pause": scene_staff.paused_tournament(scene),
            "seizures": scene_books.seizures(scene),
        }
        scene_books.payments(scene)
        signed(client, counted_size(client))
        evidence = scene_log.evidence(sandbox, scene)
        size = int(signed(client, counted_size(client))["size"])
        period = period_start, datetime.now(UTC)
        questions |= {
            "evidence": evidence,
            "receipts": scene_cut.receipts(sandbox),
            "audit-state": scene_log.audit_state(sandbox),
            "checkpoint": scene_log.checkpoint(sandbox),
            "feed": [[posted, {}], [size, {"resume_token": token}]],
            "webhook": [size],
            "reports": scene_log.reports(),
            "books": scene_books.books(*period),
            "balances": scene_books.balances(scene, *period),
            "office": [*scene_log.office(), *scene_staff.commands(), *scene_books.commands(*period)],
        }
        scene.json = {
            "json-calls": scene_json.calls(scene),
            "json-errors": scene_json.errors(scene),
            "streams": scene_streams.streams(scene, token),
            "gzip": scene_streams.gzip_requests(scene),
        }
        with scene.unrepeated():
            scene_cut.overdue_table(scene)
            scene.overdue_tables()
    return scene, questions | {"recover": scene.play + scene.overdue}


def check_formats(sandbox):
    for kind, expected in FORMATS.items():
        # The format is the first field of a record.
        found = {record[1] for record in sandbox.column(f"SELECT bytes FROM {kind}_records")}
        assert found >= expected, f"the {kind} records have only the formats {found}"


def fill(product, release, store):
    """Writes the database of a store, and returns the questions about it by the name of their file."""
    files = {}
    with Sandbox(product, release, store) as sandbox:
        sandbox.start_log()
        scene, of_log = play_scene(sandbox)
        still_open = sandbox.succeed("recover --database {database} --dry-run")
        assert all(hand in still_open for hand in scene.overdue), "the service stopped too late: try again"
        if store == "sqlite":
            sandbox.succeed(f"proof --database {{database}} --hand {scene.raked['hand_id']} --out recorded")
            shutil.copyfile(sandbox.folder / "recorded/hand.json", release / "proofs/hand.json")
            files = {"proofs": scene.proofs, "console": console.requests(scene.open_table_id, scene.raked["hand_id"])}
            files |= scene.json
        check_formats(sandbox)
        sandbox.dump(sandbox.frozen_database)
        of_log["acknowledged"] = acknowledgements.record(sandbox, scene)
    of_scene = {name: getattr(scene, name) for name in ("commands", "calls", "repeats", "tokens", "play", "overdue")}
    return files | {f"{store}/{name}": questions for name, questions in (of_scene | of_log).items()}


def promised(value):
    if isinstance(value, dict):
        return {name: promised(item) for name, item in value.items() if name not in PROSE | VERSION_DEPENDENT}
    return list(map(promised, value)) if isinstance(value, list) else value


def write_answers(product, release, files):
    for name, questions in files.items():
        pairs = zip(questions, promised(answers(product, release, name, questions)), strict=True)
        lines = [json.dumps(pair, separators=(",", ":")) + "\n" for pair in pairs]
        assert not any('"refused":["UNAVAILABLE"' in line for line in lines), f"the dealer was unavailable for {name}"
        (release / f"{name}.jsonl").write_text("".join(lines))


def record(product, release):
    (release / "verifier-key").write_text(log_key_line(LOG_PUBLIC))
    with Sandbox(product, release, "sqlite") as sandbox:
        files = {
            "options": list(all_commands(sandbox)),
            "config": config_lines(sandbox),
            "exit-codes": EXIT_CODES,
            "metrics": ["all"],
            "health": ["/readyz", "/healthz"],
            "sandbox": scripted_hands.QUESTIONS,
            "init-again": init_folder.REPEATS,
            "python": libraries.python_modules(product),
            "typescript": list(libraries.entry_points(product)),
            "typescript-types": list(libraries.typescript_program(sandbox)),
            "postgres/views": sql_views.view_names(product),
        }
    for store in STORES:
        files |= fill(product, release, store)
        with Sandbox(product, release, store) as sandbox:
            files[f"{store}/init-serve"] = init_folder.record(sandbox)
        with Sandbox(product, release, store) as sandbox:
            files[f"{store}/stopped"] = stopped_play.record(sandbox)
    scenes_ended = datetime.now(UTC)

    with_books = {name: files.pop(name) for name in list(files) if name.endswith(scene_books.PROBES)}
    write_answers(product, release, files)
    scene_books.wait_until_final(scenes_ended)
    write_answers(product, release, with_books)


if __name__ == "__main__":
    binary, clients, deploy, folder = sys.argv[1:]
    record(replace(Product.at(binary, clients), deploy=Path(deploy).resolve()), Path(folder))
