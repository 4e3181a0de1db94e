"""Tests seamless.py against RAZZ_DEALER while staff seize chips and refund the victims."""

import unittest

from seamless_rig import PROGRAM, Scene

FUNDS, STACK, PART = 1000, 400, 150
ACCOUNT = FUNDS - STACK


class Seizures(Scene):
    def freeze_seated_player(self, player):
        self.call(f"fund fund-{player} {player} {FUNDS}")
        self.call(f"sit sit-{player} {player} {STACK} TABLE")
        self.client.suspend_player(player_id=player, reason="Collusion", block_withdrawals=True)

    def seize(self, player, chips):
        options = ["--reason=Collusion", f"--currency={self.currency}", f"--connect={self.dealer.address}"]
        self.dealer.run(PROGRAM, "seize", player, str(chips), *options)

    def test_seized_chips_are_never_credited(self):
        # The last column says whether a sync comes before the seizure, and between it and the reinstatement.
        for player, seized, syncs in [
            ("whole", STACK, (False, False)),
            ("part", PART, (False, True)),
            ("whole-queued", STACK, (True, True)),
            ("part-queued", PART, (True, False)),
        ]:
            with self.subTest(player):
                self.freeze_seated_player(player)
                if syncs[0]:
                    self.call("sync", says=f"{player} {STACK} PLAYER_SUSPENDED")

                self.seize(player, seized)
                if syncs[1]:
                    self.call("sync")
                self.assertEqual(self.chips(player), (ACCOUNT, STACK - seized, 0))
                self.client.reinstate_player(player_id=player)
                self.proxy.send_late("Withdraw")

                self.assertNotIn("queued:", self.call("sync"))
                self.assertEqual(self.chips(player), (FUNDS - seized, 0, 0))

    def test_a_late_withdrawal_in_the_next_session_does_not_return_the_seized_chips(self):
        self.freeze_seated_player("returns")
        self.call("sync", says="PLAYER_SUSPENDED")
        self.seize("returns", STACK)
        self.client.reinstate_player(player_id="returns")

        self.call(f"sit again returns {STACK} TABLE")
        self.leave("returns")
        self.proxy.send_late("Withdraw")

        self.assertNotIn("queued:", self.call("sync"))
        self.assertEqual(self.chips("returns"), (ACCOUNT, 0, 0))

    def test_a_seizure_gives_one_warning(self):
        self.freeze_seated_player("max")
        self.seize("max", STACK)

        outputs = [self.call("sync"), self.call("sync")]

        self.assertEqual(outputs, [f"warning: staff have seized {STACK} chips from the wallet of max\n", ""])

    def test_the_reference_alone_makes_no_seizure(self):
        self.call(f"sit p ann {STACK} TABLE")
        self.leave()

        self.move(-STACK, reference="seizure")

        self.call("sync", says=f"another cashier has withdrawn {STACK} chips")

    def test_fund_takes_credited_winnings_and_refunds_a_victim_once(self):
        self.freeze_seated_player("rita")
        self.seize("rita", STACK)

        for _ in range(2):
            self.call(f"fund take rita -{PART}")
            self.call(f"fund refund ann {STACK + PART}")

        self.assertEqual(self.chips("rita"), (ACCOUNT - PART, 0, 0))
        self.assertEqual(self.chips("ann"), (FUNDS + STACK + PART, 0, 0))

    def test_a_refund_by_deposit_does_not_reach_the_account(self):
        self.move(PART, reference="Refund")

        self.settles_at(FUNDS, PART, 0, says=f"warning: another cashier has left {PART} chips in the wallet of ann\n")


if __name__ == "__main__":
    unittest.main()
