"""Bots that play random actions for every player at the tables of one currency, for `director.py --demo`."""

import random
import re
import threading
from contextlib import suppress

import razz.dealer.v1 as razz

POLL_SECONDS = 0.05
NAMES = ["Jürgen", "Big C", "さくら", "Ann", "Ann", *(f"Bot {number}" for number in range(6, 21))]
# The display name for each player ID.
PLAYERS = {f"bot-{number}": name for number, name in enumerate(NAMES, 1)}
# The wallets that make no room live: the room's own, and those of this demo and of the commands `bots` and `load`.
NOT_A_PERSON = re.compile(r"house|prize pool|bot-\w+|[0-9a-f]{16}-\d+-\d+")


def refuse_live_room(dealer: razz.Client, currency: str) -> None:
    """Raises ValueError if the dealer has access control and real players, and is no sandbox.

    A demo that has begun here may finish, so that its tables are closed.
    """
    info = dealer.get_server_info()
    has_access_control = bool(info.caller_name)
    if info.sandbox or not has_access_control:
        return
    if any(wallet.player_id in PLAYERS for wallet in dealer.each.list_wallets(currency=currency)):
        return

    for wallet in dealer.each.list_wallets(all_currencies=True):
        if not NOT_A_PERSON.fullmatch(wallet.player_id):
            raise ValueError(f"This dealer has access control, and players such as {wallet.player_id!r}. The demo "
                             "would create cash for its bots, and its records can never be deleted. Use "
                             "`razz-dealer sandbox`, or pass --allow-live-room.")


def play_hand(dealer: razz.Client, table: razz.Table) -> None:
    """Sits every player in, and plays the table's current hand to its end."""
    for player in table.players:
        if player.sitting_out and not player.leaving:
            # `sit_in` fails for a suspended player, which must not stop the others from playing.
            with suppress(razz.RazzError):
                dealer.sit_in(table_id=table.table_id, player_id=player.player_id)

    hand = table.hand
    while hand.HasField("turn"):
        action = random.choice(hand.turn.legal_actions).action
        hand = dealer.act(hand_id=hand.hand_id, player_id=hand.turn.player_id, action=action,
                          expected_seq=hand.seq).hand


def play(dealer: razz.Client, currency: str, stop: threading.Event) -> None:
    while not stop.wait(POLL_SECONDS):
        # Ignore errors from an unreachable dealer or a changed hand. The next iteration reads the tables again.
        with suppress(razz.RazzError):
            for summary in dealer.each.list_tables(currency=currency):
                play_hand(dealer, dealer.get_table(table_id=summary.table_id).table)


def start(dealer: razz.Client, currency: str) -> threading.Event:
    """Starts the bots in a background thread. They play until the returned event is set or the program exits."""
    stop = threading.Event()
    threading.Thread(target=play, args=(dealer, currency, stop), daemon=True).start()
    return stop
