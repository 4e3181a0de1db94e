"""Cuts one dealer off from the database. Its players act only on what their streams show, so they have to move."""

import time
from collections.abc import Iterator
from datetime import UTC, datetime

from client import Stream
from dealer import Dealer
from network import HOSTS, partition
from programs import PATIENCE
from room import Room

# The other dealer sees no outage and restarts no clock (R40), so the players must reach it within this time.
SECONDS_TO_ACT = 20
SECONDS_OF_PARTITION = SECONDS_TO_ACT + 10


def check_streams_closed(streams: list[Stream], began: datetime) -> Iterator[str]:
    for stream in streams:
        reasons = [error.reason for error in stream.errors]
        if reasons != ["STREAM_CLOSED"]:
            yield f"{stream.method} should end once, with STREAM_CLOSED, but its errors were {reasons}"

    if delays := [(stream.errors[0].time - began).total_seconds() for stream in streams if stream.errors]:
        print(f"the isolated dealer ended its streams after {min(delays):.1f} to {max(delays):.1f} s")


def isolate_dealer(isolated: Dealer, other: Dealer) -> Room:
    room = Room(SECONDS_TO_ACT, isolated, other)
    with room.playing(waits_for_streams=True):
        # This hand stays open throughout, and its players know only the isolated dealer.
        slow_table = room.deal_at_new_table(isolated, PATIENCE)
        room.watch("WatchService/WatchHand", handId=slow_table.hand["handId"])
        room.wait_until_streams_begin()

        with partition(isolated.name, HOSTS):
            began = datetime.now(UTC)
            time.sleep(SECONDS_OF_PARTITION)
            room.problems += check_streams_closed(list(room.streams), began)
            if isolated.is_ready():
                room.problems.append("the dealer is ready without its database")
            room.wait_until_play_continues()

        # After the partition, the dealer must serve both commands and streams again.
        isolated.wait_until_ready()
        stream = room.watch("WatchService/WatchTable", tableId=slow_table.id)
        slow_table.streams.append(stream)
        room.wait_until_streams_begin()
        slow_table.finish_hand(waits_for_streams=True)
        room.problems += [f"a stream failed after the dealer was ready again: {it.body}" for it in stream.errors]
    return room
