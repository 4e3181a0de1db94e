"""Checks that players can pay a fee, and withdraws it so that it cannot be booked after a rejection."""

import sys
from collections.abc import Iterable

from ...wallet_service_pb2 import WithdrawRequest
from .connection import Dealer


def check_wallets(dealer: Dealer, player_ids: Iterable[str], fee: int) -> None:
    """Names the players without a wallet, and raises ValueError if fewer than two can pay the fee."""
    wallets = {player: dealer.get_wallet(player_id=player).wallet for player in player_ids}

    if unknown := [player for player, wallet in wallets.items() if wallet.seq == 0]:
        print(f"These ids have no wallet in the default currency, so they cannot play: {' '.join(unknown)}",
              file=sys.stderr)

    if sum(wallet.balance >= fee for wallet in wallets.values()) < 2:
        raise ValueError(f"Fewer than two players can pay the fee of {fee} in the default currency, so nothing was "
                         "saved. Each line of --players needs an id, and a space before any name.")


def withdraw_with_seq(dealer: Dealer, request: WithdrawRequest) -> None:
    """Withdraws with the wallet's current `expected_seq`, so that BALANCE_TOO_LOW is final."""
    dealer.withdraw(request)
