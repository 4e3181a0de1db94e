"""Checks docs/api/openapi.json against real webhooks of every kind. The receiver validates each body."""

import re
import sqlite3
import subprocess
import time
import unittest
from contextlib import closing, contextmanager
from pathlib import Path
from queue import Empty
from tempfile import TemporaryDirectory

from examples import CASH, CONSTANTS, PAYMENT_TYPES, Game, example
from receiver import start_receiver
from sandbox import DEALER, TIMEOUT_SECONDS, Api, run_tokens, schema, start_sandbox, validator


def change_seats(api, connect):
    caps = [{"playerCount": count, "maxRake": "3"} for count in range(2, 9)]
    game = Game(api, CASH | {"rake": {"amount": "1", "step": "20", "caps": caps}})
    for call in ("AddChips", "Withdraw", "SitOut", "SitIn", "SetConnected"):
        game.call(call)
    game.call("SetConnected", connected=True)

    game.deal()
    game.play(-1)
    game.call("CollectRake")
    game.call("OpenDeck")
    game.call("OpenDeck", quiet=True)
    game.call("SetCardKey", cardKey=CONSTANTS["cut"])
    guests = {"playerIds": [game.values["playerId"], game.values["otherPlayerId"]]}
    game.call("UpdateTable", settings={"guests": guests}, updateMask="guests")

    game.deal()
    connect(game.values["playerId"], "player").call("LeaveSeat", game.request("LeaveSeat", playOn=True))
    game.call("LeaveSeat", playerId=game.values["otherPlayerId"], playOn=True)
    game.call("CloseTable", afterHand=True)
    game.call("VoidHand")


def lose_all_chips(api):
    game = Game(api, CASH | {"stakes": {"smallBet": "200"}, "minBuyIn": "1000", "sitOutLimit": "600s"})
    seats = [{"seat": 1, "cards": ["As", "2s", "3s", "4s", "5s"]}, {"seat": 2, "cards": ["Ks", "Kh", "Kd", "Kc"]}]
    game.call("ScriptHand", seats=seats)
    game.deal()
    game.play(-1)


def kind_of(entry):
    """The entry's type or status. A quiet deck opening has no content."""
    content = entry.get("hand") or entry.get("tableChange") or entry.get("transfer") or {"type": "none"}
    return content.get("type") or content["status"]


@contextmanager
def start_dealer(database, *options):
    command = [DEALER, "serve", "--http-json", "--listen", "127.0.0.1:0", "--database", f"sqlite:{database}", *options]
    log = database.with_suffix(".log")
    with log.open("w") as output, subprocess.Popen(command, env={}, stdout=output, stderr=output) as process:
        try:
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while not (address := re.search(r"serving address=(127\.0\.0\.1:\d+)\D", log.read_text())):
                assert process.poll() is None and time.monotonic() < deadline, log.read_text()
                time.sleep(0.02)

            api = Api(f"http://{address[1]}")
            with api.session:
                yield api
        finally:
            process.terminate()


def delete_records(database):
    with closing(sqlite3.connect(database, isolation_level=None)) as db:
        triggers = db.execute("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").fetchall()
        for name, _ in triggers:
            db.execute(f"DROP TRIGGER {name}")
        for table in ("hand_records", "table_records", "wallet_records"):
            db.execute(f"DELETE FROM {table} WHERE seq = 1")
        for _, sql in triggers:
            db.execute(sql)


class Webhooks(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        self.receiver = self.enterContext(start_receiver())

    def test_each_kind_of_entry_matches_the_schema(self):
        key, keys = self.folder / "key.pem", self.folder / "keys.json"
        run_tokens("new-key", key, "--jwks", keys)
        url = self.enterContext(start_sandbox("--webhook-url", self.receiver.url, "--token-keys", keys))

        def connect(name, *roles):
            token = run_tokens("issue", "--key", key, "--name", name, *(f"--role={role}" for role in roles))
            api = Api(url)
            self.enterContext(api.session).headers["Authorization"] = f"Bearer {token}"
            return api

        api = connect(CONSTANTS["openedBy"], "platform", "cashier", "auditor", "operator")
        types = schema("TableChangeType")["enum"][1:] + schema("TransferType")["enum"][1:]
        missing = {*types, "HAND_STATUS_SETTLED", "HAND_STATUS_VOIDED", "none"}

        # Nobody acts at this table, so the dealer finds a player absent.
        Game(api, CASH | {"timeToAct": "0.1s", "dealAfter": "0.1s"})
        for call in ("PauseTournament", "Cut"):
            api.call(call, example(api, call))
        for call, kinds in PAYMENT_TYPES.items():
            for kind in kinds:
                api.call(call, example(api, call) | {"type": kind})
        change_seats(api, connect)
        lose_all_chips(api)

        while missing:
            try:
                missing -= set(map(kind_of, self.receiver.read_body()["entries"]))
            except Empty:
                self.fail(f"no webhook had {missing}")

    def test_unreadable_entries_match_the_schema(self):
        database, secret = self.folder / "razz.db", self.folder / "webhook.secret"
        secret.touch(0o600)
        secret.write_text("whsec_" + CONSTANTS["cut"])
        with start_dealer(database) as api:
            example(api, "GetEvidence")
        delete_records(database)

        with start_dealer(database, "--webhook-url", self.receiver.url, "--webhook-secret-file", secret) as api:
            entries = [entry for body in self.receiver.read_all(api) for entry in body["entries"]]

        fields = {field for entry in entries for field in entry.get("unreadable", {})}
        self.assertLessEqual({"handId", "tableId", "playerId"}, fields)

    def test_only_webhooks_may_omit_zero_values(self):
        entry = {"index": "0", "leaf": "AA==", "resumeToken": "a", "transfer": {"playerId": "ann"}}
        body = {"entries": [entry], "resumeToken": "a"}

        self.assertTrue(validator("WebhookBody").is_valid(body))
        self.assertFalse(validator("WatchLogResponse").is_valid(body))


if __name__ == "__main__":
    unittest.main()
