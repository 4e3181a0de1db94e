"""Runs the commands of docs/audit/fraud.md and docs/operate/erase-a-player.md as printed, against RAZZ_DEALER."""

import re
import shlex
import shutil
import sys
import time
import unittest
from contextlib import ExitStack
from pathlib import Path
from uuid import uuid4

import razz.dealer.v1 as razz
from seamless_rig import PROGRAM, Dealer

DOCS = Path(__file__).resolve().parents[3] / "docs"
STACK = 10_000
# What Ann loses in each currency, as in the manual.
LOSSES = {"": 3000, "eur": 500}
DEADLINE_SECONDS = 120


def blocks(page, title):
    section = (DOCS / page).read_text(encoding="utf-8").split(f"\n## {title}\n")[1].split("\n## ")[0]
    return re.findall(r"(?ms)^ *```sh\n(.*?)^ *```", section)


SIGN_IN, FREEZE, FIND_CHIPS, FIND_LOSSES, SEIZE, REFUND, CHECK = blocks("audit/fraud.md", "Undo a fraud")


class Steps(unittest.TestCase):
    def setUp(self):
        self.dealer = Dealer(self.enterContext(ExitStack()), postgres="", uses_tokens=True)
        self.dealer.restart("--http-json")
        self.client = self.dealer.client
        shutil.copy(self.dealer.folder / "tokens.pem", self.dealer.folder / "token-key.pem")

    def follow(self, commands):
        """Changes only the dealer's address."""
        program, address = shlex.quote(PROGRAM), self.dealer.address
        script = [
            "export no_proxy=127.0.0.1",
            f'razz-dealer() {{ {program} "$@"; }}',
            SIGN_IN,
            f'razz-dealer() {{ {program} "$@" --connect {address}; }}',
            commands.replace("127.0.0.1:50051", address),
        ]
        return self.dealer.run("bash", "-euc", "\n".join(script))

    def follow_until(self, commands, is_done):
        """Seats are freed, and reports are updated, in the background."""
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not is_done(output := self.follow(commands)):
            self.assertLess(time.monotonic(), deadline, output)
            time.sleep(0.1)

    def new_table(self, currency, *players):
        table_id = str(uuid4())
        settings = razz.TableSettings(currency=currency, stakes={"small_bet": LOSSES[currency], "ante": 0},
                                      rake={"none": True}, rules={"preset": razz.RULES_PRESET_FULL_TILT})
        self.client.create_table(table_id=table_id, settings=settings)
        for player in players:
            self.client.deposit(player_id=player, amount=STACK, currency=currency)
            self.client.take_seat(table_id=table_id, player_id=player, buy_in=STACK)
        return table_id

    def let_ann_lose_one_small_bet(self, hand):
        while hand.HasField("turn"):
            player, legal = hand.turn.player_id, [one.action for one in hand.turn.legal_actions]
            if hand.street == razz.STREET_THIRD:
                wanted = [razz.ACTION_TYPE_COMPLETE, razz.ACTION_TYPE_CALL, razz.ACTION_TYPE_BRING_IN]
            else:
                wanted = [razz.ACTION_TYPE_CHECK, razz.ACTION_TYPE_FOLD] if player == "ann" else [razz.ACTION_TYPE_BET]
            action = next(one for one in wanted if one in legal)
            hand = self.client.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action).hand

    def balances(self, player):
        wallets = self.client.each.list_wallets(player_id=player, all_currencies=True)
        return {wallet.currency: wallet.balance for wallet in wallets}

    def test_winnings_at_a_closed_table_and_in_an_open_hand_return_to_the_victim_once(self):
        closed, playing = (self.new_table(currency, "ann", "rita") for currency in LOSSES)
        self.let_ann_lose_one_small_bet(self.client.deal(table_id=closed, hand_number=1).hand)
        self.client.close_table(table_id=closed, after_hand=True)
        open_hand = self.client.deal(table_id=playing, hand_number=1).hand

        self.follow(FREEZE)
        seats = self.follow(FIND_CHIPS)
        self.let_ann_lose_one_small_bet(self.client.get_hand(hand_id=open_hand.hand_id).hand)
        self.follow_until(FIND_CHIPS, lambda output: playing not in output)
        flows = [rf"Net flow.* {loss:,}\b" for loss in LOSSES.values()]
        self.follow_until(FIND_LOSSES, lambda output: all(re.search(flow, output) for flow in flows))
        self.follow(2 * (SEIZE + REFUND))
        payments = self.follow(CHECK)

        self.assertEqual((closed in seats, playing in seats), (False, True))
        self.assertEqual(self.balances("rita"), dict.fromkeys(LOSSES, STACK))
        # The close has cashed Ann out in the default currency. Her stack in the other one is still at the table.
        self.assertEqual(self.balances("ann"), LOSSES | {"": STACK})
        self.assertEqual(self.balances("house"), dict.fromkeys(LOSSES, 0))
        self.assertEqual(len(re.findall(r"\brita\b", payments)), len(LOSSES), payments)
        self.assertEqual(len(re.findall(r"\brefund\b", payments)), len(LOSSES), payments)
        with self.assertRaisesRegex(razz.RazzError, "PLAYER_SUSPENDED"):
            self.client.withdraw(player_id="rita", amount=STACK)

    def test_the_mixed_game_takes_a_token(self):
        issue = "tokens", "issue", "--key=tokens.pem", "--name=horse", "--role=platform", "--role=cashier"
        (self.dealer.folder / "horse.token").write_text(self.dealer.run(PROGRAM, *issue))
        arguments = self.dealer.address, "horse.db", "friday", "1", "--token-file=horse.token"

        self.assertIn("8 hands", self.dealer.run(sys.executable, "-B", str(DOCS / "examples/mixed.py"), *arguments))

    def test_the_steps_for_an_erasure_list_a_seat_in_a_named_currency(self):
        table_id = self.new_table("eur", "u17")

        output = self.follow(blocks("operate/erase-a-player.md", "Handle the request")[0])

        self.assertIn(table_id, output)


if __name__ == "__main__":
    unittest.main()
