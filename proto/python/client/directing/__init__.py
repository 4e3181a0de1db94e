"""Building blocks for a tournament director. See docs/api/tournaments.md#the-director."""

from . import bots
from .connection import Dealer, add_access_options, connect, expecting
from .files import read_players, save
from .hand_for_hand import HandForHand
from .payments import withdraw_with_seq
from .places import Places, prizes
from .staff import is_suspended, stop_in_outages
from .terms import Terms

__all__ = [
    "Dealer",
    "HandForHand",
    "Places",
    "Terms",
    "add_access_options",
    "bots",
    "connect",
    "expecting",
    "is_suspended",
    "prizes",
    "read_players",
    "save",
    "stop_in_outages",
    "withdraw_with_seq",
]
