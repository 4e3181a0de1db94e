"""A site that keeps the lease, plays at each table and watches it: `site_blocking.py ADDRESSES TABLE_ID...`.

It prints a table's ID whenever its watcher has seen all actions of a hand. It stops at the end of its input.
"""

import os
import sys
from concurrent.futures import ThreadPoolExecutor
from threading import Event

import razz.dealer.v1 as razz


def run_table(dealer: razz.Client, table_id: str, done: Event) -> None:
    rules = razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT)
    settings = razz.TableSettings(stakes=razz.Stakes(small_bet=20), rake=razz.Rake(none=True), rules=rules)
    dealer.create_table(table_id=table_id, settings=settings)
    for player in ("ann", "bob"):
        dealer.deposit(player_id=player, amount=10**6)
        dealer.take_seat(table_id=table_id, player_id=player, buy_in=10**6)

    with dealer.watch_table(table_id=table_id) as stream:
        next(stream)
        number = 0
        while not done.wait(0.05):
            number += 1
            hand, unseen = dealer.deal(table_id=table_id, hand_number=number).hand, 0
            while hand.HasField("turn"):
                player, action = hand.turn.player_id, hand.turn.legal_actions[0].action
                hand = dealer.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action).hand
                unseen += 1
            while unseen:
                unseen -= sum(event.type == razz.GAME_EVENT_TYPE_ACTED for event in next(stream).events)
            os.write(1, f"{table_id}\n".encode())


def main(addresses: str, *tables: str) -> None:
    with razz.Client(addresses.split(","), token=os.environ.get("RAZZ_TOKEN")) as dealer, ThreadPoolExecutor(9) as pool:
        dealer.keep_lease()
        done = Event()
        runs = [pool.submit(run_table, dealer, table_id, done) for table_id in tables]
        for run in runs:
            run.add_done_callback(lambda run: run.exception() and print(repr(run.exception()), flush=True))
        sys.stdin.read()
        done.set()
        for run in runs:
            run.result()


if __name__ == "__main__":
    main(*sys.argv[1:])
