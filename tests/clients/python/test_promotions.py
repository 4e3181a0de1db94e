"""Runs the code of docs/api/promotions.md as printed, on a bad beat in a sandbox."""

import os
import re
import shlex
import subprocess
import time
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

import razz.dealer.v1 as razz

PAGE = (Path(__file__).resolve().parents[3] / "docs/api/promotions.md").read_text(encoding="utf-8")
CARDS = {"ann": "As 2s 3s 4s 5s Ks Qs", "bob": "2h 3h 4h 5h 6h Kh Qh", "cat": "Ad 2d 3d 4d 7d Kd Qd"}
DEADLINE_SECONDS = 120


def code(language):
    return "\n".join(re.findall(rf"(?ms)^```{language}\n(.*?)^```$", PAGE))


class Promotions(unittest.TestCase):
    currency = ""

    def setUp(self):
        self.sandbox = self.enterContext(razz.Sandbox())
        self.dealer, self.page = self.sandbox.client, {}
        exec(code("python"), self.page)
        self.page["CURRENCY"] = self.currency

        # All three go all-in, so the pot of 600 pays 60 in rake.
        table = self.table = str(uuid4())
        self.today = datetime.now(UTC).date()
        settings = razz.TableSettings(
            stakes={"small_bet": 100}, rake={"amount": 1, "step": 10}, rules={"preset": razz.RULES_PRESET_FULL_TILT}
        )
        settings.currency = self.currency
        self.dealer.create_table(table_id=table, settings=settings)
        for seat, player in enumerate(CARDS, 1):
            self.dealer.deposit(player_id=player, amount=200, currency=self.currency)
            self.dealer.take_seat(table_id=table, player_id=player, seat=seat, buy_in=200)
        seats = [razz.ScriptedSeat(seat=seat, cards=cards.split()) for seat, cards in enumerate(CARDS.values(), 1)]
        self.dealer.script_hand(table_id=table, hand_number=1, seats=seats)
        hand = self.dealer.deal(table_id=table, hand_number=1).hand
        while hand.HasField("turn"):
            player, action = hand.turn.player_id, hand.turn.legal_actions[-1].action
            hand = self.dealer.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action).hand

    def balances(self):
        wallets = [self.dealer.get_wallet(player_id=player, currency=self.currency) for player in [*CARDS, "house"]]
        return [response.wallet.balance for response in wallets]

    def wait_for_reports(self):
        deadline = time.monotonic() + DEADLINE_SECONDS
        while (it := self.dealer.list_results(currency=self.currency)).hand_count == 0 or it.coverage.pending_count:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def pay_rakeback(self, days_ago=1):
        self.wait_for_reports()
        self.page["pay_rakeback"](self.dealer, self.today - timedelta(days=days_ago))

    def test_rakeback_refuses_a_week_that_has_not_ended(self):
        self.assertRaisesRegex(RuntimeError, "not final", self.pay_rakeback)
        self.assertEqual(self.balances(), [0, 0, 0, 0])

        # A past week is final, but has no hands. So the job only collects the rake.
        self.pay_rakeback(days_ago=9)
        self.assertEqual(self.balances(), [0, 0, 0, 60])

    def test_rakeback_of_a_closed_table_is_paid_once_and_waits_for_a_suspension_to_end(self):
        # A sandbox has no hands of a past week.
        self.page["is_final"] = lambda *_: True
        self.wait_for_reports()
        # With `after_hand`, the dealer would collect the rake by itself.
        for player in CARDS:
            self.dealer.leave_seat(table_id=self.table, player_id=player)
        self.dealer.close_table(table_id=self.table)
        self.dealer.suspend_player(player_id="cat", case_id="self-exclusion", reason="Asked for it")

        with self.assertLogs(level="WARNING"):
            self.pay_rakeback()
        self.assertEqual(self.balances(), [540 + 6, 6, 0, 60 - 12])
        self.dealer.reinstate_player(player_id="cat", case_id="self-exclusion", reason="It has ended")
        self.pay_rakeback()

        self.assertEqual(self.balances(), [540 + 6, 6, 6, 60 - 18])
        self.assertEqual(self.dealer.get_books(currency=self.currency).deposits, 600)

    def test_only_the_six_low_that_lost_is_paid(self):
        self.dealer.deposit(player_id="house", amount=2000, currency=self.currency)
        with self.dealer.watch_log() as stream:
            hand = next(entry.hand for message in stream for entry in message.entries if entry.HasField("hand"))

        for _ in range(2):
            self.page["pay_bad_beats"](self.dealer, hand)

        self.assertEqual([player.low_rank for player in hand.players], [1, 6, 7])
        self.assertEqual(self.balances(), [0, 500, 0, 1500])


class PromotionsInEuros(Promotions):
    currency = "eur"

    def test_rakeback_refuses_a_currency_that_the_room_does_not_use(self):
        self.page["CURRENCY"] = ""

        self.assertRaisesRegex(RuntimeError, r"one of \['eur'\]", self.pay_rakeback, days_ago=9)

    def test_the_regulator_can_verify_the_files(self):
        folder = Path(self.enterContext(TemporaryDirectory()))
        (folder / "tlog.key.pub").write_text(self.dealer.get_checkpoint().verifier_keys[0])
        program = shlex.quote(os.path.realpath(os.environ["RAZZ_DEALER"]))
        # The hand is of today, or of yesterday if midnight has just passed.
        commands = code("sh").replace("--day yesterday", f"--from yesterday --connect {self.sandbox.address}")
        script = f'razz-dealer() {{ {program} "$@"; }}\n{commands}'

        ended = subprocess.run(["bash", "-euc", script], cwd=folder, capture_output=True, text=True, check=False)

        self.assertEqual(ended.returncode, 0, ended.stdout + ended.stderr)
        self.assertIn("1 written", ended.stdout)
        self.assertEqual(len(list((folder / "request-17").glob("*.open.json"))), 1)


if __name__ == "__main__":
    unittest.main()
