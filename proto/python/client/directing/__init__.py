"""Building blocks for a tournament director. See docs/api/tournaments.md#the-director."""

from . import bots
from .connection import Dealer, add_access_options, connect, expecting
from .files import read_players, save
from .guard import GuardedDealer, HandLostError
from .hand_for_hand import HandForHand, end_own_pause
from .payments import check_wallets, describe_currency, payment_key, withdraw_with_seq
from .places import Places, prizes
from .records import Records
from .staff import is_suspended, stop_in_outages
from .terms import Terms
from .waiting import WaitReport

__all__ = [
    "Dealer",
    "GuardedDealer",
    "HandForHand",
    "HandLostError",
    "Places",
    "Records",
    "Terms",
    "WaitReport",
    "add_access_options",
    "bots",
    "check_wallets",
    "connect",
    "describe_currency",
    "end_own_pause",
    "expecting",
    "is_suspended",
    "payment_key",
    "prizes",
    "read_players",
    "save",
    "stop_in_outages",
    "withdraw_with_seq",
]
