"""Those who rely on a room, and remember what it has told them: the platform, its webhook and a watcher of the log."""

import json
import random
import threading
from collections import Counter, defaultdict
from contextlib import ExitStack
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from dealer import Client, Json, Refused, new_id, receive
from programs import Failed, wait_until
from stores import Database

WALLET = "saver"
Call = tuple[str, Json]


class Platform:
    """Pays and plays, one call at a time. A failed payment is retried with its ID."""

    def __init__(self, generator: random.Random) -> None:
        self.generator = generator
        self.acknowledged: list[Call] = []
        self.pending: Call | None = None
        # The subject of each staff record that must exist once.
        self.barred: list[str] = []
        self.balance = 0
        self.table = ""
        self.held_answers: list[str] = []

    def choose_payment(self) -> Call:
        amount = self.generator.randint(1, 100)
        is_withdrawal = amount <= self.balance and self.generator.random() < 0.5
        self.balance += -amount if is_withdrawal else amount
        request = {"requestId": new_id(), "playerId": WALLET, "amount": amount}
        return "Wallet/Withdraw" if is_withdrawal else "Wallet/Deposit", request

    def pay_and_act(self, dealer: Client) -> bool:
        try:
            self.pending = self.pending or self.choose_payment()
            receive(dealer.send(*self.pending))
            self.acknowledged.append(self.pending)
            self.pending = None
            dealer.advance(self.table, dealer.get_hand(self.table))
        except Refused as refusal:
            if is_hold(refusal):
                self.held_answers.append(str(refusal))
            raise
        return True

    def use(self, dealer: Client) -> None:
        wait_until("a payment and an action succeed", lambda: self.held_answers or self.pay_and_act(dealer))
        if self.held_answers:
            raise Failed(f"a call met a hold, although nothing was lost: {self.held_answers[0]}")

    def exclude_and_revoke(self, dealer: Client) -> None:
        """Adds two staff records, and no entry of the log."""
        player, caller = f"barred-player-{len(self.barred)}", f"barred-caller-{len(self.barred)}"
        exclusion = {"playerId": player, "caseId": "exclusion", "allowNoWallet": True}
        for method, fields in ("Staff/SuspendPlayer", exclusion), ("Staff/RevokeTokens", {"name": caller}):
            request = {"requestId": new_id(), "reason": "A test", **fields}
            wait_until(f"{method} succeeds", partial(dealer.call, method, **request))
        self.barred += [player, caller]

    def retry_all(self, dealer: Client) -> None:
        for payment in self.acknowledged:
            receive(dealer.send(*payment))

    def check_books(self, database: Database) -> None:
        booked = Counter(database.query(f"SELECT request_id FROM wallet_records WHERE player = '{WALLET}'").split())
        expected = Counter(request["requestId"] for _, request in self.acknowledged)
        if booked != expected:
            raise Failed(f"payments are missing: {list(expected - booked)}, or too many: {list(booked - expected)}")

        barred = database.query("SELECT subject FROM staff_records WHERE subject LIKE 'barred-%'").split()
        if sorted(barred) != sorted(self.barred):
            raise Failed(f"the staff records are about {barred} instead of {self.barred}")


def is_hold(refusal: Refused) -> bool:
    return '"ROOM_HELD"' in refusal.body


class Webhook(ThreadingHTTPServer):
    def __init__(self, stack: ExitStack) -> None:
        super().__init__(("127.0.0.1", 0), WebhookHandler)
        self.url = f"http://127.0.0.1:{self.server_port}/"
        self.is_accepting = True
        self.posts = 0
        self.request_ids: set[str] = set()

        threading.Thread(target=self.serve_forever, daemon=True).start()
        stack.callback(self.shutdown)

    def handle_error(self, *_: object) -> None:
        """A killed dealer breaks its connection."""


class WebhookHandler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.server.posts += 1
        entries = json.loads(self.rfile.read(int(self.headers["content-length"])))["entries"]
        is_accepted = self.server.is_accepting
        self.send_response(204 if is_accepted else 503)
        self.end_headers()
        if is_accepted:
            self.server.request_ids.update(entry.get("transfer", {}).get("requestId") for entry in entries)

    def log_message(self, *_: object) -> None:
        pass


class Watcher:
    """Keeps each history that it has seen signed, with the name of its log."""

    def __init__(self) -> None:
        self.histories: dict[str, list[list[str]]] = defaultdict(list)

    def read(self, database: Database) -> int:
        """Returns the size of the stored checkpoint."""
        if not (checkpoint := database.query("SELECT checkpoint FROM tlog_head WHERE checkpoint IS NOT NULL")):
            return 0
        name, size, *_ = checkpoint.splitlines()
        leaves = database.query(f"SELECT leaf FROM tlog_leaves WHERE n < {size} ORDER BY n").splitlines()
        self.histories[name].append(leaves)
        return int(size)

    def check(self) -> None:
        for name, histories in self.histories.items():
            longest = max(histories, key=len)
            if any(history != longest[: len(history)] for history in histories):
                raise Failed(f"the log {name} has two histories")
