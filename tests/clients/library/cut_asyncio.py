"""Cuts until the table closes: `cut_asyncio.py ADDRESS TABLE_ID PLAYER_ID RECEIPTS`. RAZZ_TOKEN may have a token."""

import asyncio
import os
import sys

import razz.dealer.v1 as razz


def missed(receipt: razz.Receipt, error: razz.RazzError | None) -> None:
    print("missed hand", receipt.hand_number, error.code.name if error else "", flush=True)


async def main(address: str, table_id: str, player_id: str, receipts: str) -> None:
    async with razz.AsyncClient(address, token=os.environ.get("RAZZ_TOKEN")) as dealer:
        await dealer.cut_decks(table_id, player_id, receipts=receipts, on_miss=missed)


asyncio.run(main(*sys.argv[1:]))
