"""The rows of the commands. A line that begins with * covers the whole room, and one with ! can run only once."""

import os
import re
import shlex
import signal
import subprocess
from base64 import b64decode
from collections.abc import Iterator
from functools import partial
from uuid import uuid4

from examples import Game, example
from processes import ROOT
from sandbox import Api

from rooms.meter import Row, Run, Usage
from rooms.room import BUSY_WALLET, Room, wait_for_output

READS = """
    health {connect}
    show {hand} {connect}
    tables {connect}
    hands --player ann --limit 10 {connect}
    wallets {connect}
    transfers --player {busy} --limit 10 {connect}
    payments {day} --limit 10 {connect}
    table-history {table} {connect}
    staff-records {connect}
    report rake {day} {connect}
    report results {day} {connect}
    report sessions dan {day} {connect}
    report pair ann bob {day} {connect}
    report suspicious {day} {connect}
    report quick-losses {day} {connect}
    * report books {connect}
    report books {day} {connect}
    report statement ann {day} {connect}
    report balances --at today --time-zone UTC {connect}
    watch {table} {connect}
    console --listen 127.0.0.1:0 {connect}
    openings --table {table} {connect}
    proof --hand {hand} --out {new} {connect}
    evidence {hand} --out {new} {connect}
    evidence {day} --out {new} {connect}
    verify evidence --verifier-key tlog.key.pub
    export --format phh {day} --out {new}.phhs {connect}
    export --format json {day} --out {new} {connect}
    export --format csv {day} --out {new} {connect}
    export --format pokerstars {day} --out {new} {connect}
    export --format phh {day} --out {new}.phhs {database}
    replay hands.phhs
    tlog checkpoint --verifier-key tlog.key.pub {connect}
    tlog watch --once --out {new} --verifier-key tlog.key.pub {connect}
    tlog verifier-key tlog.key
    * reconcile {database}
    * reconcile {database} --key-file deck.key
    reconcile {database} --state audit.state
    * keys list {database} --key-file deck.key
    recover --dry-run {store}
    config print {store}
    init {new}
    demo --seed 1
    sandbox
    keys new {new}
    tlog new-key {new} --name poker.example/other
    tokens new-key {new} --jwks {new}.json
    tokens issue --key token.pem --role operator --name olga
    tokens invite ann bob --key token.pem --url https://poker.example --out {new}
    cards new-key {new}
    rng-report --shuffles 100000 --seed 1
    completions bash
    man {new}
"""
SQLITE_ONLY = "* backup --out {new} {store}"
POSTGRES_ONLY = "migrate {database}"
# The fields in these come from an example of the call in `EXAMPLE_CALLS`.
WRITES = """
    !* report rebuild {connect}
    suspend {playerId} --reason test {connect}
    reinstate {playerId} {connect}
    seize {playerId} 10 --reason test {connect}
    pause {tableId} --reason test {connect}
    resume {tableId} {connect}
    stop-play --reason test {connect}
    resume-play {connect}
    end-lease {connect}
    void {handId} --reason test {connect}
    tokens revoke lobby --reason test {connect}
    tokens restore lobby {connect}
    cards open --key card.key --hand {handId} --seat 1 --sealed {sealed}
    cut {tableId} --player {playerId} --receipts {new} {connect}
    bots --players 2 {connect}
    load --tables 4 --hands 5 {connect}
"""
EXAMPLE_CALLS = {
    "suspend": "SuspendPlayer",
    "reinstate": "SeizeChips",
    "seize": "SeizeChips",
    "pause": "PauseTournament",
    "resume": "ResumeTournament",
    "void": "VoidHand",
    "cut": "PledgeCut",
}
WITHOUT_DEALER = """
    serve --listen 127.0.0.1:0 {store}
    tlog start --if-unused {database} --tlog-key-file tlog.key
    !* keys rewrap {database} --key-file next.key --key-file deck.key
    !* keys retire {key_id} {database} --key-file next.key --key-file deck.key
    !* keys rotate deck {database} --key-file next.key
    ! keys rotate log {database} --tlog-key-file tlog.key
"""
# The commands that run until they are interrupted, each with the output that shows that it works.
READY = {
    "bots": "bots play at table",
    "console": r"http://127\.0\.0\.1:\d+",
    "cut": "Cutting",
    "sandbox": '"address"',
    "serve": "serving address",
    "watch": "Seats: ",
}


def find_missing() -> list[str]:
    """Returns the commands of the reference that no line runs."""
    names = re.findall(r"(?m)^##+ (.+)$", (ROOT / "docs/commands.md").read_text(encoding="utf-8"))
    leaves = [name for name in names[1:] if not any(other.startswith(f"{name} ") for other in names)]
    lines = f"{READS}\n{SQLITE_ONLY}\n{POSTGRES_ONLY}\n{WRITES}\n{WITHOUT_DEALER}"
    return [name for name in leaves if not re.search(rf"(?m)^[ !*]*{name}( |$)", lines)]


def run_command(room: Room, line: str) -> Usage:
    """GNU time reports the memory, because a child of Python would inherit its parent's peak."""
    log, peak = room.folder / "command.log", room.folder / "command.peak"
    command = ["time", "--quiet", "--format=%M", f"--output={peak}", room.program, *shlex.split(line)]
    with log.open("w") as file:
        streams = {"stdin": subprocess.DEVNULL, "stdout": file, "stderr": file}
        process = subprocess.Popen(command, cwd=room.folder, process_group=0, **streams)

    try:
        if ready := READY.get(line.split()[0]):
            wait_for_output(process, log, ready)
            os.killpg(process.pid, signal.SIGINT)
        _, status, used = os.wait4(process.pid, 0)
        process.returncode = status
    finally:
        if process.returncode is None:
            os.killpg(process.pid, signal.SIGKILL)
    if status and not ready:
        raise SystemExit(f"razz-dealer {line} has failed:\n{log.read_text()}")
    return Usage(1000 * (used.ru_utime + used.ru_stime), int(peak.read_text()) / 1024)


def seal_cards(room: Room, api: Api) -> dict[str, str]:
    (room.folder / "card.key").unlink(missing_ok=True)
    game = Game(api)
    game.call("SetCardKey", cardKey=room.run("cards", "new-key", "card.key").split()[-1])
    game.deal()
    sealed = game.call("GetHand", asPlayer=game.values["playerId"])["hand"]["players"][0]["sealedCards"]
    return {"handId": game.values["handId"], "sealed": b64decode(sealed).hex()}


def build_rows(room: Room, lines: str, **fields: str) -> Iterator[Row]:
    api = Api(f"http://{room.address}")
    fields |= {"hand": room.hand_id, "table": room.long_table, "busy": BUSY_WALLET}
    fields |= {"connect": f"--connect {room.address}", "day": f"--day {room.yesterday:%F} --time-zone UTC"}
    fields |= {"database": shlex.join(["--database", room.url]), "store": shlex.join(room.store_options())}

    def prepare(line: str) -> Run:
        call = EXAMPLE_CALLS.get(line.split()[0])
        return partial(run_command, room, line.format(new=uuid4(), **fields | (example(api, call) if call else {})))

    for marked in lines.strip().splitlines():
        line = marked.lstrip(" !*")
        marks, name = (marked.removesuffix(line), "command " + line.replace(" {connect}", ""))
        yield Row(name, partial(prepare, line), covers_room="*" in marks, is_repeatable="!" not in marks)


def reads(room: Room) -> Iterator[Row]:
    day = "--day", f"{room.yesterday:%F}", "--time-zone=UTC", "--connect", room.address
    room.run("evidence", "--out=evidence", *day)
    room.run("export", "--format=phh", "--out=hands.phhs", *day)
    room.run("reconcile", "--database", room.url, "--state=audit.state", "--full")
    room.run("tokens", "new-key", "token.pem", "--jwks=token.json")
    return build_rows(room, READS + (POSTGRES_ONLY if room.has_postgres else SQLITE_ONLY))


def writes(room: Room) -> Iterator[Row]:
    api = Api(f"http://{room.address}")
    # This also resumes play, which an earlier row may have stopped.
    example(api, "GetTable")
    yield from build_rows(room, WRITES, **seal_cards(room, api))


def without_dealer(room: Room) -> Iterator[Row]:
    room.run("keys", "new", "next.key")
    key_id = re.findall(r"\b[0-9a-f]{32}\b", room.run("keys", "list", "--database", room.url, "--key-file=deck.key"))[0]
    return build_rows(room, WITHOUT_DEALER, key_id=key_id)
