"""Probes of what staff have decided: suspensions, seizures, revocations, private tables and pauses."""

import json
import time
from datetime import datetime

import jwt
from harness.service import PATIENCE_S, RefusedError, serve, wait_for

from probes.basic_probes import deal_next, play_out

CASE_FIELDS = ("case_id", "reason", "block_withdrawals")


def verdict(client, method, request):
    try:
        response = client.call(method, **request)
    except RefusedError as refusal:
        return {"refused": list(refusal.args)}
    listed = {"tables": [table["table_id"] for table in response["tables"]]} if method == "ListTables" else {}
    if "open_cases" in response:
        listed["open_cases"] = [[case[name] for name in CASE_FIELDS] for case in response["open_cases"]]
    return {"refused": None} | listed


def token_issuer(sandbox):
    """Writes the key set `tokens.json`. Returns a function that turns claims into an `authorization` header."""
    sandbox.succeed("tokens new-key tokens.pem --jwks tokens.json")
    key = (sandbox.folder / "tokens.pem").read_text()
    header = {"kid": json.loads((sandbox.folder / "tokens.json").read_text())["keys"][0]["kid"]}
    valid = {"aud": "razz-dealer", "exp": int(time.time()) + 24 * 3600}
    return lambda claims: f"Bearer {jwt.encode(valid | claims, key, 'EdDSA', header)}"


def access(sandbox, questions):
    """Whether each call is refused to a token with these claims. Tokens expire, so only their claims are frozen."""
    sandbox.restore()
    authorization = token_issuer(sandbox)
    with serve(sandbox, "--token-keys", "tokens.json") as client:
        for claims, method, request in questions:
            client.metadata = [("authorization", authorization(claims))]
            yield verdict(client, method, request)


def resume(client, table_id, method, request):
    """A tournament table before and after the call that restarts its clock."""

    def level():
        return client.call("GetTable", table_id=table_id)["table"]["level"]

    paused = level()
    refusal = verdict(client, "Deal", {"table_id": table_id, "hand_number": 1, "request_id": "paused"})
    record = client.call(method, **request, request_id="resume")["record"]
    resumed = level()
    left = datetime.fromisoformat(resumed.pop("next_level_time")) - datetime.fromisoformat(record["time"])
    # Both times are the dealer's, from within one call.
    keeps_time = abs(left.total_seconds() - float(paused["time_left"].removesuffix("s"))) < PATIENCE_S
    dealt = wait_for("the first hand", lambda: deal_next(client, {"table_id": table_id, "hand_number": 0}))
    hand = play_out(client, dealt["hand"])
    played = {name: hand[name] for name in ("status", "stakes")}
    return {"paused": paused, "deal": refusal, "resumed": resumed, "keeps_time": keeps_time, "hand": played}


def pause(sandbox, tournaments):
    """Resumes each tournament at one table. At another, the level goes on with its time, and a hand is played."""
    sandbox.restore()
    with serve(sandbox) as client:
        for table_id, other_id in tournaments:
            yield resume(client, other_id, "ResumeTournament", {"table_id": table_id})
    sandbox.succeed("reconcile --database {database}")
