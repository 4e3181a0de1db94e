"""The option `headers` of both Python clients, as a server receives it. `headers.ts` does the same for TypeScript."""

import unittest
from collections.abc import Iterator
from contextvars import ContextVar
from itertools import count
from tempfile import TemporaryDirectory
from threading import Event
from typing import Any

import razz.dealer.v1 as razz
from blocking import Blocking
from scripted import PLAYER, TABLE, Script
from test_routing import Recorder

TRACE = ContextVar("trace", default="none")
MISTAKES: list[tuple[object, str]] = [
    ("secret", "expected a dict"),
    ([("a", "secret")], "expected a dict"),
    ({"a: secret": ""}, "ASCII letters"),
    ({"a": b"secret"}, "a: expected a str"),
    ({"a": "secret\n"}, "printable ASCII"),
    ({"a": "secret\u2660"}, "printable ASCII"),
    ({"a": "secret", "A": "secret"}, "appears twice"),
    ({"a-bin": "secret"}, "without -bin"),
    ({"Authorization": "secret"}, "Use the option token"),
    *(({name: "secret"}, "is reserved") for name in ("razz-table", "grpc-timeout", "Content-Type", "te")),
]


class MetadataRecorder(Recorder):
    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(test)
        self.metadata: list[dict[str, str]] = []

    def answer(self, request: bytes, context: Any) -> Iterator[bytes]:
        self.metadata.append(dict(context.invocation_metadata()))
        return super().answer(request, context)


class Headers(unittest.TestCase):
    def connect(self, address: str, **options: Any) -> Any:
        return razz.Client(address, **options)

    def setUp(self) -> None:
        self.server = MetadataRecorder(self)
        self.addCleanup(TRACE.reset, TRACE.set("caller"))

    def client(self, headers: object) -> Any:
        client = self.connect(f"127.0.0.1:{self.server.port}", token="token", headers=headers)
        self.addCleanup(client.close)
        return client

    def sent(self, name: str) -> list[str]:
        return [metadata[name] for metadata in self.server.metadata]

    def test_fixed_headers_are_sent_beside_the_token_and_the_table(self) -> None:
        client = self.client({"X-Brand": " red "})

        client.get_table(table_id=TABLE)

        self.assertEqual(self.sent("x-brand"), ["red"])
        self.assertEqual(self.sent("authorization"), ["Bearer token"])
        self.assertEqual(self.sent("razz-table"), [TABLE])

    def test_the_function_runs_in_the_callers_context_for_each_retry_page_and_reconnect(self) -> None:
        attempts = count()
        client = self.client(lambda: {"trace": f"{TRACE.get()} {next(attempts)}"})
        pages = [None, razz.ListHandsResponse(next_page_token="more"), razz.ListHandsResponse()]
        messages = [razz.WatchTableResponse(), None, razz.WatchTableResponse()]
        self.server.answers = [*pages, *messages]

        list(client.each.list_hands())
        with client.watch_table() as stream:
            next(stream)
            next(stream)

        self.assertEqual(self.sent("trace"), [f"caller {attempt}" for attempt in range(len(pages) + len(messages))])

    def test_bad_fixed_headers_fail_at_once_without_their_values(self) -> None:
        async def fetch() -> None:
            pass

        for headers, advice in [*MISTAKES, (fetch, "a plain function")]:
            with self.assertRaisesRegex((TypeError, ValueError), advice) as caught:
                self.client(headers)
            self.assertNotIn("secret", str(caught.exception))

    def test_a_bad_result_of_the_function_sends_nothing(self) -> None:
        for headers, advice in [*MISTAKES, (None, "got NoneType")]:
            client = self.client(lambda result=headers: result)

            self.assertRaisesRegex((TypeError, ValueError), advice, client.get_table)
            self.assertRaisesRegex((TypeError, ValueError), advice, next, client.watch_table())

        self.assertEqual(self.server.metadata, [])


class AsyncHeaders(Headers):
    def connect(self, address: str, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(address, **options))


class Cutting(unittest.TestCase):
    def test_the_threads_of_cut_decks_have_the_callers_context(self) -> None:
        script, stop = Script(), Event()
        self.addCleanup(script.close)
        self.addCleanup(TRACE.reset, TRACE.set("caller"))
        script.show(0)
        traces: list[str] = []

        def stop_after_watch_and_pledge() -> dict[str, str]:
            traces.append(TRACE.get())
            if len(traces) == 2:
                stop.set()
            return {}

        with razz.Client(script.address, headers=stop_after_watch_and_pledge) as client, TemporaryDirectory() as folder:
            self.assertRaises(razz.RazzError, client.cut_decks, TABLE, PLAYER, receipts=f"{folder}/receipts", stop=stop)

        self.assertEqual(traces, ["caller", "caller"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
