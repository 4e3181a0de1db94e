"""Tests docs/examples/mixed.py in a sandbox of RAZZ_DEALER. A round crashes before and after each of its steps."""

import os
import re
import sqlite3
import subprocess
import sys
import unittest
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

import mixed
import razz.dealer.v1 as razz
from mixed_rig import Platform

ROOT = Path(__file__).resolve().parents[3]
STACKS = {"ann": 1000, "bob": 1000, "cat": 1000}
# The base point of X25519 is a usable public key.
CARD_KEY = bytes([9]) + bytes(31)
WALLET_LIMIT = 10**15


class Scene(unittest.TestCase):
    sandbox: razz.Sandbox

    @classmethod
    def setUpClass(cls) -> None:
        cls.sandbox = cls.enterClassContext(razz.Sandbox())

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        self.client = self.sandbox.client


class CashGame(Scene):
    is_tournament = False

    def start(self, stacks: dict[str, int] = STACKS) -> Platform:
        self.stacks = stacks
        self.platform = Platform(self.client, self.folder, stacks, is_tournament=self.is_tournament)
        return self.platform

    def hands(self, table_id: str) -> list[razz.HandSummary]:
        return list(self.client.each.list_hands(filter=razz.HandFilter(table_id=table_id)))

    def dealt_in(self, table: razz.Table) -> list[str]:
        return [player.player_id.removeprefix(self.platform.id("")) for player in table.hand.players]

    def suspend(self, player: str, *, block_withdrawals: bool = False) -> None:
        self.client.suspend_player(
            player_id=self.platform.id(player), reason="Test", block_withdrawals=block_withdrawals, allow_no_wallet=True
        )

    def assert_books(self, *, seized: dict[str, int] | None = None) -> None:
        """Compares the platform's books with the hand histories, which the example never reads, and the wallets."""
        platform, expected, rake = self.platform, Counter(self.stacks), 0
        expected.subtract(seized or {})
        for (table_id,) in platform.sql("SELECT table_id FROM rounds"):
            for hand in self.hands(table_id):
                rake += hand.rake
                for player in hand.players:
                    expected[player.player_id.removeprefix(platform.id(""))] += player.won - player.paid_in

        stacks, held = self.saved_stacks(), self.held()
        self.assertEqual({player: stack + held.get(player, 0) for player, stack in stacks.items()}, dict(expected))
        self.assertEqual(platform.sql("SELECT sum(rake) FROM rounds"), [(rake,)])
        self.assertEqual(expected.total() + rake + sum((seized or {}).values()), sum(self.stacks.values()))

        wallets = self.client.each.list_wallets(currency=platform.name)
        balances = Counter({wallet.player_id.removeprefix(platform.id("")): wallet.balance for wallet in wallets})
        self.assertEqual(balances, Counter(held | {"house": rake}))
        self.assertEqual(platform.events, [])

    def saved_stacks(self) -> dict[str, int]:
        return self.platform.by_player("SELECT player, stack FROM players")

    def held(self) -> dict[str, int]:
        return self.platform.by_player("SELECT player, sum(chips) FROM held GROUP BY player")

    def test_a_round_crashes_at_every_step_and_is_paid_once(self) -> None:
        platform = self.start()
        platform.plays_to_showdown = True

        table = platform.play(1)
        platform.play(1)

        self.assertEqual(len(self.hands(table.table_id)), 1)
        self.assertGreater(self.saved_stacks()["ann"], STACKS["ann"])
        self.assertEqual(self.held(), {})
        self.assert_books()
        steps = ["create_table", "deposit", "take_seat", "watch_table", "deal", "act", "close_table", "list_transfers"]
        steps += ["withdraw", "get_table", "commit"]
        points = {(when, step) for when in ("before", "after") for step in steps}
        self.assertEqual({point[:2] for point in platform.crashes}, points)

    def test_an_absent_player_is_never_asked_and_pays_only_in_a_tournament(self) -> None:
        platform = self.start()
        platform.set("cat", "absent", 1)

        platform.play(1, hands=2)
        # The dealer acts for Cat during a restart, so only a run without crashes sees her turns.
        platform.may_crash, platform.plays_to_showdown = False, True
        platform.play(2, hands=4)

        self.assertEqual({player for player, _ in platform.asked}, {"ann", "bob"})
        self.assertEqual(self.saved_stacks()["cat"] < STACKS["cat"], self.is_tournament)
        self.assert_books()

    def test_a_player_without_chips_misses_the_next_round(self) -> None:
        # Cat's stack is one ante.
        platform = self.start(STACKS | {"cat": 4})
        platform.set("cat", "card_key", CARD_KEY)

        first, second = platform.play(1), platform.play(2)

        self.assertEqual((self.dealt_in(first), self.dealt_in(second)), (["ann", "bob", "cat"], ["ann", "bob"]))
        self.assertEqual((self.saved_stacks()["cat"], self.held()), (0, {}))
        self.assert_books()

    def test_a_card_key_travels_to_each_round_and_an_unusable_one_gets_no_cards(self) -> None:
        platform = self.start()
        platform.set("ann", "card_key", CARD_KEY)
        platform.set("cat", "card_key", bytes(32))

        tables = [platform.play(1), platform.play(2)]

        for table in tables:
            ann, _ = self.client.get_hand(hand_id=table.hand.hand_id, as_player=platform.id("ann")).hand.players
            self.assertTrue(ann.sealed_cards)
            self.assertEqual(ann.cards[:2], ["??", "??"])
            self.assertEqual(self.dealt_in(table), ["ann", "bob"])
        self.assert_books()

    def test_a_player_who_is_suspended_in_a_round_gets_no_seat_in_the_next(self) -> None:
        platform = self.start()
        platform.once("after", "deal", "", lambda: self.suspend("cat"))

        first, second = platform.play(1, hands=2), platform.play(2)

        self.assertEqual("cat" in self.dealt_in(first), self.is_tournament)
        self.assertEqual((self.dealt_in(second), self.held()), (["ann", "bob"], {}))
        self.assert_books()

    def test_blocked_chips_are_held_until_the_reinstatement(self) -> None:
        platform = self.start()
        self.suspend("bob", block_withdrawals=True)

        blocked = platform.play(1)
        held = self.held()
        self.client.reinstate_player(player_id=platform.id("bob"))
        reinstated = platform.play(2)

        self.assertEqual((self.dealt_in(blocked), held), (["ann", "cat"], {"bob": 1000}))
        self.assertEqual((self.dealt_in(reinstated), self.held()), (["ann", "bob", "cat"], {}))
        self.assert_books()

    def test_seized_chips_are_never_credited_and_the_rest_returns(self) -> None:
        platform = self.start()
        bob = platform.id("bob")

        def seize() -> None:
            self.suspend("bob", block_withdrawals=True)
            self.client.seize_chips(player_id=bob, currency=platform.name, amount=300, reason="Test")
            self.client.reinstate_player(player_id=bob)

        platform.once("after", "deposit", bob, seize)

        table = platform.play(1)
        before_correction = self.saved_stacks()["bob"]
        platform.sql("UPDATE held SET chips = chips - 300 WHERE player = ?", bob)
        platform.play(1)

        self.assertEqual((self.dealt_in(table), before_correction), (["ann", "cat"], 0))
        self.assertEqual(self.saved_stacks()["bob"], 700)
        self.assert_books(seized={"bob": 300})

    def test_a_player_whose_deposit_is_refused_keeps_the_stack(self) -> None:
        platform = self.start()
        self.client.deposit(player_id=platform.id("bob"), currency=platform.name, amount=WALLET_LIMIT)

        table = platform.play(1)
        self.client.withdraw(player_id=platform.id("bob"), currency=platform.name, amount=WALLET_LIMIT)

        self.assertEqual((self.dealt_in(table), self.saved_stacks()["bob"]), (["ann", "cat"], 1000))
        self.assert_books()

    def test_an_unusable_row_is_refused_before_any_chip_moves(self) -> None:
        platform = self.start()

        for column, value in ("seat", 0), ("seat", 9), ("card_key", "ab" * 32):
            with self.assertRaisesRegex(sqlite3.IntegrityError, column):
                platform.set("ann", column, value)

    def test_no_round_starts_before_the_last_one_is_finished(self) -> None:
        def start_another() -> None:
            with self.assertRaisesRegex(ValueError, "unfinished round"):
                platform.play(2)

        platform = self.start()
        platform.once("after", "deal", "", start_another)

        platform.play(1)

        self.assertEqual(platform.events, [])
        self.assert_books()

    def test_a_stop_ends_the_round_after_the_open_hand(self) -> None:
        platform = self.start()
        platform.once("after", "deal", "", lambda: self.client.stop_play(reason="Test"))
        self.addCleanup(self.client.resume_play)

        tables = [platform.play(1, hands=2), platform.play(2)]
        self.client.resume_play()
        tables.append(platform.play(3))

        self.assertEqual([len(self.hands(table.table_id)) for table in tables], [1, 0, 1])
        self.assertEqual([table.play_stopped for table in tables], [True, True, False])
        self.assertEqual(self.held(), {})
        self.assert_books()

    def test_staff_can_close_the_table_during_a_hand(self) -> None:
        def close() -> None:
            ((table_id,),) = platform.sql("SELECT table_id FROM rounds")
            self.client.close_table(table_id=table_id, after_hand=True)

        platform = self.start()
        platform.once("after", "deal", "", close)

        table = platform.play(1, hands=2)

        self.assertEqual((len(self.hands(table.table_id)), self.held()), (1, {}))
        self.assert_books()

    def test_an_action_for_a_turn_that_is_over_is_dropped(self) -> None:
        def act_first() -> None:
            _, hand = platform.asked[-1]
            action = razz.ACTION_TYPE_COMPLETE
            self.client.act(hand_id=hand.hand_id, player_id=hand.turn.player_id, expected_seq=hand.seq, action=action)

        platform = self.start()
        platform.once("before", "act", "", act_first)
        # A crash would come before the example sees the rejection.
        platform.may_crash = False

        platform.play(1)

        self.assert_books()

    def test_the_dealer_acts_for_players_who_give_no_answer(self) -> None:
        platform = self.start()
        platform.is_silent, platform.may_crash = True, False
        platform.settings.time_to_act.FromSeconds(1)

        table = platform.play(1)

        self.assertEqual(len(self.hands(table.table_id)), 1)
        self.assert_books()


class Tournament(CashGame):
    is_tournament = True


class Page(Scene):
    def test_the_commands_run_as_printed_and_a_second_run_changes_nothing(self) -> None:
        page = (ROOT / "docs/api/mixed-games.md").read_text(encoding="utf-8")
        commands, sample = re.findall(r"^```(?:sh|text)\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)
        script = commands.replace("127.0.0.1:50051", self.sandbox.address)
        (self.folder / "docs/examples").mkdir(parents=True)
        (self.folder / "docs/examples/mixed.py").write_bytes(Path(mixed.__file__).read_bytes())
        env = {"PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}

        first, second = (
            subprocess.check_output(["sh", "-ec", script], cwd=self.folder, env=env, text=True).splitlines()
            for _ in range(2)
        )

        self.assertEqual(first[0], sample.splitlines()[0])
        self.assertEqual([line.split()[0] for line in first], ["8", "ann", "bob", "cat"] * 3)
        self.assertEqual(sum(int(line.split()[1]) for line in first[-3:]), 3000)
        # The cash game's first command now prints the stacks after its second round.
        self.assertEqual(second[4:], first[4:])


if __name__ == "__main__":
    unittest.main()
