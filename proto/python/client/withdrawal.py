"""Supplies `expected_seq` for a payment from a wallet, so that no delayed attempt is booked after a rejection."""

import random
from copy import copy

from ..wallet_service_pb2 import GetWalletRequest, PayIntoPoolRequest, PayToHouseRequest, Wallet, WithdrawRequest
from .errors import RazzError
from .retry import MAX_DELAY

GET_WALLET = "/razz.dealer.v1.WalletService/GetWallet"
FIRST_SPREAD = 0.01

DebitRequest = WithdrawRequest | PayToHouseRequest | PayIntoPoolRequest


class Withdrawal:
    """The state of a withdrawal, or of another payment from a wallet, whose caller has set no `expected_seq`.

    Every attempt has the same `request_id`. The dealer recognises a retry whatever its `expected_seq` is, so the
    payment is booked at most once. Each role that may withdraw from a wallet may also read it.
    """

    def __init__(self, request: DebitRequest) -> None:
        # The original stays without `expected_seq`, because a subclass of the client may send it again.
        self.request = copy(request)
        self._spread = FIRST_SPREAD

    def wallet_request(self) -> GetWalletRequest | None:
        """Returns the read that must precede the next attempt, if there is one."""
        if self.request.HasField("expected_seq"):
            return None
        return GetWalletRequest(player_id=self.request.player_id, currency=self.request.currency)

    def on_wallet(self, wallet: Wallet) -> None:
        self.request.expected_seq = wallet.seq

    def resend_after(self, error: RazzError) -> float | None:
        """Returns the seconds to wait before resending, or None unless our `expected_seq` has caused the error."""
        if error.reason != "WALLET_CHANGED" or not self.request.HasField("expected_seq"):
            return None

        self.request.ClearField("expected_seq")

        # Concurrent withdrawals from one wallet reject each other, until random delays have spread them out.
        delay = random.uniform(0, self._spread)
        self._spread = min(2 * self._spread, MAX_DELAY)
        return delay
