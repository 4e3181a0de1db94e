"""The probe of `razz-dealer sandbox`: its first line, a scripted hand, and how it stops."""

import json
import re
import subprocess
import uuid

from harness.service import PATIENCE_S, connect, wait_for

from probes.basic_probes import outcome
from probes.json_probes import send
from probes.staff_probes import verdict

TABLE = str(uuid.UUID(int=1))
# The form of each value in the line that the sandbox prints when it is ready.
READY = {
    "address": r"127\.0\.0\.1:\d+",
    "console": r"http://127\.0\.0\.1:\d+/?",
    "verifier_key": r"[^+\s]+\+[0-9a-f]{8}\+[A-Za-z0-9+/]{44}",
}
QUESTIONS = [
    # The example of docs/api/testing.md: the short stack wins the main pot, and the others split the side pot.
    {
        "options": "--until-stdin-closes",
        "players": [
            ["ann", 50, "As 2s 3s 4s 5s Ks Qs"],
            ["bob", 100, "2h 3h 4h 5h 6h Kh Qh"],
            ["cat", 100, "2d 3d 4d 5d 6d Kd Qd"],
        ],
    },
    {
        "options": "--console 127.0.0.1:0",
        "players": [["ann", 100, "?? ?? 3s ?? ?? ?? ??"], ["bob", 100, "Kh Qh Jh Th 9h Kd Qd"]],
    },
]


def script_hand(client, seats):
    body = json.dumps({"tableId": TABLE, "handNumber": 1, "seats": seats})
    response, content = send(client.address, "/razz.dealer.v1.SandboxService/ScriptHand", body)
    return {"status": response.status, "reason": response.getheader("razz-reason"), "is_empty": not content}


def play_script(client, players):
    """Tries two wrong scripts and the right one. Then everybody makes the largest bet."""
    settings = {"stakes": {"small_bet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
    client.call("CreateTable", table_id=TABLE, settings=settings, request_id="create")
    for seat, (player, chips, _) in enumerate(players, 1):
        client.call("Deposit", player_id=player, amount=chips, request_id="deposit")
        client.call("TakeSeat", table_id=TABLE, player_id=player, seat=seat, buy_in=chips, request_id=player)
    seats = [{"seat": seat, "cards": cards.split()} for seat, (_, _, cards) in enumerate(players, 1)]
    deal = {"table_id": TABLE, "hand_number": 1, "request_id": "deal"}
    found = {
        "duplicate_card": script_hand(client, [seats[-1] | {"seat": seat} for seat in (1, 2)]),
        "empty_seat": script_hand(client, [seats[0], seats[1] | {"seat": 8}]),
        "mismatch": verdict(client, "Deal", deal),
        "script": script_hand(client, seats),
    }
    hand = client.call("Deal", **deal)["hand"]
    while turn := hand.get("turn"):
        action = {"player_id": turn["player_id"], "action": turn["legal_actions"][-1]["action"]}
        request = {"hand_id": hand["hand_id"], "expected_seq": hand["seq"], "request_id": f"act-{hand['seq']}"}
        hand = client.call("Act", **request, **action)["hand"]
    commitment = client.call("GetCardProofs", hand_id=hand["hand_id"])["commitment"]
    return found | {"hand": outcome(hand), "scripted": commitment["scripted"]}


def run_sandbox(sandbox, options, players):
    output = sandbox.folder / "output"
    # The sandbox must ignore this variable.
    environment = sandbox.environment | {"RAZZ_DATABASE": "sqlite:missing/razz.db"}
    with output.open("w") as file:
        command = [sandbox.binary, "sandbox", *options.split()]
        process = subprocess.Popen(command, cwd=sandbox.folder, env=environment, stdin=subprocess.PIPE, stdout=file)

    def is_ready():
        assert process.poll() is None, f"the sandbox exited with {process.returncode}"
        return "\n" in output.read_text()

    with process:
        try:
            wait_for("the sandbox", is_ready)
            ready = json.loads(output.read_text())
            with connect(sandbox, ready["address"]) as client:
                played = play_script(client, players)
            if "--until-stdin-closes" in options:
                process.stdin.close()
            else:
                process.terminate()
            code = process.wait(PATIENCE_S)
        finally:
            process.kill()
    forms = {name: bool(re.fullmatch(READY[name], ready[name])) for name in READY if name in ready}
    return {"ready": forms, **played, "code": code, "lines": len(output.read_text().splitlines())}


def scripted_hands(sandbox, questions):
    return (run_sandbox(sandbox, **question) for question in questions)
