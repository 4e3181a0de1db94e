"""Tests seamless.py against RAZZ_DEALER while staff and players use the same wallets, seats and idempotency keys."""

import os
import random
import sqlite3
import unittest
from collections.abc import Callable
from contextlib import AbstractContextManager, closing, suppress
from functools import partial
from itertools import cycle
from typing import Any

import razz.dealer.v1 as razz
from seamless_rig import Scene

RELEASED_SCHEMA = """
CREATE TABLE feed (currency, token, review);
CREATE TABLE accounts (player PRIMARY KEY, balance CHECK (typeof(balance) = 'integer'));
CREATE TABLE payments (id PRIMARY KEY, command, player, amount, table_id, seat, name);
CREATE TABLE calls (id, player, kind, amount, state, reason, PRIMARY KEY (id, player, kind));
CREATE INDEX calls_by_state ON calls (state);
"""


class Callers(Scene):
    uses_tokens = True

    def new_table(self, **more: Any) -> str:
        return super().new_table(self_service=True, time_to_act={"seconds": 600}, **more)

    def setUp(self) -> None:
        super().setUp()
        self.ann = self.enterContext(razz.Client(self.dealer.address, token=self.dealer.issue("ann", "player")))

    def seat(self, caller: razz.Client, chips: int, **more: Any) -> None:
        caller.take_seat(**{"table_id": self.table, "player_id": "ann", "buy_in": chips} | more)

    def top_up(self, caller: razz.Client, chips: int, **more: Any) -> None:
        caller.add_chips(table_id=self.table, player_id="ann", amount=chips, **more)

    def once(self, step: str, action: Callable[[], None]) -> AbstractContextManager[None]:
        pending = [action]
        self.addCleanup(self.assertEqual, pending, [])
        return self.proxy.stepping(lambda name: name == step and pending and pending.pop()())

    def test_the_winner_and_the_loser_are_paid_after_a_move(self) -> None:
        self.call("fund g bob 1000")
        for player in ("ann", "bob"):
            self.call(f"sit {player} {player} 400 OTHER")
        for player in ("ann", "bob"):
            self.client.leave_seat(table_id=self.other, player_id=player)
            self.seat(self.client, 400, player_id=player)
        hand = self.client.deal(table_id=self.table, hand_number=1).hand
        while hand.HasField("turn"):
            hand = self.client.act(hand_id=hand.hand_id, player_id=hand.turn.player_id, expected_seq=hand.seq,
                                   action=hand.turn.legal_actions[0].action).hand
        stacks = {player: self.chips(player)[2] for player in ("ann", "bob")}
        self.assertNotEqual(stacks["ann"], 400)
        self.client.close_table(table_id=self.table, after_hand=True)
        with self.client.watch_table(table_id=self.table) as updates:
            next(update for update in updates if update.HasField("table") and not update.table.players)
        self.settles_at(600 + stacks["ann"], 0, 0)
        self.assertEqual(self.chips("bob"), (600 + stacks["bob"], 0, 0))

    def test_a_player_reuses_the_ids_of_payments(self) -> None:
        self.call("sit p ann 400 TABLE")
        self.call("sit q ann 100 TABLE", 4)
        self.leave()
        self.seat(self.ann, 250, request_id="p")
        self.top_up(self.ann, 100, request_id="q")
        self.settles_at(650, 0, 350)

    def test_a_player_takes_the_chips_of_a_payment_before_its_seat(self) -> None:
        for payment, chips, code in [("p", 400, 0), ("q", 300, 4)]:
            with self.once("after Deposit", partial(self.seat, self.ann, chips, request_id=payment)):
                self.call(f"sit {payment} ann 400 TABLE", code)
            self.settles_at(1000 - chips, 0, chips)
            self.leave()

    def test_a_replaced_withdrawal_that_arrives_late_is_credited_once(self) -> None:
        self.call("sit p ann 400 TABLE")
        self.leave()
        with self.once("before Withdraw", partial(self.seat, self.ann, 300)):
            self.settles_at(700, 0, 300)
        self.call("add q ann 150 TABLE")
        self.leave()
        self.proxy.send_late()
        self.assertEqual(self.chips(), (550, 50, 0))
        self.settles_at(1000, 0, 0)

    def test_a_player_who_races_each_withdrawal_does_not_keep_the_run_going(self) -> None:
        self.call("sit p ann 400 TABLE")
        self.leave()
        self.seat(self.ann, 200)
        # The library resends a withdrawal whose wallet has changed. She races only the first attempt of each.
        firsts = cycle([True, False])
        with self.proxy.stepping(lambda step: step == "before Withdraw" and next(firsts) and self.top_up(self.ann, 1)):
            self.call("sync", 0, "ann 197")
        self.settles_at(797, 0, 203)

    def test_staff_use_each_key_first(self) -> None:
        for amount, key in [(2, "p"), (-1, "back-q"), (-1, "out-8")]:
            self.move(amount, request_id=key)
        self.client.update_table(table_id=self.table, settings={"display_name": "New"}, request_id="p",
                                 update_mask={"paths": ["display_name"]})
        self.call("sit p ann 400 TABLE")
        self.call("sit q ann 100 TABLE", 4, "ALREADY_SEATED")
        self.leave()
        self.settles_at(1000, 0, 0)
        self.proxy.send_late()
        self.call("sit p ann 400 TABLE")
        self.settles_at(1000, 0, 0)

    def test_staff_have_sent_the_same_request_before(self) -> None:
        self.call("sit p ann 400 TABLE")
        self.move(100)
        self.top_up(self.client, 100, request_id="q")
        self.call("add q ann 100 TABLE")
        self.settles_at(500, 0, 600)

    def test_payments_of_other_cashiers_are_reported_until_they_are_reversed(self) -> None:
        with self.once("before TakeSeat", partial(self.move, -30)):
            self.call("sit p ann 400 TABLE", 4, "BALANCE_TOO_LOW")
        self.settles_at(970, 0, 0, says="warning: another cashier has withdrawn 30 chips from the wallet of ann\n")
        self.move(80)
        self.settles_at(1000, 50, 0, says="warning: another cashier has left 50 chips in the wallet of ann\n")
        self.move(-50)
        self.settles_at(1000, 0, 0)

    def test_a_file_of_5ce6283_that_is_stuck_goes_on(self) -> None:
        # Staff have moved Ann and added 100 chips. Her first cash-out is paid, and the second is stuck.
        self.move(400, request_id="p", reference="seamless")
        self.seat(self.client, 400, request_id="p")
        self.leave()
        self.move(100)
        self.seat(self.client, 500)
        self.leave()
        self.move(-400, request_id="out-3", reference="seamless")
        self.move(7, player_id="bob")
        with self.client.watch_log(from_now=True) as feed:
            token = next(feed).resume_token
        # Then she has reused an id while a payment was in flight.
        self.move(300, request_id="q", reference="seamless")
        self.seat(self.ann, 60, request_id="p")
        self.file.unlink()
        with closing(sqlite3.connect(self.file)) as db, db:
            db.executescript(RELEASED_SCHEMA)
            db.execute("INSERT INTO feed VALUES (?, ?, 'seat p ann 60')", (self.currency, token))
            db.execute("INSERT INTO accounts VALUES ('ann', 700)")
            db.executemany("INSERT INTO payments VALUES (?, 'sit', 'ann', ?, ?, 0, '')",
                           [("p", 400, self.table), ("q", 300, self.other)])
            db.executemany("INSERT INTO calls VALUES (?, 'ann', ?, ?, ?, '')", [
                ("p", "deposit", 400, "booked"), ("p", "seat", 400, "booked"), ("out-3", "withdraw", 400, "booked"),
                ("out-6", "withdraw", 500, "sent"), ("q", "deposit", 300, "answered"),
            ])
        self.call("status", 3, "queued: withdraw out-6 ann 500")
        self.assertEqual(self.call("resume"), "warning: another cashier has left 7 chips in the wallet of bob\n")
        self.call("sit q ann 300 OTHER")
        self.assertEqual(self.chips(), (740, 0, 360))

    def test_the_chips_add_up_whatever_others_do_between_the_steps(self) -> None:
        dice, foreign = random.Random(1), []

        def interfere(step: str) -> None:
            if "WatchLog" in step or "during" in step:
                return
            caller, chips = dice.choice([self.client, self.ann]), dice.choice([50, 100])
            seq = self.client.get_wallet(player_id="ann", currency=self.currency).wallet.seq
            key = dice.choice([f"p{number}", f"p{number + 1}", f"back-p{number}", f"out-{seq}"])
            amount = dice.choice([chips, -chips])
            with suppress(razz.RazzError):
                dice.choice([
                    self.leave,
                    self.proxy.send_late,
                    partial(self.seat, caller, chips, request_id=key),
                    partial(self.top_up, caller, chips, request_id=key),
                    lambda: foreign.append((key, amount, self.move(amount, request_id=key))),
                ])()

        self.call("fund g ann 99000")
        for number in range(100 if os.environ.get("RAZZ_KILL_ALL") else 4):
            with self.proxy.stepping(interfere):
                self.call(f"{dice.choice(['sit', 'add'])} p{number} ann 100 TABLE", (0, 4))
            output, chips = self.call("sync"), self.chips()
            self.assertEqual(sum(chips), 100_000 + sum(amount for _, amount, _ in set(foreign)))
            self.assertNotIn("queued", output)
            self.assertEqual(f"has left {chips[1]} chips" in output, chips[1] > 0)


if __name__ == "__main__":
    unittest.main()
