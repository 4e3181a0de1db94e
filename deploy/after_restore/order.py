"""Puts the lost staff records and the lost payments of all wallets into one order."""

import heapq
from graphlib import CycleError, TopologicalSorter
from itertools import chain, pairwise

from .databases import Object
from .errors import CommandError


def merge_streams(streams: list[list[Object]]) -> list[Object]:
    """Merges by time, but keeps the order within each stream even if the database's clock was set back.

    A seizure is the same object in two streams. It is returned once, at a position that suits both.
    """
    entries = list(chain(*streams))
    positions = {id(entry): position for position, entry in enumerate(entries)}
    sorter: TopologicalSorter[int] = TopologicalSorter(dict.fromkeys(positions.values(), ()))
    for earlier, later in chain(*map(pairwise, streams)):
        sorter.add(positions[id(later)], positions[id(earlier)])

    try:
        sorter.prepare()
    except CycleError as error:
        raise CommandError(
            "the old database has its seizures in one order in the staff records, and in another in a wallet. "
            "Have it audited, and see docs/operate/restore.md#without-the-old-database"
        ) from error

    merged = []
    ready: list[tuple[str, int]] = []
    while sorter.is_active():
        for position in sorter.get_ready():
            heapq.heappush(ready, (entries[position]["time"], position))
        _, oldest = heapq.heappop(ready)
        merged.append(entries[oldest])
        sorter.done(oldest)
    return merged
