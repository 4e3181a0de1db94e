"""A withdrawal that cannot be booked after it was rejected for the wallet's balance."""

from ...wallet_service_pb2 import WithdrawRequest
from ..errors import RazzError
from .connection import Dealer


def withdraw_with_seq(dealer: Dealer, request: WithdrawRequest) -> None:
    """Withdraws with the wallet's current `expected_seq`, so that BALANCE_TOO_LOW is final.

    Dealers cannot check the field until their upgrade is finished. The withdrawal is then made without it.
    """
    while True:
        wallet = dealer.get_wallet(player_id=request.player_id, currency=request.currency).wallet
        try:
            dealer.withdraw(request, expected_seq=wallet.seq)
            return
        except RazzError as error:
            if error.reason == "UPGRADE_NOT_FINISHED":
                break
            if error.reason != "WALLET_CHANGED":
                raise

    dealer.withdraw(request)
