"""Plays at tables as a platform would: with random UUIDs, names, tokens and changes of seats."""

import json
import os
import random
import time
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from typing import Any
from uuid import uuid4

from processes import sql

Message = dict[str, Any]

SEATS = 6
HANDS_PER_CHANGE = 10
BUY_IN = 100_000
SETTINGS = {
    "displayName": "Razz 100/200",
    "stakes": {"smallBet": 100},
    "rules": {"preset": "RULES_PRESET_FULL_TILT"},
    "rake": {"amount": 1, "step": 20},
    "seatCount": SEATS,
    "timeToAct": "30s",
}
# How often a player chooses an action, relative to 1 for the others. Hands are then about as long as those of `load`.
WEIGHTS = {"ACTION_TYPE_FOLD": 4.4, "ACTION_TYPE_CALL": 5, "ACTION_TYPE_CHECK": 2}
CONNECTIONS = 20

IS_COUNTED = """
    SELECT (SELECT count(*) FROM report_hands) = sum(hands) AND NOT EXISTS (SELECT FROM tlog_queue)
        AND (SELECT size FROM report_cursor) = (SELECT count(*) FROM tlog_leaves)
    FROM tables
"""


def new_lobby(tables: int) -> deque[str]:
    """Returns enough players for this many tables."""
    return deque(str(uuid4()) for _ in range(SEATS * tables))


class Table:
    connection: HTTPConnection

    def __init__(self, address: str, token: str | None, is_traced: bool, lobby: deque[str]) -> None:
        self.address, self.token, self.is_traced, self.lobby = address, token, is_traced, lobby
        self.id = str(uuid4())
        self.players: deque[str] = deque()
        self.hands, self.is_open = 0, False

    def call(self, method: str, **request: object) -> Message:
        headers = {"Content-Type": "application/json"}
        if self.token:
            headers["Authorization"] = f"Bearer {self.token}"
        if self.is_traced:
            headers["traceparent"] = f"00-{os.urandom(16).hex()}-{os.urandom(8).hex()}-01"
        body = json.dumps(request | {"requestId": str(uuid4())}).encode()

        self.connection.request("POST", f"/razz.dealer.v1.{method}", body, headers)
        response = self.connection.getresponse()
        if response.status != 200:
            raise SystemExit(f"{method}: {response.read().decode()}")
        return json.load(response)

    def fill_seats(self) -> None:
        while len(self.players) < SEATS:
            player = self.lobby.popleft()
            self.call("WalletService/Deposit", playerId=player, amount=BUY_IN, reference=str(uuid4()))
            self.call("TableService/TakeSeat", tableId=self.id, playerId=player, buyIn=BUY_IN, displayName=player[:10])
            self.players.append(player)

    def play(self, connection: HTTPConnection, hands: int) -> Iterator[bool]:
        """Yields before each action, so that other tables can act in between."""
        self.connection = connection
        if not self.is_open:
            self.call("TableService/CreateTable", tableId=self.id, settings=SETTINGS)
            self.is_open = True

        for _ in range(hands):
            self.fill_seats()
            self.hands += 1
            hand = self.call("DealerService/Deal", tableId=self.id, handNumber=self.hands)["hand"]
            while turn := hand.get("turn"):
                yield True
                legal = [offer["action"] for offer in turn["legalActions"]]
                [action] = random.choices(legal, [WEIGHTS.get(name, 1) for name in legal])
                request = {"handId": hand["handId"], "playerId": turn["playerId"], "expectedSeq": hand["seq"]}
                hand = self.call("DealerService/Act", action=action, **request)["hand"]

            if self.hands % HANDS_PER_CHANGE == 0:
                self.call("TableService/LeaveSeat", tableId=self.id, playerId=self.players[0])
                self.lobby.append(self.players.popleft())


def play_at_once(tables: list[Table], hands: int) -> None:
    """Plays this many hands at each table. The tables take turns, so a hand's records lie among those of all others."""

    def play_in_turns(own: list[Table]) -> None:
        with closing(HTTPConnection(own[0].address, timeout=60)) as connection:
            playing = [table.play(connection, hands) for table in own]
            while playing:
                playing = [table for table in playing if next(table, False)]

    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(play_in_turns, (tables[first::CONNECTIONS] for first in range(min(CONNECTIONS, len(tables))))))


def wait_for_reports(url: str) -> None:
    deadline = time.monotonic() + 1800
    while sql(url, IS_COUNTED) != "t":
        if time.monotonic() > deadline:
            raise SystemExit("the reports still lack entries after half an hour")
        time.sleep(0.5)
