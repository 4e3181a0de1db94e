"""Plays a hand with `razz_json`, the client that openapi-python-client generates from docs/api/openapi.json."""

import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

from razz_json import AuthenticatedClient, Client, models
from razz_json.api.dealer_service import act, deal
from razz_json.api.table_service import create_table, leave_seat, take_seat
from razz_json.api.wallet_service import deposit, get_wallet, withdraw
from sandbox import TIMEOUT_SECONDS, run_tokens, start_sandbox

# More than a 32-bit integer can hold.
CHIPS = 10**12


def new_id():
    return str(uuid4())


class GeneratedClient(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = Path(cls.enterClassContext(TemporaryDirectory()))
        run_tokens("new-key", folder / "key.pem", "--jwks", folder / "keys.json")
        token = run_tokens("issue", "--key", folder / "key.pem", "--name=test", "--role=platform", "--role=cashier")
        cls.url = cls.enterClassContext(start_sandbox("--token-keys", folder / "keys.json"))
        cls.client = cls.enterClassContext(AuthenticatedClient(cls.url, token, timeout=TIMEOUT_SECONDS))

    def call(self, operation, body):
        response = operation.sync_detailed(client=self.client, body=body)
        self.assertEqual(response.status_code, 200, response.content)
        return response.parsed

    def test_client_plays_a_hand(self):
        table_id = new_id()
        settings = models.TableSettingsInput(
            stakes=models.StakesInput(small_bet="20"),
            rake=models.RakeInput(none=True),
            rules=models.HouseRulesInput(preset=models.RulesPreset.RULES_PRESET_FULL_TILT),
            time_to_act="600s",
        )
        self.call(create_table, models.CreateTableRequest(table_id, settings, new_id()))
        for player in ("ann", "bob"):
            wallet = self.call(deposit, models.DepositRequest(player, str(CHIPS), new_id())).wallet
            self.call(take_seat, models.TakeSeatRequest(table_id, player, wallet.balance, new_id()))
        hand = self.call(deal, models.DealRequest(table_id, 1, new_id())).hand
        while hand.turn:
            action = hand.turn.legal_actions[-1].action
            hand = self.call(act, models.ActRequest(hand.hand_id, hand.turn.player_id, action, hand.seq, new_id())).hand
        self.assertEqual(hand.status, models.HandStatus.HAND_STATUS_SETTLED)
        left = [self.call(leave_seat, models.LeaveSeatRequest(table_id, player, new_id())) for player in ("ann", "bob")]
        self.assertEqual(sum(int(response.amount) for response in left), 2 * CHIPS)
        self.assertLess(abs(datetime.now(UTC) - left[0].table.create_time), timedelta(hours=1))

    def test_client_reads_errors(self):
        response = withdraw.sync_detailed(client=self.client, body=models.WithdrawRequest("cat", "5", new_id()))
        self.assertEqual(response.headers["razz-reason"], models.ErrorReason.BALANCE_TOO_LOW)
        self.assertEqual(response.parsed.code, models.ErrorCode.FAILED_PRECONDITION)
        self.assertEqual(response.parsed.details[0].debug["metadata"], {"balance": "0"})

    def test_call_without_a_token_is_refused(self):
        with Client(self.url, timeout=TIMEOUT_SECONDS) as client:
            error = get_wallet.sync(client=client, body=models.GetWalletRequest("ann"))
        self.assertEqual(error.code, models.ErrorCode.UNAUTHENTICATED)

    def test_client_accepts_new_fields_and_enum_values(self):
        later = {"action": "ACTION_TYPE_NEW", "chips": "1", "totalBet": "1", "allIn": False, "newField": 1}
        self.assertEqual(models.LegalAction.from_dict(later).action, "ACTION_TYPE_NEW")


if __name__ == "__main__":
    unittest.main()
