"""`director.py --demo` creates chips, so it refuses a live room."""

import sys
import unittest
from contextlib import suppress
from unittest.mock import patch

import director
import razz.dealer.v1 as razz
from test_director_steps import Crash, crash
from tournament_room import CASH, Room


class Demo(Room):
    def setUp(self) -> None:
        super().setUp()
        self.run_to_end(self.program, "tokens", "new-key", "signer", "--jwks=jwks")
        issue = ["tokens", "issue", "--key=signer", "--name=cup", "--role=platform", "--role=cashier"]
        self.token = self.run_to_end(self.program, *issue)
        (self.folder / "token").write_text(self.token)

    def open_with_tokens(self) -> None:
        self.options = ["--token-keys=jwks"]
        self.address = self.serve()[1]
        self.dealer = self.enterContext(razz.Client(self.address, token=self.token, timeout=120))

    def start_demo(self, name: str = "cup", *options: str) -> None:
        """Runs the director until it has seated the bots, who then do not play."""
        command = ["director.py", self.address, name, "--demo", f"--state={self.folder}/{name}", *options]
        if self.options:
            command.append(f"--token-file={self.folder}/token")

        with (
            patch.object(sys, "argv", command),
            patch.object(director.Director, "arrange", crash),
            patch.object(director.directing.bots, "start"),
            suppress(Crash),
        ):
            director.main()

    def players(self) -> set[str]:
        return {wallet.player_id for wallet in self.dealer.each.list_wallets(all_currencies=True)}

    def test_a_live_room_is_refused_before_anything_is_booked(self) -> None:
        self.open_with_tokens()
        self.dealer.deposit(player_id="ann", amount=CASH, currency="eur")

        self.assertRaisesRegex(ValueError, "'ann'.*--allow-live-room", self.start_demo)

        self.assertEqual((self.players(), (self.folder / "cup").exists()), ({"ann"}, False))

    def test_the_option_allows_a_live_room_and_a_restart_does_not_need_it(self) -> None:
        self.open_with_tokens()
        self.dealer.deposit(player_id="ann", amount=CASH)

        self.start_demo("cup", "--allow-live-room")
        self.start_demo("cup")

        self.assertIn("bot-1", self.players())

    def test_the_bots_of_an_earlier_demo_make_no_room_live(self) -> None:
        self.open_with_tokens()
        self.start_demo("first")

        self.start_demo("second")

        self.assertTrue(self.dealer.list_tables(currency="second").tables)

    def test_a_dealer_without_access_control_is_not_refused(self) -> None:
        self.open()
        self.dealer.deposit(player_id="ann", amount=CASH)

        self.start_demo()

        self.assertIn("bot-1", self.players())

    def test_a_sandbox_with_tokens_is_not_refused(self) -> None:
        self.options = [f"--token-keys={self.folder}/jwks"]
        sandbox = self.enterContext(razz.Sandbox(*self.options, token=self.token))
        self.address, self.dealer = sandbox.address, sandbox.client
        self.dealer.deposit(player_id="ann", amount=CASH)

        self.start_demo()

        self.assertIn("bot-1", self.players())


if __name__ == "__main__":
    unittest.main(buffer=True)
