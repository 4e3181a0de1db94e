"""The rows of the console's pages. With `wait`, a page includes its reports even if they are slow.

A page that begins with * covers the whole life of the room.
"""

import re
from collections.abc import Iterator
from functools import partial
from urllib.request import ProxyHandler, build_opener

from rooms.meter import Row
from rooms.room import BUSY_WALLET, LIMIT_SECONDS, Room

PAGES = """
    /?wait=1 /audit /search?q={hand} /search?q=nothing /staff-records /players /wallets.csv
    /player?id=dan&wait=1 /player?id={busy}&wait=1 /statement?id=ann&{day} /statement.csv?id=ann&{day}
    */transfers.csv?id={busy} */sessions.csv?id=dan /payments?{day} /payments.csv?{day}
    /books?{day} /books.csv?{day} /results?{day} /results.csv?{day} /rake.csv?{day} /pair?a=ann&b=bob&{day}
    /suspicious?{day} /quick-losses.csv?{day} */opened-decks.csv /tables.csv
    /tables/{table} /tables/{table}/events /tables/{table}/history /do/change-table?table_id={table}
    /hands /hands?table={table} /hands?player=ann /hands.csv?{day}
    /hands/{hand} /hands/{hand}/steps /hands/{hand}/evidence.json /hands/{hand}/hand.phhs
"""
OPENER = build_opener(ProxyHandler({}))


def load(url: str) -> None:
    """Reads a page, or the first event of a stream."""
    with OPENER.open(url, timeout=LIMIT_SECONDS) as response:
        page = (response.readline() if url.endswith("/events") else response.read()).decode()
    # A part that fails would be fast.
    if problem := re.search(r'class="notice bad" role="alert">(.*?)</p>|<b>(No evidence.*?)</p>', page):
        raise SystemExit(f"{url}: {problem[1] or problem[2]}")


def rows(room: Room) -> Iterator[Row]:
    day = f"from={room.yesterday:%F}&to={room.yesterday:%F}"
    for marked in PAGES.split():
        page = marked.removeprefix("*")
        path = page.format(hand=room.hand_id, table=room.long_table, busy=BUSY_WALLET, day=day)
        yield Row(f"console {page}", partial(partial, load, room.console + path), covers_room=page != marked)
