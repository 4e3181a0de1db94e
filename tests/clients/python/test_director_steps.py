"""Crashes, pauses and suspensions between the steps of the director. It runs in this process, against real dealers.

RAZZ_DIRECTOR_SEEDS is the number of random tournaments. A seed decides their terms and trouble, but not the cards.
"""

import io
import json
import os
import random
import re
import sys
import unittest
from argparse import Namespace
from collections.abc import Callable
from contextlib import redirect_stdout, suppress
from copy import deepcopy
from functools import partial
from threading import Timer
from typing import Any
from unittest.mock import patch

import director
import razz.dealer.v1 as razz
from razz.dealer.v1.client.directing import Dealer, bots, expecting
from tournament_room import POSTGRES, Room, results

# It gets a step, such as "before TakeSeat seat-0-1 ann", and its request. Each step comes once.
Trouble = Callable[[str, Any], object]
# With four players, hand-for-hand begins at once. The ante takes all chips.
BUBBLE = "--seats=2 --levels=1000"
FEE, CHIPS = 101, 30


class Crash(BaseException):
    """Like a kill: the director has no handler that calls or saves."""


def crash(*_: object) -> None:
    raise Crash


class DirectedRoom(Room):
    def direct(self, count: int, options: str, trouble: Trouble) -> str:
        """Restarts the director until it ends. Makes the checks that hold for every tournament."""
        players, seen, call = {f"p{number}": "" for number in range(count)}, set(), Dealer._call
        self.enter(players)
        self.addCleanup(bots.start(self.dealer, self.name).set)
        self.pauses = []
        trouble("start", None)

        def step(when: str, path: str, request: Any) -> None:
            request_id, table = getattr(request, "request_id", ""), getattr(request, "table_id", "")
            name = f"{when} {path.rpartition('/')[2]} {request_id} {getattr(request, 'player_id', table)}"
            if request_id and "/List" not in path and name not in seen:
                seen.add(name)
                trouble(name, request)

        def with_trouble(dealer: Dealer, path: str, request: Any, *rest: Any) -> Any:
            step("before", path, request)
            response = call(dealer, path, request, *rest)
            step("after", path, request)
            return response

        command = ["director.py", self.address, self.name, f"--players={self.folder}/players", "--level-seconds=1",
                   f"--state={self.folder}/plan", "--start-in=0", f"--fee={FEE}", f"--chips={CHIPS}", *options.split()]
        outputs = []
        with patch.object(Dealer, "_call", with_trouble), patch.object(sys, "argv", command):
            while len(outputs) < 2:
                with suppress(Crash), redirect_stdout(io.StringIO()) as output:
                    director.main()
                    outputs.append(output.getvalue())
        print(outputs[0])
        self.assertTrue(outputs[0].endswith(outputs[1]), outputs[1])
        self.check_pauses()
        self.check_rounds(outputs[0])
        self.check_books(outputs[0], players, FEE, CHIPS)
        return outputs[0]

    def suspend(self, player: str, block: bool) -> None:
        self.dealer.suspend_player(player_id=player, reason="A test", block_withdrawals=block)

    def pause(self, table_id: str) -> None:
        """Staff pause for as long as the director usually needs for many steps."""
        if not any(timer.is_alive() for timer in self.pauses):
            self.dealer.pause_tournament(table_id=table_id, reason="Fire alarm")
            self.pauses.append(Timer(0.5, lambda: self.dealer.resume_tournament(table_id=table_id)))
            self.pauses[-1].start()

    def check_pauses(self) -> None:
        """No hand began in a pause by staff, and the clock runs at the end."""
        for timer in self.pauses:
            timer.join()
        tables = {table.table_id for table in self.tables()}
        records = [record for record in self.dealer.each.list_staff_records() if record.subject in tables]
        self.assertNotIn(razz.STAFF_RECORD_KIND_TOURNAMENT_PAUSED, [record.kind for record in records[:1]])
        times = [one.time.ToNanoseconds() for one in records if not one.request_id.startswith("hand-for-hand")]
        self.assertEqual(len(times), 2 * len(self.pauses))
        for hand in self.hands():
            for resumed, paused in zip(times[::2], times[1::2], strict=True):
                self.assertFalse(paused < hand.start_time.ToNanoseconds() < resumed, hand)

    def check_rounds(self, output: str) -> None:
        """No round began before the last one had ended, and the best who went out at each table share a place."""
        hands = {(hand.table_id, hand.hand_number): hand for hand in reversed(self.hands())}
        last_hands = {player.player_id: key for key, hand in hands.items() for player in hand.players}
        best = {last_hands[player]: place for place, player, _ in reversed(results(output)[1:])}
        ended = 0
        for numbers in filter(None, json.loads((self.folder / "plan").read_text())["rounds"]):
            self.assertLessEqual(ended, min(hands[key].start_time.ToNanoseconds() for key in numbers.items()))
            ended = max(hands[key].end_time.ToNanoseconds() for key in numbers.items())
            self.assertLessEqual(len({best[key] for key in numbers.items() if key in best}), 1)

    def check_bubble(self, output: str) -> None:
        """For BUBBLE. Both tables lose a player in the same round, unless a pot is split."""
        last_two = results(output)[2:]
        is_tie = len({len(self.hands(player)) for _, player, _ in last_two}) == 1
        expected = [(3, 40), (3, 40)] if is_tie else [(3, 80), (4, 0)]
        self.assertEqual([(place, prize) for place, _, prize in last_two], expected)


class Steps(DirectedRoom):
    def test_players_at_two_tables_tie_with_a_crash_after_each_step(self) -> None:
        self.open()
        self.check_bubble(self.direct(4, BUBBLE, lambda step, _: step.startswith("after") and crash()))

    def finish_with_reversed_keys(self, without: str = "", new_name: str = "") -> None:
        """Rewrites the plan once a table has broken. Unlike sorting, reversing changes every draw."""
        def trouble(step: str, _: Any) -> None:
            if step.startswith("after CloseTable") and not rewritten:
                path = self.folder / "plan"
                plan = json.loads(path.read_text(), object_pairs_hook=lambda pairs: dict(reversed(pairs)))
                plan.pop(without, None)
                plan["entrants"] = {player: new_name or name for player, name in plan["entrants"].items()}
                path.write_text(json.dumps(plan))
                rewritten.append(step)
                crash()

        rewritten = []
        self.open()

        output = self.direct(4, BUBBLE, trouble)

        self.assertTrue(rewritten)
        self.check_bubble(output)

    def test_the_order_of_a_plans_keys_does_not_matter(self) -> None:
        self.finish_with_reversed_keys()

    def test_a_released_plan_with_reordered_keys_gets_its_draw_from_the_seats(self) -> None:
        self.finish_with_reversed_keys(without="draw")

    def test_display_names_can_change_during_the_tournament(self) -> None:
        self.finish_with_reversed_keys(new_name="Renamed")

    def test_an_ambiguous_plan_is_refused(self) -> None:
        path = self.folder / "plan"
        director.Plan("cup", {"ann": ""}, 600, "", director.DEFAULTS, results={"ann": [1, 3000]}).save(path)
        saved = path.read_text()
        args = Namespace(name="cup", state=path, **vars(director.DEFAULTS))

        for old, new, reason in [
            ("3000", "3.000", "3.000 must be a whole number"),
            ("3000", '"3.000"', '"3.000" must be a whole number'),
            ("[1, 3000]", '[1, 3000], "ann": [2, 0]', "'ann' occurs twice"),
            ('"draw": []', '"draw": ["ann", "ann"]', "each of the `entrants` once"),
            ('"refunded": []', '"refunded": "ann"', "`refunded` must have the same type"),
            ("[1, 3000]", "[1]", "a place and a prize"),
        ]:
            path.write_text(saved.replace(old, new))

            with self.subTest(new), self.assertRaisesRegex(SystemExit, reason):
                director.saved_plan(args)

    def test_hand_for_hand_waits_for_a_break_and_for_staff(self) -> None:
        def trouble(step: str, request: Any) -> None:
            if step.startswith("after Deal") and not self.pauses:
                self.assertTrue(self.dealer.get_table(table_id=request.table_id).table.level.paused)
                self.pause(request.table_id)
            # The director has looked for a pause already, so it ends this one and has to restore it.
            if step.startswith("before Resume") and len(self.pauses) == 1:
                self.pauses[0].join()
                self.pause(request.table_id)
            if step.startswith("after Resume"):
                crash()

        self.open()
        self.check_bubble(self.direct(4, f"{BUBBLE} --levels=break,1000", trouble))
        self.assertEqual(len(self.pauses), 2)

    def test_a_suspension_costs_no_fee_and_no_prize(self) -> None:
        # When, who (or else the player of the step), and whether withdrawals are blocked.
        due = [
            ("start", "p0", False),
            ("before PayIntoPool cup-fee/p1", "", True),
            ("after PayIntoPool cup-fee/p2", "", True),
            ("before TakeSeat .* p3", "", False),
            (r"before TakeSeat seat-\d-2", "", True),
            ("before PayFromPool cup-prize", "", True),
        ]

        def trouble(step: str, request: Any) -> None:
            for case in [case for case in due if re.match(case[0], step)]:
                due.remove(case)
                self.suspend(case[1] or request.player_id, block=case[2])
                if request:
                    crash()
            # The next run could seat this player, but must not.
            if step == "after PayFromPool cup-refund/p3 p3":
                self.dealer.reinstate_player(player_id="p3")
                crash()

        self.open()
        output = self.direct(8, BUBBLE, trouble)
        self.assertEqual(due, [])
        self.assertCountEqual([player for _, player, _ in results(output)], ["p4", "p5", "p6", "p7"])
        self.assertEqual([len(self.transfers(f"p{number}")) for number in range(4)], [1, 1, 3, 3])
        self.assertEqual(self.dealer.get_wallet(player_id="p3", currency="cup").wallet.balance, 0)

    def test_a_plan_of_0_9_0_finishes_with_its_own_calls_and_ids(self) -> None:
        def save_plan(step: str, _: Any) -> None:
            if step == "start":
                terms = {"fee": FEE, "chips": CHIPS, "levels": [1000], "prizes": [50, 30, 20], "seats": 2}
                plan = {"name": "cup", "entrants": {f"p{number}": "" for number in range(4)}, "level_seconds": 1,
                        "resume_token": "", "terms": terms, "stops_clock": None}
                (self.folder / "plan").write_text(json.dumps(plan))
                # The director of 0.9.0 had taken this fee before it was stopped.
                self.dealer.withdraw(player_id="p0", amount=FEE, reference="cup: fee", request_id="cup-fee")

        self.open()
        self.direct(4, BUBBLE, save_plan)

        payments = self.dealer.each.list_payments(include_house_payments=True)
        self.assertEqual({(one.type, one.request_id) for one in payments if one.reference},
                         {(razz.TRANSFER_TYPE_WITHDRAWAL, "cup-fee"), (razz.TRANSFER_TYPE_DEPOSIT, "cup-prize")})

    def test_a_prize_that_the_pool_cannot_cover_is_named_and_paid_by_the_next_run(self) -> None:
        def trouble(step: str, _: Any) -> None:
            if step.startswith("before PayFromPool") and not due:
                due.append("")
                self.dealer.pay_from_pool(player_id="other", amount=1, type=razz.TRANSFER_TYPE_PRIZE)

        def refill_pool(message: str) -> None:
            due.append(message)
            self.dealer.pay_into_pool(player_id="other", amount=1, type=razz.TRANSFER_TYPE_ENTRY)
            crash()

        due: list[str] = []
        self.open()
        with patch.object(director.sys, "exit", refill_pool):
            self.direct(4, BUBBLE, trouble)

        self.assertEqual(len(due), 2)
        self.assertRegex(due[1], r"still due.*\n  \d+ for p\d \(place 3\), because the prize pool has too few chips$")

    def test_staff_move_players_and_take_chips_before_the_director_seats_them(self) -> None:
        def trouble(step: str, request: Any) -> None:
            if not step.startswith("before TakeSeat"):
                return
            wallet = {"player_id": request.player_id, "amount": 1, "currency": "cup"}
            if request.request_id == "seat-0-1":
                self.dealer.withdraw(**wallet)
                taken.append(wallet)
            elif request.request_id == "seat-1-1":
                self.dealer.deposit(**taken[0])
                crash()
            elif request.player_id not in moved and not request.request_id.endswith("-1"):
                moved.add(request.player_id)
                # They prefer another table than the director, even one that is breaking.
                for table in sorted(self.tables(), key=lambda table: table.table_id == request.table_id):
                    with suppress(razz.RazzError):
                        self.dealer.take_seat(table_id=table.table_id, player_id=request.player_id,
                                              buy_in=request.buy_in)

        taken, moved = [], set()
        self.open()
        self.assertIn("was moved", self.direct(5, "--seats=3 --levels=1000", trouble))

    def test_staff_use_the_keys_of_the_director_first(self) -> None:
        def trouble(step: str, request: Any) -> None:
            if re.match("before (TakeSeat|LeaveSeat|UpdateTable|CloseTable) [^~]*$", step):
                with expecting("TABLE_NOT_FOUND"):
                    self.dealer.update_table(table_id=request.table_id, request_id=request.request_id,
                                             settings={"display_name": request.request_id},
                                             update_mask={"paths": ["display_name"]})
            elif step == "start":
                self.dealer.deposit(player_id="p0", amount=CHIPS, currency="cup", request_id="cup-chips")
                self.dealer.deposit(player_id="p1", amount=1, currency="cup", request_id="cup-chips")
                self.dealer.withdraw(player_id="p1", amount=1, currency="cup", request_id="cup-chips~2")

        self.open()
        self.direct(4, BUBBLE, trouble)

    def test_r41_all_in_hands_are_open_in_a_copy_with_another_preset(self) -> None:
        self.open()
        # This preset lets an all-in loser muck, and has no default bring-in.
        stakes = partial(razz.Stakes, bring_in=250)
        with patch.multiple(razz, RULES_PRESET_FULL_TILT=razz.RULES_PRESET_POKERSTARS, Stakes=stakes):
            self.direct(4, BUBBLE, lambda *_: None)
        rules = [(table.settings.rules.preset, table.settings.rules.open_all_in_hands) for table in self.tables()]
        self.assertEqual(rules, [(razz.RULES_PRESET_POKERSTARS, True)] * 2)

    def test_a_tournament_continues_at_tables_that_a_released_director_created(self) -> None:
        def trouble(step: str, request: Any) -> None:
            if step.startswith("before CreateTable"):
                self.assertEqual(request.request_id, "create")
                released = deepcopy(request)
                released.settings.rules.CopyFrom(razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT))
                self.dealer.create_table(released)

        self.open()
        self.direct(4, BUBBLE, trouble)

    def test_a_delayed_attempt_takes_no_fee_from_a_player_who_could_not_pay(self) -> None:
        self.open()
        with patch.object(Dealer, "_send", autospec=True, side_effect=Dealer._send) as send:
            self.direct(4, BUBBLE, lambda *_: None)
        fees = [call.args[2] for call in send.call_args_list if call.args[1].endswith("/PayIntoPool")]
        attempt = next(fee for fee in fees if fee.player_id == "penniless")

        self.dealer.deposit(player_id="penniless", amount=FEE)

        self.assertRaisesRegex(razz.RazzError, "^WALLET_CHANGED", self.dealer.pay_into_pool, attempt)

    def test_a_player_whom_staff_seat_at_an_emptied_table_plays_on(self) -> None:
        def trouble(step: str, request: Any) -> None:
            # The last player to leave a breaking table has their chips in the wallet at this point.
            if step.startswith("before CloseTable close ") and not moved:
                for wallet in self.dealer.each.list_wallets(currency="cup"):
                    if wallet.balance and not moved:
                        self.dealer.take_seat(table_id=request.table_id, player_id=wallet.player_id,
                                              buy_in=wallet.balance)
                        moved.append(wallet.player_id)

        moved: list[str] = []
        self.open()

        self.direct(5, "--seats=3 --levels=1000", trouble)

        self.assertTrue(moved)

    def play_seed(self, seed: int) -> None:
        dice, suspended = random.Random(seed), []
        seats = dice.randint(2, 4)
        count = seats + dice.randint(3, 6)
        paid = dice.randint(seats, count - 2)
        shares = ",".join(map(str, [100 - 7 * (paid - 1)] + [7] * (paid - 1)))

        def trouble(step: str, request: Any) -> None:
            # Only one: a table at which all sit out deals slowly.
            if getattr(request, "player_id", "penniless") != "penniless" and not suspended and dice.random() < 0.02:
                suspended.append(request.player_id)
                self.suspend(request.player_id, block=dice.random() < 0.5)
            # Only while no deal can race the pause: its record is older than its answer.
            if re.match("after Deal|.* (Pause|Resume)Tournament", step) and dice.random() < 0.2:
                self.pause(request.table_id)
            if dice.random() < 0.01:
                self.restart_dealer()
            if request and dice.random() < 0.08:
                crash()

        if POSTGRES and seed % 2:
            self.use_postgres()
        self.open()
        self.direct(count, f"--seats={seats} --prizes={shares} --levels=10,15,break,25,50,200", trouble)


for number in range(int(os.environ.get("RAZZ_DIRECTOR_SEEDS", "1"))):
    setattr(Steps, f"test_seed_{number}", lambda self, seed=number: self.play_seed(seed))

if __name__ == "__main__":
    if not POSTGRES:
        print("NOT RUN: the director with Postgres. Use tests/run --stage clients")
    unittest.main(buffer=True)
