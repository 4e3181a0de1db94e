"""The requests for the probes of JSON calls. None of them changes the database."""

import json
import re
import uuid

OPEN = "--http-json"
WITH_TOKENS = "--http-json --token-keys tokens.json"


def camel_case(value):
    if isinstance(value, dict):
        return {re.sub(r"_(.)", lambda match: match[1].upper(), name): camel_case(item) for name, item in value.items()}
    return list(map(camel_case, value)) if isinstance(value, list) else value


def request(scene, name, body, serve=OPEN, **more):
    path = f"/{scene.client.methods[name].containing_service.full_name}/{name}"
    return {"serve": serve, "path": path, "body": body if isinstance(body, str) else json.dumps(body), **more}


def calls(scene):
    """The first read or retry of each unary call in both spellings, and the other input forms."""
    first = {}
    for name, body in scene.calls + scene.repeats:
        # The scene's `calls` also have a refused Deal.
        if not scene.client.methods[name].server_streaming and body.get("request_id") != "refused":
            first.setdefault(name, body)
    requests = []
    for name, body in first.items():
        spellings = [body] if camel_case(body) == body else [camel_case(body), body]
        requests += [request(scene, name, spelling) for spelling in spellings]
    deposit = first["Deposit"]
    headers = {"content-type": "application/json; charset=utf-8", "connect-timeout-ms": "30000"}
    return [
        *requests,
        request(scene, "UpdateTable", first["UpdateTable"] | {"update_mask": "settle_after,open_decks"}),
        request(scene, "Deposit", deposit | {"amount": str(deposit["amount"]), "currency": None}),
        request(scene, "GetTable", first["GetTable"], headers=headers | {"razz-table": first["GetTable"]["table_id"]}),
    ]


def errors(scene):
    """Each status that a request can cause on a healthy dealer. Requests to the same server are adjacent."""
    wallet = {"playerId": "ann"}
    withdrawal = wallet | {"amount": 1_000_000, "requestId": "json"}
    table = {"tableId": scene.open_table_id, "requestId": "json"}
    creation = next(body for name, body in scene.repeats if name == "CreateTable")
    hand = scene.client.call("GetTable", table_id=scene.open_table_id)["table"]["hand"]
    action = {"handId": hand["hand_id"], "playerId": hand["turn"]["player_id"], "requestId": "json"}
    ann = {"sub": "ann", "roles": ["player"]}
    return [
        request(scene, "Withdraw", withdrawal),
        request(scene, "Withdraw", withdrawal | {"expectedSeq": 0}),
        request(scene, "Deposit", wallet),
        request(scene, "Deposit", withdrawal | {"amount": 0.5}),
        request(scene, "GetWallet", wallet | {"noSuchField": 1}),
        request(scene, "GetWallet", wallet | {"player_id": "bob"}),
        request(scene, "GetWallet", "{"),
        request(scene, "GetPairReport", wallet | {"otherPlayerId": "ann"}),
        request(scene, "GetTable", {"tableId": str(uuid.UUID(int=1))}),
        request(scene, "CreateTable", creation | {"request_id": "json"}),
        request(scene, "Act", action | {"action": "ACTION_TYPE_FOLD", "expectedSeq": 1}),
        request(scene, "Act", action | {"action": "ACTION_TYPE_SHOW", "expectedSeq": hand["seq"]}),
        request(scene, "TakeSeat", table | {"playerId": "ann", "seat": 1, "buyIn": 1}),
        request(scene, "GetWallet", "", method="GET"),
        request(scene, "GetWallet", wallet, headers={"content-type": "text/plain"}),
        request(scene, "GetWallet", wallet, headers={"content-encoding": "br"}),
        request(scene, "GetWallet", wallet, headers={"origin": "https://compat.example"}),
        request(scene, "GetWallet", wallet, path="/razz.dealer.v1.WalletService/NoSuchCall"),
        request(scene, "WatchTable", {"tableId": scene.open_table_id}, headers={"content-type": "application/proto"}),
        request(scene, "ScriptHand", {"tableId": scene.open_table_id}),
        request(scene, "GetWallet", wallet, WITH_TOKENS, claims=ann),
        request(scene, "GetWallet", wallet, WITH_TOKENS),
        request(scene, "GetWallet", wallet, WITH_TOKENS, headers={"authorization": "Bearer nonsense"}),
        request(scene, "GetWallet", wallet, WITH_TOKENS, claims=ann | {"exp": 1}),
        request(scene, "GetWallet", {"playerId": "bob"}, WITH_TOKENS, claims=ann),
        request(scene, "Withdraw", withdrawal, WITH_TOKENS, claims=ann),
        request(scene, "GetWallet", wallet, serve=""),
    ]
