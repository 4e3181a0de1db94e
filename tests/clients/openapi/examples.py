"""Builds a request that succeeds for each call, with a new table in the state that the call needs."""

import time
from base64 import b64encode
from hashlib import sha256
from uuid import uuid4

from sandbox import TIMEOUT_SECONDS, CallError, schema

CUT = bytes(range(32))
RULES = {"preset": "RULES_PRESET_FULL_TILT"}
STAKES = {"smallBet": "20"}
CASH = {"stakes": STAKES, "rake": {"amount": "1", "step": "20"}, "rules": RULES, "timeToAct": "3600.5s"}
LEVELS = [{"stakes": STAKES, "duration": "600s"}, {"duration": "60s"}, {"stakes": {"smallBet": "40"}}]

# The values of required fields that do not depend on the table.
CONSTANTS = {
    "amount": "10",
    "buyIn": "100",
    "connected": False,
    "cut": b64encode(CUT).decode(),
    "format": "EXPORT_FORMAT_JSON_LINES",
    "openedBy": "Ann Auditor",
    "pledge": b64encode(sha256(b"razz.pledge.v1" + CUT).digest()).decode(),
    "reason": "a test",
    "seats": [{"seat": 1, "cards": ["As", "2s", "3s"]}, {"seat": 2, "cards": ["??", "??", "Kc"]}],
    "settings": CASH,
    "time": "2100-01-01T00:00:00Z",
    "updateMask": "rake,rules.maxRaises",
}

# The types of each payment between two wallets. A guarantee is part of every such example.
PAYMENT_TYPES = {
    "PayFromHouse": ["TRANSFER_TYPE_BONUS", "TRANSFER_TYPE_REFUND"],
    "PayToHouse": ["TRANSFER_TYPE_FEE", "TRANSFER_TYPE_CORRECTION"],
    "PayIntoPool": ["TRANSFER_TYPE_ENTRY"],
    "PayFromPool": ["TRANSFER_TYPE_PRIZE", "TRANSFER_TYPE_RETURNED_ENTRY"],
}


class Game:
    """A new table with two players. `values` has what the required fields of the next request need."""

    def __init__(self, api, settings=CASH):
        self.api = api
        self.table_id = str(uuid4())
        players = [f"{name}-{self.table_id}" for name in ("ann", "bob")]
        self.values = CONSTANTS | {"tableId": self.table_id, "handNumber": 1, "name": players[0]}
        self.values |= {"playerId": players[0], "otherPlayerId": players[1]}
        self.call("CreateTable", settings=settings)
        for player in players:
            self.call("Deposit", playerId=player, amount="2000", currency=settings.get("currency", ""))
            self.call("TakeSeat", playerId=player, buyIn="1000")

    def request(self, call, **fields):
        values = self.values | {"requestId": str(uuid4())}
        return {name: values[name] for name in schema(f"{call}Request").get("required", [])} | fields

    def call(self, call, **fields):
        return self.api.call(call, self.request(call, **fields))

    def deal(self):
        self.hand = self.call("Deal")["hand"]
        self.values |= {"handId": self.hand["handId"], "handNumber": self.hand["handNumber"] + 1}

    def next_action(self, choice):
        turn = self.hand["turn"]
        action = turn["legalActions"][choice]["action"]
        return {"playerId": turn["playerId"], "expectedSeq": self.hand["seq"], "action": action}

    def play(self, choice=0):
        """Plays the hand to its end. The first legal action is the cheapest, and the last one is the largest bet."""
        while "turn" in self.hand:
            self.values |= self.next_action(choice)
            self.hand = self.call("Act")["hand"]

    def wait_for_log(self):
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while True:
            try:
                return self.call("GetEvidence")
            except CallError as error:
                if error.reason != "NOT_LOGGED_YET" or time.monotonic() > deadline:
                    raise
            time.sleep(0.02)


def example(api, call):
    # The example of an earlier call may have begun a lease, or stopped play.
    api.call("EndLease", {})
    if api.call("GetServerInfo", {})["playStopped"]:
        api.call("ResumePlay", {"requestId": str(uuid4())})

    if call in ("PauseTournament", "ResumeTournament"):
        tournament = {"startTime": "2020-01-31T18:00:00.250Z", "levels": LEVELS}
        game = Game(api, {"rules": RULES, "timeToAct": "60s", "currency": uuid4().hex, "tournament": tournament})
    elif call in ("PledgeCut", "Cut"):
        game = Game(api, CASH | {"cutTime": "10s"})
        game.call("PledgeCut")
    else:
        game = Game(api)

    fields = schema(f"{call}Request")["properties"]
    if "handId" in fields:
        game.deal()
    if call == "Act":
        game.values |= game.next_action(-1)
    elif "handId" in fields and call not in ("Cut", "VoidHand"):
        game.play()
    if call == "GetEvidence":
        game.wait_for_log()
    if call in PAYMENT_TYPES:
        game.call("Deposit", playerId="house", amount="2000")
        game.call("Deposit", amount="1000")
        game.values["type"] = PAYMENT_TYPES[call][0]
        game.call("PayIntoPool", playerId="house", amount="1000", type="TRANSFER_TYPE_GUARANTEE")
    if call == "SeizeChips":
        game.call("SuspendPlayer")

    special = {
        "CloseTable": {"afterHand": True},
        "CreateTable": {"tableId": str(uuid4())},
        "GetStatement": {"playerId": game.values["playerId"]},
        "ListSessions": {"playerId": game.values["playerId"]},
        "ListTransfers": {"tableId": game.table_id},
        "TakeSeat": {"playerId": f"cat-{game.table_id}"},
    }.get(call, {})
    if call == "TakeSeat":
        game.call("Deposit", amount="1000", **special)
    return game.request(call, **special)
