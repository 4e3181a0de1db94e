"""Checks that players can pay a fee, and names the payments of a tournament."""

import sys
from collections.abc import Iterable
from hashlib import sha256

from ...wallet_service_pb2 import WithdrawRequest
from .connection import Dealer

# A request id has at most 64 characters, and a suffix such as ~2 must still fit.
MAX_KEY = 61


def payment_key(name: str, kind: str, player: str) -> str:
    """Returns the request id NAME-KIND/PLAYER. The start of its SHA-256 stands for a player's id that is too long.

    The prize pool and the house share their request ids with all players, so the id must name the player.
    """
    key = f"{name}-{kind}/{player}"
    return key if len(key) <= MAX_KEY else f"{name}-{kind}/{sha256(player.encode()).hexdigest()}"[:MAX_KEY]


def describe_currency(currency: str) -> str:
    return currency or "the default currency"


def check_wallets(dealer: Dealer, player_ids: Iterable[str], fee: int, currency: str = "") -> None:
    """Names the players without a wallet, and raises ValueError if fewer than two can pay the fee."""
    wallets = {player: dealer.get_wallet(player_id=player, currency=currency).wallet for player in player_ids}
    cash = describe_currency(currency)

    if unknown := [player for player, wallet in wallets.items() if wallet.seq == 0]:
        print(f"These ids have no wallet in {cash}, so they cannot play: {' '.join(unknown)}", file=sys.stderr)

    if sum(wallet.balance >= fee for wallet in wallets.values()) < 2:
        raise ValueError(f"Fewer than two players can pay the fee of {fee} in {cash}, so nothing was saved. Check the "
                         "currency. Each line of --players needs an id, and a space before any name.")


def withdraw_with_seq(dealer: Dealer, request: WithdrawRequest) -> None:
    """Withdraws with the wallet's current `expected_seq`, so that BALANCE_TOO_LOW is final."""
    dealer.withdraw(request)
