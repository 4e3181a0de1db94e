"""The part of the scene that comes from the signed log. Each function returns the questions of a probe."""

import json
import shutil
from datetime import UTC, datetime

VERIFIER_KEY = "--verifier-key {release}/verifier-key"
ZONE = "Asia/Tokyo"


def evidence(sandbox, scene):
    """Writes the evidence of a player, of a tournament's spectator, of a voided hand, and of an auditor."""
    views = {
        "player": f"{scene.folded_hand} --as-player ann",
        "tournament": scene.tournament_hand,
        "recovered": f"{scene.recovered['hand_id']} --as-player ann",
        "deck": f"{scene.raked['hand_id']} --open --auditor auditor --reason test",
    }
    (sandbox.release / sandbox.store / "evidence").mkdir(parents=True)
    questions = []
    for name, view in views.items():
        file = f"{sandbox.store}/evidence/{name}.json"
        sandbox.succeed(f"evidence {view} --connect {{service}} --out {name}.json")
        shutil.copyfile(sandbox.folder / f"{name}.json", sandbox.release / file)
        verify = f"verify {{release}}/{file} {VERIFIER_KEY}"
        questions += [["word", verify], ["word", f"{verify} --actions"], ["word", f"{verify} --root {'00' * 32}"]]

    # The verifier also accepts the whole response of the call.
    request = {"hand_id": scene.folded_hand, "as_player": "ann"}
    scene.calls.append(["GetEvidence", request])
    file = f"{sandbox.store}/evidence/response.json"
    (sandbox.release / file).write_text(json.dumps(scene.client.call("GetEvidence", **request)) + "\n")
    return [*questions, ["word", f"verify {{release}}/{file} {VERIFIER_KEY}"]]


def checkpoint(sandbox):
    """Writes the folder of a log watcher."""
    watch = f"tlog watch --once --grace 0 --out kept --connect {{service}} {VERIFIER_KEY}"
    sandbox.succeed(watch)
    kept = sandbox.release / sandbox.store / "kept"
    shutil.copytree(sandbox.folder / "kept", kept, ignore=shutil.ignore_patterns(".*", "lock"))
    return [["code", watch], ["code", f"reconcile --connect {{service}} --checkpoint kept {VERIFIER_KEY}"]]


def audit_state(sandbox):
    """Writes the state file of a full check."""
    check = "reconcile --database {database} --key-file deck.key --state audit.state --json"
    sandbox.succeed(f"{check} --full")
    shutil.copyfile(sandbox.folder / "audit.state", sandbox.release / sandbox.store / "audit.state")
    return [check, f"{check} --full"]


def reports():
    # The overdue hands end on the day of the test, so the list of days stops before them.
    days = {"group_by": "RAKE_GROUPING_DAY", "time_zone": ZONE, "end_time": datetime.now(UTC).isoformat()}
    calls = [
        ["GetRakeReport", days],
        ["GetRakeReport", {"group_by": "RAKE_GROUPING_TABLE"}],
        ["GetRakeReport", {"group_by": "RAKE_GROUPING_PLAYER"}],
        ["ListSessions", {"player_id": "ann"}],
        ["GetPairReport", {"player_id": "ann", "other_player_id": "bob"}],
        ["ListSuspiciousPairs", {}],
        ["ListResults", {}],
        ["ListQuickLosses", {}],
        ["GetBooks", {}],
    ]
    return [[method, request | {"currency": currency}] for currency in ("", "play", "cup") for method, request in calls]


def office():
    """In play money, which the overdue hands do not change."""
    timed = ["hands", "report sessions ann", "report pair ann bob", "report suspicious"]
    timed += ["report results", "report quick-losses"]
    timed += [f"report rake --by {group}" for group in ("day", "table", "player")]
    for command in ["tables", "wallets", "report books", *(f"{one} --time-zone {ZONE}" for one in timed)]:
        for keep, form in (("object", "--json"), ("text", "--csv")):
            yield [keep, f"{command} --connect {{service}} --currency play {form}"]
    for command in ("transfers --player ann --currency play", "transfers --table Closed", "table-history Closed"):
        for keep, form in (("rows", "--json"), ("header", "--csv")):
            yield [keep, f"{command} --connect {{service}} --time-zone {ZONE} {form}"]
