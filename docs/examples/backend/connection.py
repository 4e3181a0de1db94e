"""One player's WebSocket: reads commands, and queues messages."""

import asyncio
import json
from contextlib import suppress

import razz.dealer.v1 as razz
from host import Host
from lobby import Lobby
from relay import Advance, Relay
from websockets.asyncio.server import ServerConnection
from websockets.exceptions import ConnectionClosed

MAX_QUEUED_MESSAGES = 256


def chips(value: object) -> int:
    """Parses an amount. It may be a string, which is how the views carry 64-bit numbers."""
    if not str(value).isdecimal() or int(str(value)) > 10**15:
        raise ValueError("an amount must be a whole number from 0 to 10^15")
    return int(str(value))


def unique_fields(pairs: list[tuple[str, object]]) -> dict[str, object]:
    """Refuses a repeated field, of which Python's parser would silently take the last."""
    fields = dict(pairs)
    if len(fields) < len(pairs):
        raise ValueError("a field occurs twice")
    return fields


class Connection:
    def __init__(self, lobby: Lobby, socket: ServerConnection, player: str) -> None:
        self.lobby = lobby
        self.dealer = lobby.dealer
        self.socket = socket
        self.player = player
        self.outbox: asyncio.Queue[str] = asyncio.Queue(MAX_QUEUED_MESSAGES)
        self.relay: Relay | None = None

    def send(self, **message: object) -> None:
        """Queues a message without waiting. A player who falls too far behind is disconnected."""
        try:
            self.outbox.put_nowait(json.dumps(message))
        except asyncio.QueueFull:
            self.socket.transport.abort()

    async def write(self) -> None:
        with suppress(ConnectionClosed):
            while True:
                await self.socket.send(await self.outbox.get())

    async def run(self) -> None:
        writer = asyncio.create_task(self.write())
        self.lobby.listeners[self.send] = self.player
        self.send(type="lobby", tables=self.lobby.rows)

        try:
            with suppress(ConnectionClosed):
                async for text in self.socket:
                    await self.answer(text)
                    await asyncio.sleep(0)  # Lets other tasks run during a burst of commands.
        finally:
            del self.lobby.listeners[self.send]
            writer.cancel()
            if self.relay:
                self.relay.task.cancel()

    async def answer(self, text: str | bytes) -> None:
        try:
            await self.execute(json.loads(text, object_pairs_hook=unique_fields))
            self.send(type="ok")
        except razz.RazzError as error:
            self.send(type="error", reason=error.reason, message=error.message, outcomeUnknown=error.outcome_unknown)
        except (ValueError, TypeError, RecursionError) as error:
            self.send(type="error", reason="BAD_COMMAND", message=str(error), outcomeUnknown=False)

    async def execute(self, command: object) -> None:
        """Runs a command. No command names a player: the identity comes only from the login."""
        match command:
            case {"do": "watch", "tableId": str(table_id)} if table_id.isascii():
                if self.relay:
                    self.relay.task.cancel()
                self.relay = Relay(self.dealer, table_id, self.player, self.send)
            case _ if self.relay:
                await self.execute_at_table(command, self.relay)
            case _:
                raise ValueError('choose a table first, with {"do": "watch", "tableId": "..."}')

    async def execute_at_table(self, command: object, relay: Relay) -> None:
        match command:
            case {"do": "join", "buyIn": amount}:
                await self.host(relay.table_id).join(self.player, chips(amount))
            case {"do": "topUp", "to": amount}:
                await self.host(relay.table_id).set_top_up(self.player, chips(amount))
            case {"do": "sitIn"}:
                await self.dealer.sit_in(table_id=self.host(relay.table_id).table_id, player_id=self.player)
            case {"do": "leave"}:
                await self.host(relay.table_id).leave(self.player)
            case {"do": "act", "handId": str(hand), "seq": int(seq), "action": str(action)}:
                await relay.act(hand, seq, razz.ActionType.Value(action))
            case {"do": "advance", "handId": hand, "street": street, "bet": bet, "action": action, "chips": cost}:
                street, action = razz.Street.Value(street), razz.ActionType.Value(action)
                relay.advance = Advance(hand, street, chips(bet), action, chips(cost))
                await relay.play_advance()  # The player's turn may have come already.
            case {"do": "cancelAdvance"}:
                relay.advance = None
            case _:
                raise ValueError("unknown command, or a missing or mistyped field: README.md lists the commands")

    def host(self, table_id: str) -> Host:
        if table_id not in self.lobby.rows:
            raise ValueError("this table is not in the lobby")
        return self.lobby.hosts[table_id]
