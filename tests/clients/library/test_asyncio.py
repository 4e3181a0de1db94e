"""Tests the asyncio client against the dealer of `stage.py`: the cases of `test_library.py`, and its own."""

import asyncio
import gc
import unittest
from collections.abc import Awaitable, Callable
from functools import partial
from itertools import product
from time import monotonic
from typing import Any
from unittest.mock import patch
from uuid import uuid4

import grpc.aio
import razz.dealer.v1 as razz
import test_library
from blocking import Blocking
from grpc import StatusCode, ssl_channel_credentials
from stage import PATIENCE_SECONDS
from test_library import SETTINGS, SETUP, set_deadline, stage

TLS = ssl_channel_credentials(SETUP["ca"].encode())


class SharedCases(test_library.Library):
    kind = razz.AsyncClient

    def connect(self, address: str, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(address, **options))


async def eventually(holds: Callable[[], object]) -> None:
    deadline = monotonic() + PATIENCE_SECONDS
    while not holds():
        assert monotonic() < deadline, f"waited {PATIENCE_SECONDS} s, with the tasks {asyncio.all_tasks()}"
        await asyncio.sleep(0.01)


async def drain(stream: razz.AsyncStream[Any]) -> None:
    async for _ in stream:
        pass


class OneLoop(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        set_deadline(self)
        self.retries: list[razz.RazzError] = []
        self.unhandled: list[object] = []
        loop = asyncio.get_running_loop()
        loop.set_debug(False)
        loop.set_exception_handler(lambda _, context: self.unhandled.append(context))

    async def asyncTearDown(self) -> None:
        # The clients are still open, so closing them hides no leak.
        await self.no_task_is_left()
        gc.collect()
        self.assertEqual(self.unhandled, [])

    async def no_task_is_left(self) -> None:
        await eventually(lambda: len(asyncio.all_tasks()) == 1)

    def client(self, route: str, **options: Any) -> razz.AsyncClient:
        defaults: dict[str, Any] = {"token": SETUP["staff"], "on_retry": self.retries.append}
        client = razz.AsyncClient(SETUP[route], timeout=PATIENCE_SECONDS, **(defaults | options))
        self.addAsyncCleanup(client.close)
        return client

    async def fails(self, work: Awaitable[object], code: StatusCode = StatusCode.CANCELLED) -> razz.RazzError:
        with self.assertRaises(razz.RazzError) as caught:
            await work
        self.assertEqual(caught.exception.code, code)
        return caught.exception

    async def cancel(self, *tasks: "asyncio.Future[Any]") -> None:
        for task in tasks:
            task.cancel()
        for task in tasks:
            with self.assertRaises(asyncio.CancelledError):
                await task

    async def test_200_tables_miss_nothing_through_a_kill(self) -> None:
        client, back, writers = self.client("direct", on_retry=lambda _: None), asyncio.Event(), asyncio.Semaphore(8)
        seen: dict[str, list[int]] = {}

        async def hold_every_other(error: razz.RazzError) -> None:
            self.retries.append(error)
            if len(self.retries) % 2:
                await back.wait()

        async def seat(table: str) -> None:
            async with writers:
                await client.create_table(table_id=table, settings=SETTINGS)
                await client.deposit(player_id=table, amount=2000)
                await client.take_seat(table_id=table, player_id=table, buy_in=500)

        async def watch(table: str) -> None:
            async for message in watcher.watch_table(table_id=table):
                seen.setdefault(table, []).extend(event.chips for event in message.events)

        async def add(table: str, amount: int) -> None:
            async with writers:
                await client.add_chips(table_id=table, player_id=table, amount=amount)

        watcher, tables = self.client("direct", on_retry=hold_every_other), [str(uuid4()) for _ in range(200)]
        await asyncio.gather(*map(seat, tables))
        tasks = [asyncio.create_task(watch(table)) for table in tables]
        await eventually(lambda: len(seen) == 200)
        await watcher.get_server_info()
        self.assertEqual(self.retries, [])

        # The kill comes amid these commands. The held streams are away for the rest of them.
        commands = asyncio.gather(*(add(table, 100) for table in tables))
        await eventually(lambda: sum(map(len, seen.values())) >= 50)
        await asyncio.to_thread(stage, "restart")
        await commands
        back.set()
        await asyncio.gather(*(add(table, 200) for table in tables))
        await eventually(lambda: all(200 in chips for chips in seen.values()) or any(task.done() for task in tasks))
        await self.cancel(*tasks)
        self.assertEqual(seen, {table: [100, 200] for table in tables})
        self.assertGreaterEqual(len(self.retries), 200)

    async def test_each_way_to_end_a_stream_frees_it_at_the_dealer(self) -> None:
        # This dealer allows one stream, so the probe gets a message only when the other stream is gone.
        probe = self.client("tls", tls=TLS, on_retry=lambda _: None)
        await probe.get_server_info()
        ways: dict[str, Callable[..., Awaitable[object] | None]] = {
            "cancel": lambda _, stream: stream.cancel(),
            "aclose": lambda _, stream: stream.aclose(),
            "close": lambda client, _: client.close(),
        }
        for way, is_read in [*product(ways, (False, True)), ("task", True)]:
            with self.subTest(way, is_read=is_read):
                client = self.client("tls", tls=TLS)
                stream = client.watch_log(from_now=True)
                await anext(stream)
                reader = asyncio.create_task(drain(stream)) if is_read else None
                await self.fails(anext(probe.watch_log(timeout=0.04)), StatusCode.RESOURCE_EXHAUSTED)
                if reader and way == "task":
                    await self.cancel(reader)
                    reader = asyncio.create_task(drain(stream))
                elif ending := ways[way](client, stream):
                    await ending
                if reader:
                    await self.fails(reader)
                await self.no_task_is_left()
                async for _ in probe.watch_log():
                    # The next round needs this to end the stream.
                    break
                await self.no_task_is_left()

    async def test_an_intercepted_stream_ends_normally(self) -> None:
        class Interceptor(grpc.aio.UnaryStreamClientInterceptor):
            async def intercept_unary_stream(self, continuation: Any, client_call_details: Any, request: Any) -> Any:
                return await continuation(client_call_details, request)

        with patch("grpc.aio.insecure_channel", partial(grpc.aio.insecure_channel, interceptors=[Interceptor()])):
            client = self.client("direct")
        no_hands = razz.HandFilter(player_id=str(uuid4()))

        await drain(client.export_hands(format=razz.EXPORT_FORMAT_JSON_LINES, filter=no_hands))

        self.assertEqual(self.retries, [])

    async def test_each_wait_can_be_cancelled(self) -> None:
        waits = asyncio.Event()

        async def forever(*_: object) -> None:
            waits.set()
            await asyncio.Event().wait()

        # Without its authority, each attempt with TLS fails.
        places: dict[str, tuple[str, dict[str, Any]]] = {
            "token": ("direct", {"token": forever}),
            "on_retry": ("tls", {"on_retry": forever}),
            "back-off": ("tls", {"on_retry": lambda _: waits.set()}),
        }
        for place, is_stream, by_close in product(places, (False, True), (False, True)):
            with self.subTest(place, is_stream=is_stream, by_close=by_close):
                waits.clear()
                client = self.client(places[place][0], **places[place][1])
                task = asyncio.create_task(drain(client.watch_log()) if is_stream else client.get_server_info())
                await waits.wait()
                if by_close:
                    await client.close()
                await (self.fails(task) if by_close else self.cancel(task))
                await self.no_task_is_left()

    async def test_a_cancelled_command_can_be_repeated(self) -> None:
        direct = self.client("direct")
        for by_close in (False, True):
            client, player = self.client("faulty"), str(uuid4())
            request = razz.DepositRequest(player_id=player, amount=5, request_id=player)
            await client.get_server_info()
            stage("mute")
            task = asyncio.create_task(client.deposit(request))
            while not [each async for each in direct.each.list_transfers(player_id=player)]:
                await asyncio.sleep(0.01)
            if by_close:
                await client.close()
                self.assertTrue((await self.fails(task)).outcome_unknown)
            else:
                await self.cancel(task)
            self.assertEqual((await direct.deposit(request)).wallet.balance, 5)

    async def test_tasks_wait_for_one_token_until_their_timeout(self) -> None:
        tokens: asyncio.Queue[str] = asyncio.Queue()
        client = self.client("direct", token=tokens.get)
        await self.fails(client.get_server_info(timeout=0.01), StatusCode.DEADLINE_EXCEEDED)
        first, *others = (asyncio.create_task(client.get_server_info()) for _ in range(10))
        await asyncio.sleep(0)
        await self.cancel(first)
        for token in ("old", SETUP["staff"]):
            tokens.put_nowait(token)
        self.assertEqual({info.caller_name for info in await asyncio.gather(*others)}, {"staff"})

    async def test_half_a_list_never_looks_complete(self) -> None:
        tables = self.client("direct").each.list_tables()
        reader = asyncio.ensure_future(anext(tables))
        await asyncio.sleep(0)
        reader.cancel()
        await asyncio.wait([reader])
        with self.assertRaises(razz.RazzError):
            await anext(tables)

    async def test_misuse_is_refused(self) -> None:
        client = self.client("direct")
        with self.assertRaises(TypeError):
            await client.deposit(amount="5")  # type: ignore[arg-type]
        async with client.watch_log() as stream:
            with self.assertRaises(AttributeError):
                _ = (await anext(stream)).table  # type: ignore[attr-defined]
            reader = asyncio.create_task(drain(stream))
            await asyncio.sleep(0)
            with self.assertRaisesRegex(RuntimeError, "another task"):
                await anext(stream)
        await self.fails(reader)
        with self.assertRaisesRegex(RuntimeError, "another event loop"):
            await asyncio.to_thread(asyncio.run, client.get_server_info())


if __name__ == "__main__":
    unittest.main(verbosity=2)
