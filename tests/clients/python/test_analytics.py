"""Runs the SQL of docs/api/reports.md on the hands of a real dealer, and compares its answers with the reports."""

import json
import os
import re
import subprocess
import unittest
from contextlib import ExitStack
from datetime import timedelta
from itertools import pairwise
from pathlib import Path
from typing import Any
from uuid import uuid4

import razz.dealer.v1 as razz
from seamless_rig import PROGRAM, Dealer

PAGE = Path(__file__).resolve().parents[3] / "docs/api/reports.md"
SECTION = PAGE.read_text().partition("\n## Analyse hands with SQL\n")[2]
SETTINGS, EXPORT = re.findall(r"```sh\n(.*?)```", SECTION, re.DOTALL)
VIEW, DAYS, PLAYERS, TABLES, LIMITS, HOURS = re.findall(r"```sql\n(.*?)```", SECTION, re.DOTALL)
# The players of each currency.
ROOM = {
    "007": ["007", "7", "1e5"],
    "-play": ["007", "NULL", "'ann", "#1", "\\u{5c}", '"=1'],
    "": ["007", "=1", "'=1", "-5", "@a", 'a,"b', "a;+1,=2", "\\N"],
}
PASSIVE = (razz.ACTION_TYPE_BRING_IN, razz.ACTION_TYPE_CHECK, razz.ACTION_TYPE_CALL, razz.ACTION_TYPE_SHOW)
Row = dict[str, Any]


def play(client: razz.Client, table: str, number: int) -> razz.Hand:
    hand = client.deal(table_id=table, hand_number=number).hand
    while hand.HasField("turn"):
        action = next(legal.action for legal in hand.turn.legal_actions if legal.action in PASSIVE)
        hand = client.act(hand_id=hand.hand_id, player_id=hand.turn.player_id, expected_seq=hand.seq,
                          action=action).hand
    return hand


# Only a hand of two players reaches its cap.
CAPS = [razz.RakeCap(player_count=count, max_rake=5 if count == 2 else 10**9) for count in range(2, 9)]


def full_table(client: razz.Client, currency: str, buy_in: int) -> str:
    table = str(uuid4())
    client.create_table(table_id=table, settings=razz.TableSettings(
        currency=currency, stakes=razz.Stakes(small_bet=20, ante=4),
        rake=razz.Rake(amount=1, step=10, caps=CAPS),
        rules=razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT, open_all_in_hands=True)))
    for player in ROOM[currency]:
        client.take_seat(table_id=table, player_id=player, buy_in=buy_in)
    return table


def play_room(client: razz.Client) -> list[razz.Hand]:
    """Returns the settled hands. Each currency also gets a voided one."""
    hands = []
    for currency, players in ROOM.items():
        for player in players:
            client.deposit(player_id=player, amount=10_000, currency=currency)
        table = full_table(client, currency, 100)
        client.void_hand(hand_id=client.deal(table_id=table, hand_number=1).hand.hand_id, reason="misdeal")
        hands += [play(client, table, number) for number in (2, 3)]
    # Nobody chooses the cards, so deal until they split a pot. The ante puts everybody all-in, which saves calls.
    while sum(player.won > 0 for player in hands[-1].players) < 2:
        hands.append(play(client, full_table(client, "", 4), 1))
    return hands


class Analytics(unittest.TestCase):
    def setUp(self) -> None:
        stack = ExitStack()
        self.addCleanup(stack.close)
        self.dealer = Dealer(stack, "")
        self.hands = play_room(self.dealer.client)
        folder = self.dealer.folder
        (folder / "razz-dealer").symlink_to(PROGRAM)
        (folder / ".duckdbrc").write_text("SET autoinstall_known_extensions = false;\n")
        # A zone whose date is not that of UTC.
        zone = "Etc/GMT+12" if self.hands[0].end_time.ToDatetime().hour < 12 else "Pacific/Kiritimati"
        self.env = {"PATH": f"{folder}:{os.environ['PATH']}", "HOME": str(folder), "TZ": zone}

    def output(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self.dealer.folder, env=self.env, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def export(self, *edges: str) -> None:
        for start, end in pairwise(edges):
            settings = re.sub(r"=\S+", "={}", SETTINGS).format(self.dealer.address, start, end)
            self.output("sh", "-uc", settings + EXPORT)

    def ask(self, query: str) -> list[Row]:
        lines = self.output("duckdb", "-jsonlines", "-c", VIEW + query).splitlines()
        return [json.loads(line) for line in lines if line]

    def report(self, *options: str) -> Row:
        return json.loads(self.output(
            PROGRAM, "report", *options, "--connect", self.dealer.address, "--time-zone=UTC", "--limit=all", "--json"))

    def compare(self, currency: str, answers: dict[str, list[Row]]) -> None:
        ours = {query: [row for row in rows if row["currency"] == currency] for query, rows in answers.items()}
        for query, options in ((DAYS, ["rake"]), (PLAYERS, ["results"]), (TABLES, ["rake", "--by=table"])):
            report = self.report(*options, *([f"--currency={currency}"] if currency else []))
            columns = ours[query][0].keys() - {"currency"}
            self.assertCountEqual(*([{name: str(row[name]) for name in columns} for row in rows]
                                    for rows in (ours[query], report["rows"])))
        self.assertGreater(int(report["total_rake"]), 0)
        for query in (LIMITS, HOURS):
            for column, total in (("rake", "total_rake"), ("hand_count", "hand_count")):
                self.assertEqual(sum(int(row[column]) for row in ours[query]), int(report[total]))
        hands = [hand for hand in self.hands if hand.currency == currency]
        self.assertEqual(int(ours[LIMITS][0]["pots"]), sum(hand.total_pot for hand in hands))
        self.assertEqual({row["hour"]: row["players"] for row in ours[HOURS]},
                         {hand.end_time.ToDatetime().hour: len(ROOM[currency]) for hand in hands})

    def test_the_answers_equal_the_reports(self) -> None:
        self.assertIn(f"duckdb-cli=={self.output('duckdb', '-version').split()[0][1:]}`", SECTION)
        first = self.hands[0]
        middle = first.start_time.ToDatetime().replace(day=15)
        before, month, after = (f"{middle + timedelta(days=days):%Y-%m-01}" for days in (-30, 0, 60))
        # The first file is an empty month. The second has only ids that look like numbers, and ends inside a hand.
        edge = first.end_time.ToJsonString()
        self.export(before, month, edge)
        self.assertEqual(self.ask("SELECT DISTINCT hand_id FROM results"), [{"hand_id": first.hand_id}])
        self.assertEqual(self.ask(f"FROM results WHERE end_time < '{edge}'"), [])
        self.assertEqual(int(self.report("rake", "--currency=007", "--until", edge)["hand_count"]), 0)
        self.export(month, edge, after)
        answers = {query: self.ask(query) for query in (DAYS, PLAYERS, TABLES, LIMITS, HOURS)}
        for currency in ROOM:
            with self.subTest(currency=currency):
                self.compare(currency, answers)
        self.assertEqual(list(self.dealer.folder.rglob("*.duckdb_extension")), [])


if __name__ == "__main__":
    unittest.main()
