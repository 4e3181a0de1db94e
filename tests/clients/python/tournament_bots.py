"""Plays for everybody at the tables of one currency, at random. `director.py --demo` uses it."""

import random
import threading
import time

import grpc
import razz.dealer.v1 as razz

NAMES = ["Jürgen", "Big C", "さくら", "Ann", "Ann", *(f"Bot {number}" for number in range(6, 21))]
# The display name for each player id.
PLAYERS = {f"bot-{number}": name for number, name in enumerate(NAMES, 1)}


def play_hand(dealer: razz.DealerServiceStub, hand: razz.Hand) -> None:
    while hand.HasField("turn"):
        action = random.choice(hand.turn.legal_actions).action
        request = razz.ActRequest(hand_id=hand.hand_id, player_id=hand.turn.player_id, action=action,
                                  expected_seq=hand.seq, request_id=f"act-{hand.seq}")
        hand = dealer.Act(request, timeout=10).hand


def play(channel: grpc.Channel, currency: str) -> None:
    tables, dealer = razz.TableServiceStub(channel), razz.DealerServiceStub(channel)
    while True:
        try:
            for summary in tables.ListTables(razz.ListTablesRequest(currency=currency), timeout=10).tables:
                table = tables.GetTable(razz.GetTableRequest(table_id=summary.table_id), timeout=10).table
                for player in table.players:
                    if player.sitting_out and not player.leaving:
                        back = razz.SitInRequest(table_id=table.table_id, player_id=player.player_id,
                                                 request_id=f"back-{table.seq}-{player.seat}")
                        tables.SitIn(back, timeout=10)
                play_hand(dealer, table.hand)
        except grpc.RpcError:
            # The dealer is away, or the hand has changed. The next round reads the tables again.
            time.sleep(0.1)
        time.sleep(0.05)


def start(channel: grpc.Channel, currency: str) -> None:
    """The bots play until the program ends."""
    threading.Thread(target=play, args=(channel, currency), daemon=True).start()
