"""Players and a cashier who retry every call, and later compare what was acknowledged with what is stored."""

import json
import re
import time
from pathlib import Path
from uuid import uuid4

from cluster import PATIENCE, send_request, start_program, wait_until

SECONDS_TO_ACT = 4
SECONDS_BETWEEN_COMMANDS = 0.25
SECONDS_BETWEEN_ATTEMPTS = 0.1
RETRIED_STATUSES = (429, 503, 504)
CHIPS = 100_000


class Rejected(Exception):
    pass


class Dealer:
    def __init__(self, stack, binary, folder, name):
        name = f"{folder}-{name}-dealer"
        options = ["--config", f"{folder}/razz.toml", "--listen", "127.0.0.1:0"]
        process = start_program(stack, name, binary, "serve", *options)

        def find_port():
            log = Path(f"logs/{name}.log").read_text()
            assert process.poll() is None, log
            return re.search(r"serving address=127\.0\.0\.1:(\d+)\s", log)

        self.port = int(wait_until("the dealer listens", find_port)[1])
        self.headers = {"Authorization": f"Bearer {Path(folder, 'platform.token').read_text().strip()}"}

    def call(self, method, **request):
        deadline = time.monotonic() + PATIENCE
        while True:
            status, text = send_request(self.port, f"/razz.dealer.v1.{method}", request, self.headers)
            if status == 200:
                return json.loads(text)
            if status not in RETRIED_STATUSES or time.monotonic() > deadline:
                raise Rejected(f"{method} failed: {json.loads(text)['message']}")
            time.sleep(SECONDS_BETWEEN_ATTEMPTS)


class Caller:
    def __init__(self, name):
        self.name, self.id = name, str(uuid4())
        self.longest_wait = 0
        # When the latest acknowledged command was first sent.
        self.last_sent = 0

    def command(self, dealer, method, **request):
        sent = time.monotonic()
        response = dealer.call(method, requestId=str(uuid4()), **request)
        self.last_sent, self.longest_wait = sent, max(self.longest_wait, time.monotonic() - sent)
        return response


class Table(Caller):
    def __init__(self, name, dealer):
        super().__init__(name)
        self.hand = {"handNumber": 0}
        # The acknowledged actions of each hand.
        self.actions = {}

        settings = {"stakes": {"smallBet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
        settings["timeToAct"] = f"{SECONDS_TO_ACT}s"
        self.command(dealer, "TableService/CreateTable", tableId=self.id, settings=settings)
        for player in (f"ann-{self.id}", f"bob-{self.id}"):
            self.command(dealer, "WalletService/Deposit", playerId=player, amount=CHIPS)
            self.command(dealer, "TableService/TakeSeat", tableId=self.id, playerId=player, buyIn=CHIPS)

    def deal(self, dealer):
        number = self.hand["handNumber"] + 1
        self.hand = self.command(dealer, "DealerService/Deal", tableId=self.id, handNumber=number)["hand"]
        self.actions[self.hand["handId"]] = []

    def finish_hand(self, dealer, delay=0):
        time.sleep(delay)
        while turn := self.hand.get("turn"):
            action = next(it["action"] for it in turn["legalActions"] if it["action"] != "ACTION_TYPE_FOLD")
            request = {"handId": self.hand["handId"], "playerId": turn["playerId"], "expectedSeq": self.hand["seq"]}
            self.hand = self.command(dealer, "DealerService/Act", action=action, **request)["hand"]
            self.actions[self.hand["handId"]].append((turn["playerId"], action))
            time.sleep(SECONDS_BETWEEN_COMMANDS)

    def run(self, dealer, stop):
        while not stop.is_set():
            self.deal(dealer)
            self.finish_hand(dealer)

    def find_problems(self, dealer):
        for hand_id, acknowledged in self.actions.items():
            # This call fails if the whole hand is lost.
            events = dealer.call("HistoryService/GetHandHistory", handId=hand_id)["events"]
            actions = [it for it in events if it["type"] == "GAME_EVENT_TYPE_ACTED"]
            forced = [it for it in actions if it["timedOut"] or it["away"]]
            if forced:
                yield f"a player was timed out at {forced[0]['time']} (R40)"

            stored = [(it["playerId"], it["action"]) for it in actions if it not in forced]
            if stored != acknowledged:
                yield f"hand {hand_id} has the actions {stored}, but {acknowledged} were acknowledged"


class Cashier(Caller):
    def __init__(self, name):
        super().__init__(name)
        self.transfers = []

    def run(self, dealer, stop):
        while not stop.is_set():
            for method, amount in (("WalletService/Deposit", 100), ("WalletService/Withdraw", 30)):
                self.transfers.append(self.command(dealer, method, playerId=self.id, amount=amount)["transfer"])
                time.sleep(SECONDS_BETWEEN_COMMANDS)

    def find_problems(self, dealer):
        stored, token = [], None
        while token != "":
            page = dealer.call("WalletService/ListTransfers", playerId=self.id, oldestFirst=True, pageToken=token)
            stored += page["transfers"]
            token = page["nextPageToken"]

        yield from (f"an acknowledged payment is lost: {it}" for it in self.transfers if it not in stored)
        yield from (f"a stored payment was never acknowledged: {it}" for it in stored if it not in self.transfers)
