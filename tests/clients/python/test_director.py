"""Tests director.py. RAZZ_DEALER names the program: the test starts its own dealer, because it kills it."""

import os
import re
import signal
import subprocess
import sys
import time
import unittest
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

import grpc
import razz.dealer.v1 as razz
import tournament_bots
from director import FEE, STARTING_CHIPS, Dealer, Director, Plan, call, prizes

HERE = Path(__file__).parent
NAME, CASH = "cup", 1000
PLAYERS = tournament_bots.PLAYERS
# Who is killed when this many players are left. Two tables still play then, so the end is not near.
KILLS = {17: "dealer", 16: "director", 11: "dealer"}


class Ranking(unittest.TestCase):
    def test_ties_share_prizes_and_no_chip_is_lost(self):
        for ranking, pool, expected in [
            (["a", "b", "c", "d"], 2000, [(1, 1000), (2, 600), (3, 400), (4, 0)]),
            (["a", "bc", "d"], 2000, [(1, 1000), (2, 500), (2, 500), (4, 0)]),
            (["a", "b", "cde"], 2000, [(1, 1000), (2, 600), (3, 134), (3, 133), (3, 133)]),
            (["a", "b", "c"], 7, [(1, 4), (2, 2), (3, 1)]),
            (["a", "b"], 200, [(1, 125), (2, 75)]),
            (["a"], 100, [(1, 100)]),
            ([], 0, []),
        ]:
            with self.subTest(ranking=ranking):
                found = prizes([list(tied) for tied in ranking], pool)
                self.assertEqual([(place, prize) for place, _, prize in found], expected)

    def test_r44_ranks_by_hand_and_then_by_starting_stack(self):
        director = Director(None, Plan(NAME, dict.fromkeys("abcdef", ""), 0, 1, ""))
        # The elimination at the other table lies between those of one hand.
        departures = [("a", "x", 1, 900), ("b", "x", 2, 300), ("c", "y", 2, 10), ("d", "x", 2, 50), ("e", "x", 2, 300)]
        for second, (player, table, hand, stack) in enumerate(departures):
            change = razz.TableChange(player_id=player, table_id=table, hand_number=hand, starting_stack=stack,
                                      leave_reason=razz.LEAVE_REASON_ELIMINATED, time={"seconds": second})
            director.note_departure(change)
        self.assertEqual(director.ranking(), [["f"], ["c"], ["b", "e"], ["d"], ["a"]])


class Tournament(unittest.TestCase):
    def setUp(self):
        # A deadline for all waits of a test. The traceback shows which one hangs.
        signal.signal(signal.SIGALRM, lambda *_: self.fail("the test does not end"))
        signal.alarm(300)
        self.addCleanup(signal.alarm, 0)
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        self.program = os.environ["RAZZ_DEALER"]
        self.address = "127.0.0.1:0"
        self.start_dealer()
        self.channel = grpc.insecure_channel(self.address, [("grpc.max_reconnect_backoff_ms", 200)])
        self.dealer = Dealer(self.channel)

    def spawn(self, *command, **options):
        process = self.enterContext(subprocess.Popen(command, text=True, **options))
        self.addCleanup(process.kill)
        return process

    def start_dealer(self):
        log = self.folder / "dealer.log"
        with log.open("w") as file:
            self.service = self.spawn(self.program, "serve", "--listen", self.address, "--database",
                                      self.folder / "razz.db", stdout=file, stderr=file, env={})
        while not (found := re.search(r"127\.0\.0\.1:[1-9]\d*\b(?=\D)", log.read_text())):
            self.assertIsNone(self.service.poll(), log.read_text())
            time.sleep(0.02)
        self.address = found[0]

    def direct(self, kills):
        """Runs the director until it ends or is killed, and returns its lines. Removes the kills that are done."""
        director = self.spawn(sys.executable, "-Bu", HERE / "director.py", self.address, NAME, "--players", "players",
                              "--level-seconds=1", "--start-in=1", cwd=self.folder, stdout=subprocess.PIPE)
        lines = []
        for line in director.stdout:
            lines.append(line)
            print(line, end="")
            left = re.search(r"(\d+) left", line)
            victim = left and kills.pop(int(left[1]), None)
            if victim == "director":
                director.kill()
                self.assertEqual(director.wait(), -9)
                return lines
            if victim == "dealer":
                self.service.kill()
                self.assertEqual(self.service.wait(), -9)
                self.assertIsNone(director.poll())
                self.start_dealer()
        self.assertEqual(director.wait(), 0)
        return lines

    def run_to_success(self, *command):
        done = subprocess.run(command, capture_output=True, text=True, check=False, env={})
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def transfers(self, player, currency=""):
        request = razz.ListTransfersRequest(player_id=player, currency=currency, oldest_first=True)
        return call(self.dealer.wallets.ListTransfers, request).transfers

    def test_one_winner_has_all_chips_although_the_dealer_and_the_director_are_killed(self):
        lines = [f"{player} {name}\n" for player, name in (PLAYERS | {"bot-20": "too long " * 9}).items()]
        (self.folder / "players").write_text("".join([*lines, "penniless\n"]), encoding="utf-8")
        for player in PLAYERS:
            call(self.dealer.wallets.Deposit, razz.DepositRequest(player_id=player, amount=CASH, request_id="cash"))
        tournament_bots.start(self.channel, NAME)

        kills = dict(KILLS)
        self.direct(kills)
        lines = self.direct(kills)
        self.assertEqual(kills, {})
        # A run after the end repeats every call. The checks below show that this changes nothing.
        self.assertEqual(self.direct({}), lines)

        results = [found.groups() for line in lines if (found := re.match(r"Place (\d+): (\S+) wins (\d+)", line))]
        self.assertCountEqual([player for _, player, _ in results], PLAYERS)
        self.assertEqual([place for place, _, _ in results[:2]], ["1", "2"])
        self.check_cash(results)
        self.check_chips(winner=results[0][1])
        self.check_evidence()
        self.run_to_success(self.program, "reconcile", "--connect", self.address)

    def check_cash(self, results):
        self.assertEqual(sum(int(prize) for _, _, prize in results), FEE * len(PLAYERS))
        for place, player, prize in results:
            won = [(int(prize), f"{NAME}: place {place}")] if int(prize) else []
            found = [(transfer.amount, transfer.reference) for transfer in self.transfers(player)]
            self.assertEqual(found, [(CASH, ""), (-FEE, f"{NAME}: fee"), *won])
        for player in ("penniless", "house"):
            self.assertFalse(self.transfers(player))

    def check_chips(self, winner):
        wallets = call(self.dealer.wallets.ListWallets, razz.ListWalletsRequest(currency=NAME)).wallets
        self.assertEqual({one.player_id: one.balance for one in wallets if one.balance},
                         {winner: STARTING_CHIPS * len(PLAYERS)})
        tables = call(self.dealer.tables.ListTables, razz.ListTablesRequest(currency=NAME, include_closed=True)).tables
        self.assertEqual([(one.status, len(one.player_ids)) for one in tables], [(razz.TABLE_STATUS_CLOSED, 0)] * 3)
        types = Counter(transfer.type for player in PLAYERS for transfer in self.transfers(player, NAME))
        self.assertEqual(types[razz.TRANSFER_TYPE_DEPOSIT], len(PLAYERS))
        self.assertGreater(types[razz.TRANSFER_TYPE_BUY_IN], len(PLAYERS), "nobody was moved")

    def check_evidence(self):
        """Both verifiers prove the first and the last hand of a player with a name that is not ASCII."""
        request = razz.ListHandsRequest(filter=razz.HandFilter(player_id="bot-1", currency=NAME), page_size=1000)
        hands = call(razz.HistoryServiceStub(self.channel).ListHands, request).hands
        evidence = self.folder / "evidence"
        evidence.mkdir()
        for hand in (hands[0], hands[-1]):
            request = razz.GetEvidenceRequest(hand_id=hand.hand_id, as_player="bot-1")
            (evidence / f"{hand.hand_id}.json").write_text(call(self.dealer.log.GetEvidence, request).evidence)
        key = call(self.dealer.log.GetCheckpoint, razz.GetCheckpointRequest()).verifier_keys[0]
        for verifier in ([self.program, "verify"], [sys.executable, "-B", HERE / "verify_evidence.py"]):
            self.assertRegex(self.run_to_success(*verifier, evidence, "--verifier-key", key), "^PROVED")


if __name__ == "__main__":
    unittest.main(buffer=True)
