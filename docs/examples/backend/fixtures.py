"""What the tests share: a sandbox, the back end, and players with real WebSockets."""

import asyncio
import json
from collections.abc import AsyncIterator, Callable
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from typing import Any
from unittest import IsolatedAsyncioTestCase
from uuid import uuid4

import razz.dealer.v1 as razz
from google.protobuf.json_format import ParseDict
from host import CURRENCY
from lobby import Lobby
from server import SETTINGS, listen
from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import ConnectionClosed

TIMEOUT = 60  # Only guards against a test that hangs.
# Seat 1 brings it in, and loses a showdown. Seat 2 opens the later streets.
CARDS = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h", "2d 3d 9d Td Jd Qd Kd"]


async def until(condition: Callable[[], object]) -> None:
    async def poll() -> None:
        while not condition():
            await asyncio.sleep(0.01)

    await asyncio.wait_for(poll(), TIMEOUT)


class Player:
    """Keeps every message, and the state that a screen would show."""

    def __init__(self, name: str, socket: ClientConnection) -> None:
        self.name, self.socket = name, socket
        self.messages: list[Any] = []
        self.lobby: dict[str, Any] = {}
        self.hand = razz.Hand()
        self.replies: asyncio.Queue[str] = asyncio.Queue()
        self.reader = asyncio.create_task(self.read())

    async def read(self) -> None:
        with suppress(ConnectionClosed):
            async for text in self.socket:
                message = json.loads(text)
                self.messages.append(message)
                match message["type"]:
                    case "lobby":
                        self.lobby.update(message["tables"])
                    case "view":
                        self.hand = ParseDict(message["table"], razz.Table()).hand
                    case "ok" | "error":
                        self.replies.put_nowait(message.get("reason", "ok"))

    def received(self, kind: str) -> list[Any]:
        return [message for message in self.messages if message["type"] == kind]

    async def expect(self, kind: str) -> Any:
        """Waits until there is a message of this type, and returns the latest."""
        await until(lambda: self.received(kind))
        return self.received(kind)[-1]

    async def ask(self, text: str) -> str:
        """Sends a raw command, and returns "ok" or the reason of its error."""
        await self.socket.send(text)
        return await asyncio.wait_for(self.replies.get(), TIMEOUT)

    async def do(self, command: str, **fields: object) -> None:
        reply = await self.ask(json.dumps({"do": command, **fields}))
        assert reply == "ok", f"{self.name}'s {command} got {reply}"

    async def act(self, action: str) -> None:
        """Waits for the player's turn, acts, and waits until their view shows the action."""
        await until(lambda: self.hand.turn.player_id == self.name)
        hand = self.hand
        await self.do("act", handId=hand.hand_id, seq=hand.seq, action=f"ACTION_TYPE_{action}")
        await until(lambda: (self.hand.hand_number, self.hand.seq) > (hand.hand_number, hand.seq))

    async def advance(self, seen: razz.Hand, action: str, chips: int) -> None:
        """Chooses an action in advance, as if the screen showed the hand `seen`."""
        street = razz.Street.Name(seen.street)
        bet = max(player.bet for player in seen.players)
        action = f"ACTION_TYPE_{action}"
        await self.do("advance", handId=seen.hand_id, street=street, bet=bet, action=action, chips=chips)

    async def starting_stacks(self, hand_number: int) -> list[int]:
        """Waits until this hand is dealt, and returns the stacks with which it began."""
        await until(lambda: self.hand.hand_number == hand_number)
        return [player.starting_stack for player in self.hand.players]


class BackendTest(IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        # The back end has its own exit stack, so that a test can restart it while the dealer keeps running.
        self.stack, self.backend = AsyncExitStack(), AsyncExitStack()
        self.addAsyncCleanup(self.stack.aclose)
        self.addAsyncCleanup(self.backend.aclose)

        self.address = await self.start_dealer()
        self.dealer = await self.stack.enter_async_context(razz.AsyncClient(self.address))
        await self.restart_backend()

    async def start_dealer(self) -> str:
        return (await self.stack.enter_async_context(razz.AsyncSandbox())).address

    async def restart_backend(self) -> None:
        await self.backend.aclose()
        await self.backend.enter_async_context(self.run_backend())

    @asynccontextmanager
    async def run_backend(self) -> AsyncIterator[None]:
        self.logins: dict[str, str] = {}
        async with razz.AsyncClient(self.address) as client:
            self.lobby = Lobby(client, pause=0)
            async with listen(self.lobby, self.logins, port=0) as server:
                _, port = next(iter(server.sockets)).getsockname()
                self.url = f"ws://127.0.0.1:{port}"
                task = asyncio.create_task(self.lobby.run())
                yield
                task.cancel()
                with suppress(asyncio.CancelledError):
                    await task

    async def create_table(self, **changes: Any) -> str:
        table_id, settings = str(uuid4()), razz.TableSettings()
        settings.CopyFrom(SETTINGS)
        settings.MergeFrom(razz.TableSettings(**changes))
        await self.dealer.create_table(table_id=table_id, settings=settings)
        return table_id

    async def open(self, name: str, url: str) -> Player:
        return Player(name, await self.stack.enter_async_context(connect(url, proxy=None, compression=None)))

    async def log_in(self, name: str, table_id: str | None = None) -> Player:
        await self.dealer.deposit(player_id=name, currency=CURRENCY, amount=1000, request_id="first-deposit")
        self.logins[f"/{name}"] = name
        player = await self.open(name, f"{self.url}/{name}")

        if table_id:
            await until(lambda: table_id in player.lobby)
            await player.do("watch", tableId=table_id)
            await player.expect("view")
        return player

    async def script(self, table_id: str, seat_count: int) -> None:
        """Makes the table deal CARDS, in more hands than any test plays."""
        seats = [razz.ScriptedSeat(seat=i + 1, cards=CARDS[i].split()) for i in range(seat_count)]
        for number in range(1, 20):
            await self.dealer.script_hand(table_id=table_id, hand_number=number, seats=seats)

    async def start_game(self, *names: str) -> list[Player]:
        """Fills a new table with 100 chips a seat, and waits for its first hand."""
        self.table_id = await self.create_table(seat_count=len(names))
        await self.script(self.table_id, len(names))
        players = [await self.log_in(name, self.table_id) for name in names]

        # All join before the host's next step, so that all are in the first hand.
        await asyncio.gather(*(self.lobby.hosts[self.table_id].join(name, 100) for name in names))
        await until(lambda: all(player.hand.hand_number for player in players))
        return players

    async def current_hand(self) -> razz.Hand:
        return (await self.dealer.get_table(table_id=self.table_id)).table.hand

    async def buy_ins(self, name: str) -> list[int]:
        transfers = self.dealer.each.list_transfers(player_id=name, currency=CURRENCY, oldest_first=True)
        return [-transfer.amount async for transfer in transfers if transfer.type == razz.TRANSFER_TYPE_BUY_IN]
