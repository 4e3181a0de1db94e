"""The site of `site_blocking.py`, with `AsyncClient`."""

import asyncio
import os
import sys

import razz.dealer.v1 as razz


async def run_table(dealer: razz.AsyncClient, table_id: str, done: "asyncio.Future[str]") -> None:
    rules = razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT)
    settings = razz.TableSettings(stakes=razz.Stakes(small_bet=20), rake=razz.Rake(none=True), rules=rules)
    await dealer.create_table(table_id=table_id, settings=settings)
    for player in ("ann", "bob"):
        await dealer.deposit(player_id=player, amount=10**6)
        await dealer.take_seat(table_id=table_id, player_id=player, buy_in=10**6)

    async with dealer.watch_table(table_id=table_id) as stream:
        await anext(stream)
        number = 0
        while not done.done():
            number += 1
            hand, unseen = (await dealer.deal(table_id=table_id, hand_number=number)).hand, 0
            while hand.HasField("turn"):
                player, action = hand.turn.player_id, hand.turn.legal_actions[0].action
                acted = await dealer.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action)
                hand, unseen = acted.hand, unseen + 1
            while unseen:
                unseen -= sum(event.type == razz.GAME_EVENT_TYPE_ACTED for event in (await anext(stream)).events)
            print(table_id, flush=True)
            await asyncio.sleep(0.05)


async def main(addresses: str, *tables: str) -> None:
    async with razz.AsyncClient(addresses, token=os.environ.get("RAZZ_TOKEN")) as dealer:
        await dealer.keep_lease()
        done = asyncio.ensure_future(asyncio.to_thread(sys.stdin.read))
        await asyncio.gather(*(run_table(dealer, table_id, done) for table_id in tables))


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
