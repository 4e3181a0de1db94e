"""Fills the database of a release, and notes what to ask about it later. Only `freeze` uses this."""

import base64
import uuid
from contextlib import contextmanager

from harness.keys import CARD_KEY
from harness.service import wait_for
from probes.basic_probes import passive_action

RAKE = {"amount": 1, "step": 20, "caps": [{"player_count": count, "max_rake": 5} for count in range(2, 9)]}
EXPORT_FORMATS = {"phh": "PHH", "pokerstars": "POKERSTARS", "json": "JSON_LINES", "csv": "CSV"}


class Scene:
    def __init__(self, client):
        self.client = client
        # The questions for each probe.
        self.repeats, self.calls, self.tokens, self.commands, self.play, self.overdue = [], [], [], [], [], []
        self.proofs = []
        self.json = {}
        # For the proof files, `cards open`, the evidence and the console.
        self.raked = self.sealed = self.folded_hand = self.tournament_hand = self.open_table_id = self.recovered = None
        self.requests = 0

    def write(self, method, **request):
        self.requests += 1
        request["request_id"] = f"request-{self.requests}"
        self.repeats.append([method, request])
        return self.client.call(method, **request)

    @contextmanager
    def unrepeated(self):
        """For commands whose responses are not frozen: a clock runs, or they add nothing."""
        count = len(self.repeats)
        yield
        del self.repeats[count:]

    def table(self, name, players, preset="FULL_TILT", **settings):
        table_id = str(uuid.uuid5(uuid.NAMESPACE_OID, name))
        settings = {
            "display_name": name,
            "stakes": {"small_bet": 20, "ante": 4, "bring_in": 5},
            "rules": {"preset": f"RULES_PRESET_{preset}"},
            "rake": RAKE,
            **settings,
        }
        self.write("CreateTable", table_id=table_id, settings=settings)
        for player in players:
            self.seat(table_id, player, settings.get("currency", ""))
        return table_id

    def seat(self, table_id, player, currency, buy_in=1000):
        self.write("Deposit", player_id=player, currency=currency, amount=2000)
        # A name needs record format 4, as a currency does. The other tables keep the older formats.
        name = player.title() if currency else ""
        self.write("TakeSeat", table_id=table_id, player_id=player, buy_in=buy_in, display_name=name)

    def deal(self, table_id, number=1):
        return self.write("Deal", table_id=table_id, hand_number=number)["hand"]

    def act(self, hand, action=None):
        return self.write("Act", **passive_action(hand) | ({"action": f"ACTION_TYPE_{action}"} if action else {}))[
            "hand"
        ]

    def play_out(self, hand):
        while "turn" in hand:
            hand = self.act(hand)
        return hand

    def read_hand(self, hand):
        for viewer in ("", hand["players"][0]["player_id"]):
            request = {"hand_id": hand["hand_id"], "as_player": viewer}
            self.calls += [[method, request] for method in ("GetHand", "GetHandHistory", "GetCardProofs")]
        self.commands.append(["code", f"show {hand['hand_id']} --database {{database}}"])

    def read_table(self, table_id):
        self.calls += [
            ["GetTable", {"table_id": table_id}],
            ["ListTransfers", {"table_id": table_id}],
            ["ListHands", {"filter": {"table_id": table_id}}],
        ]

    def export(self, options=""):
        for name in EXPORT_FORMATS:
            command = f"export --database {{database}} --format {name} --out - {options}"
            self.commands.append(["json" if name == "json" else "text", command.strip()])

    def note_token(self, method, token, **request):
        """Notes a call that continues from the token in the first response."""
        field = "next_page_token" if token == "page_token" else token
        self.tokens.append([method, {**request, token: next(self.client.stream(method, **request))[field]}])
        assert self.tokens[-1][1][token], f"{method} gave no token"

    def closed_table(self):
        """A raked hand, a voided one, and one that waits for Settle. Then everybody leaves."""
        table_id = self.table("Closed", ["ann", "bob", "cat"])
        self.note_token("WatchTable", "resume_token", table_id=table_id)
        hand = self.act(self.act(self.deal(table_id), "COMPLETE"), "RAISE")
        self.note_token("WatchHand", "resume_token", hand_id=hand["hand_id"], as_player="ann")
        self.note_token("WatchTable", "resume_token", table_id=table_id, as_player="bob")
        self.raked = self.play_out(hand)
        assert int(self.raked["rake"]) > 0
        self.note_token("ExportHands", "resume_token", format="EXPORT_FORMAT_CSV", filter={"table_id": table_id})
        self.write("OpenDeck", hand_id=hand["hand_id"], opened_by="auditor", reason="A complaint")
        voided = self.act(self.deal(table_id, 2))
        self.write("VoidHand", hand_id=voided["hand_id"], reason="A test")
        settings = {"settle_after": "60s", "open_decks": True}
        self.write("UpdateTable", table_id=table_id, settings=settings, update_mask="settleAfter,openDecks")
        self.write("AddChips", table_id=table_id, player_id="ann", amount=100)
        self.write("SitOut", table_id=table_id, player_id="cat")
        settled = self.play_out(self.deal(table_id, 3))
        self.write("Settle", hand_id=settled["hand_id"])
        self.write("SitIn", table_id=table_id, player_id="cat")
        self.write("CollectRake", table_id=table_id)
        for player in ("ann", "bob", "cat"):
            self.write("LeaveSeat", table_id=table_id, player_id=player)
        self.write("Withdraw", player_id="ann", amount=500)
        self.write("CloseTable", table_id=table_id)
        for one in (self.raked, voided, settled):
            self.read_hand(one)
        self.read_table(table_id)
        self.note_token("ListHands", "page_token", filter={"table_id": table_id}, page_size=1)
        self.note_token("ListTransfers", "page_token", player_id="ann", page_size=1)
        # A page token is refused in another list.
        self.tokens.append(["ListTransfers", self.tokens[-1][1] | {"player_id": "bob"}])
        self.calls.append(["ListTableChanges", {"table_id": table_id}])
        self.note_token("ListTableChanges", "page_token", table_id=table_id, page_size=2)
        self.calls += [["GetWallet", {"player_id": player}] for player in ("ann", "house")]
        self.calls.append(["Deal", {"table_id": table_id, "hand_number": 4, "request_id": "refused"}])
        for value in EXPORT_FORMATS.values():
            request = {"format": f"EXPORT_FORMAT_{value}", "filter": {"table_id": table_id}, "as_player": "ann"}
            self.calls.append(["ExportHands", request])
        self.export()
        day = f"--table {table_id} --day {self.raked['start_time'][:10]} --time-zone UTC"
        self.commands.append(["text", f"export --database {{database}} --format csv --out - {day}"])
        self.commands.append(["files", f"proof --database {{database}} --hand {settled['hand_id']} --out out"])

    def open_table(self):
        """An open hand. The player in seat 1 has a card key."""
        table_id = self.open_table_id = self.table("Open", ["dan", "eve", "fay"], "POKERSTARS")
        self.write("SetCardKey", table_id=table_id, player_id="dan", card_key=CARD_KEY)
        hand = self.act(self.act(self.act(self.deal(table_id), "COMPLETE")))
        seen = self.client.call("GetHand", hand_id=hand["hand_id"], as_player="dan")["hand"]
        self.sealed = hand["hand_id"], base64.b64decode(seen["players"][0]["sealed_cards"]).hex()
        self.read_hand(hand)
        self.read_table(table_id)
        self.play.append(hand["hand_id"])

    def clock_table(self):
        """A hand that the clock has played, with time from the bank."""
        table_id = self.table("Clock", ["gus", "hal"], "WSOP", time_to_act="0.1s", time_bank="0.2s")
        hand_id = self.deal(table_id)["hand_id"]
        wait_for("the time-outs", lambda: "end_time" in self.client.call("GetHand", hand_id=hand_id)["hand"])
        self.write("SetConnected", table_id=table_id, player_id="gus", connected=False)
        self.read_hand(self.client.call("GetHand", hand_id=hand_id)["hand"])
        self.read_table(table_id)

    def overdue_tables(self):
        """A clock that runs and a payment that waits. The service must stop before either is due."""
        clock = self.table("Overdue clock", ["ida", "jon"], "ROMANIAN", time_to_act="2s")
        payment = self.table("Overdue payment", ["kim", "lou"], "CLUB", settle_after="2s")
        self.note_token("ListTables", "page_token", page_size=2, include_closed=True)
        self.overdue += [self.act(self.deal(clock))["hand_id"], self.act(self.deal(payment), "FOLD")["hand_id"]]

    def fill(self):
        self.calls += [["ListTables", {"include_closed": True}], ["ListDeckKeys", {}]]
        self.commands += [
            ["json", "reconcile --database {database} --json"],
            ["code", "reconcile --database {database} --key-file deck.key --require-all-decks"],
            ["json", "keys list --database {database} --key-file deck.key --json"],
            ["code", "recover --database {database} --dry-run"],
            ["code", f"show {uuid.UUID(int=1)} --database {{database}}"],
        ]
        self.closed_table()
        self.open_table()
        self.clock_table()
