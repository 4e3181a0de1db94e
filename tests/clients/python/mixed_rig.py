"""Runs docs/examples/mixed.py with a dealer and a database that can crash it before and after each step."""

import random
import sqlite3
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Literal, cast
from uuid import uuid4

import mixed
import razz.dealer.v1 as razz

SEED = 110
DECK = [rank + suit for rank in "A23456789TJQK" for suit in "cdhs"]
# A point is "before" or "after", the name of a step, and the arguments that tell it from other steps of that name.
Point = tuple[str, str, str]
Visit = Callable[[Point], None]


class Crash(BaseException):
    """Ends the example, which has no handler for it."""


class Database(sqlite3.Connection):
    """A connection that visits a point before and after each commit."""

    visit: Visit

    def __enter__(self) -> "Database":
        self.statements: list[str] = []
        self.set_trace_callback(self.statements.append)
        return self

    def __exit__(self, kind: object, *_: object) -> Literal[False]:
        self.set_trace_callback(None)
        if kind is None:
            self.visit(("before", "commit", str(self.statements)))
            self.commit()
            self.visit(("after", "commit", str(self.statements)))
        return False


class Dealer:
    """A client that visits a point before each call, and after its response or rejection."""

    def __init__(self, client: razz.Client, visit: Visit) -> None:
        self.client, self.visit = client, visit
        self.each = SimpleNamespace(
            list_transfers=self.step("list_transfers", lambda **fields: list(client.each.list_transfers(**fields)))
        )

    def __getattr__(self, name: str) -> Callable[..., Any]:
        return self.step(name, getattr(self.client, name))

    def step(self, name: str, call: Callable[..., Any]) -> Callable[..., Any]:
        def stepped(**fields: Any) -> Any:
            self.visit(("before", name, str(fields)))
            try:
                if name == "deal":
                    self.script(fields["table_id"], fields["hand_number"])
                return call(**fields)
            finally:
                self.visit(("after", name, str(fields)))

        return stepped

    @contextmanager
    def watch_table(self, table_id: str) -> Iterator[Iterator[razz.WatchTableResponse]]:
        self.visit(("before", "watch_table", table_id))
        with self.client.watch_table(table_id=table_id) as stream:
            yield self.read(stream)

    def read(self, stream: Iterator[razz.WatchTableResponse]) -> Iterator[razz.WatchTableResponse]:
        for update in stream:
            self.visit(("after", "watch_table", f"{update.table.hand.hand_id} {update.table.hand.seq}"))
            yield update

    def script(self, table_id: str, number: int) -> None:
        """Chooses seeded cards, with which the lowest seat wins a showdown."""
        table = self.client.get_table(table_id=table_id).table
        is_tournament = table.settings.HasField("tournament")
        seats = [each.seat for each in table.players if each.chips and (is_tournament or not each.sitting_out)]
        if len(seats) < 2 or table.next_hand_number != number or table.status != razz.TABLE_STATUS_OPEN:
            return

        # The first seat has the best possible hand, and the others have no card below a six.
        best = ["Ac", "2c", "3c", "4c", "5c", "Ad", "2d"]
        rest = random.Random(SEED + number).sample(DECK[20:], 32)
        cards = [best, *(rest[start : start + 7] for start in range(0, 28, 7))]
        scripted = [razz.ScriptedSeat(seat=seat, cards=own) for seat, own in zip(seats, cards, strict=False)]
        self.client.script_hand(table_id=table_id, hand_number=number, seats=scripted)


class Platform:
    """A game with its own database, currency and players. A player's id is the game's name plus their own."""

    def __init__(self, client: razz.Client, folder: Path, stacks: dict[str, int], *, is_tournament: bool) -> None:
        self.client, self.name = client, uuid4().hex
        self.path = folder / f"{self.name}.db"
        self.settings = mixed.demo_settings(self.name, is_tournament=is_tournament)
        self.settings.currency = self.name
        self.settings.time_to_act.FromSeconds(3600)
        self.settings.rules.fold_without_bet = True
        if not is_tournament:
            # Even the smallest pot is raked.
            self.settings.rake.step = 5

        self.plays_to_showdown = False
        self.is_silent = False
        self.may_crash = True
        self.crashes: set[Point] = set()
        self.asked: list[tuple[str, razz.Hand]] = []
        self.events: list[tuple[str, str, str, Callable[[], object]]] = []

        with self.connect() as db:
            db.executescript(mixed.SCHEMA)
        for seat, (player, stack) in enumerate(stacks.items(), 1):
            self.sql("INSERT INTO players VALUES (?, ?, ?, ?, 0, NULL)", self.name, self.id(player), seat, stack)

    def id(self, player: str) -> str:
        return f"{self.name}-{player}"

    def connect(self) -> "closing[Database]":
        db = sqlite3.connect(self.path, factory=Database)
        db.execute("PRAGMA synchronous = OFF")
        db.visit = self.visit
        return closing(db)

    def sql(self, statement: str, *values: object) -> list[Any]:
        with self.connect() as db:
            rows = db.execute(statement, values).fetchall()
            db.commit()
            return rows

    def set(self, player: str, column: str, value: object) -> None:
        self.sql(f"UPDATE players SET {column} = ? WHERE player = ?", value, self.id(player))

    def by_player(self, query: str) -> dict[str, int]:
        return {player.removeprefix(self.id("")): chips for player, chips in self.sql(query)}

    def once(self, when: str, step: str, argument: str, event: Callable[[], object]) -> None:
        """Runs the event at the first such point whose arguments contain that text."""
        self.events.append((when, step, argument, event))

    def visit(self, point: Point) -> None:
        for entry in list(self.events):
            when, step, argument, event = entry
            if (when, step) == point[:2] and argument in point[2]:
                self.events.remove(entry)
                event()

        if self.may_crash and point not in self.crashes:
            self.crashes.add(point)
            raise Crash

    def choose(self, hand: razz.Hand) -> "razz.ActionType.ValueType | None":
        """Ann checks or calls. The others fold to keep the hands short, unless the test wants a showdown."""
        player = hand.turn.player_id.removeprefix(self.id(""))
        self.asked.append((player, hand))
        if self.is_silent:
            return None
        if player == "ann" or self.plays_to_showdown:
            return mixed.check_or_call(hand)
        return hand.turn.legal_actions[0].action

    def play(self, number: int, hands: int = 1) -> razz.Table:
        """Crashes at each point that no run has reached yet, and starts again until the round returns."""
        while True:
            # Closing the connection discards an open transaction, as a crash does.
            with self.connect() as db:
                game = mixed.Game(db, cast(razz.Client, Dealer(self.client, self.visit)), self.name, self.choose)
                try:
                    return game.play_round(number, self.settings, hands)
                except Crash:
                    continue
