"""Cuts until the table closes: `cut_blocking.py ADDRESS TABLE_ID PLAYER_ID RECEIPTS`. RAZZ_TOKEN may have a token."""

import os
import sys

import razz.dealer.v1 as razz


def missed(receipt: razz.Receipt, error: razz.RazzError | None) -> None:
    print("missed hand", receipt.hand_number, error.code.name if error else "", flush=True)


address, table_id, player_id, receipts = sys.argv[1:]
with razz.Client(address, token=os.environ.get("RAZZ_TOKEN")) as dealer:
    dealer.cut_decks(table_id, player_id, receipts=receipts, on_miss=missed)
