"""Both Python clients under OpenTelemetry's gRPC instrumentation, against the dealer of `stage.py`."""

import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Timer
from typing import Any
from uuid import uuid4

import razz.dealer.v1 as razz
from blocking import Blocking
from grpc import StatusCode, ssl_channel_credentials
from opentelemetry import propagate, trace
from opentelemetry.instrumentation.grpc import GrpcAioInstrumentorClient, GrpcInstrumentorClient
from opentelemetry.sdk.trace import TracerProvider
from scripted import TABLE, Script
from stage import PATIENCE_SECONDS
from test_headers import MetadataRecorder
from test_library import SETTINGS, SETUP, set_deadline

trace.set_tracer_provider(TracerProvider())
TRACER = trace.get_tracer("test")
TLS = ssl_channel_credentials(SETUP["ca"].encode())
LEAVE_A_STREAM_OPEN = """
import sys
import razz.dealer.v1 as razz
from opentelemetry.instrumentation.grpc import GrpcInstrumentorClient

GrpcInstrumentorClient().instrument()
stream = razz.Client(sys.argv[1], token=sys.argv[2]).watch_log()
next(stream)
"""


def trace_headers() -> dict[str, str]:
    headers: dict[str, str] = {}
    propagate.inject(headers)
    return headers


def trace_id(span: trace.Span) -> str:
    return trace.format_trace_id(span.get_span_context().trace_id)


class Instrumented(unittest.TestCase):
    instrumentor: Any = GrpcInstrumentorClient

    def connect(self, address: str, **options: Any) -> Any:
        return razz.Client(address, **options)

    def setUp(self) -> None:
        set_deadline(self)
        self.instrumentor().instrument()
        self.addCleanup(self.instrumentor().uninstrument)

    def client(self, address: str, **options: Any) -> Any:
        client = self.connect(address, token=SETUP["staff"], **options)
        self.addCleanup(client.close)
        return client

    def silent_server(self) -> str:
        script = Script()
        self.addCleanup(script.close)
        return script.address

    def failure(self, stream: Any) -> razz.RazzError:
        with self.assertRaises(razz.RazzError) as caught:
            list(stream)
        return caught.exception

    def test_the_dealer_stores_the_trace_even_if_headers_has_it_too(self) -> None:
        for options in ({}, {"headers": trace_headers}):
            client = self.client(SETUP["direct"], **options)

            with TRACER.start_as_current_span("create") as span:
                client.create_table(table_id=str(uuid4()), settings=SETTINGS)

            files = Path(SETUP["folder"]).glob("razz-dealer.db*")
            self.assertTrue(any(trace_id(span).encode() in file.read_bytes() for file in files))

    def test_a_stream_sends_the_trace_at_each_reconnect_and_keeps_the_current_span(self) -> None:
        server = MetadataRecorder(self)
        server.answers = [None, razz.WatchTableResponse()]
        client = self.client(f"127.0.0.1:{server.port}")

        with TRACER.start_as_current_span("watch") as span, client.watch_table() as stream:
            next(stream)
            current = trace.get_current_span()

        self.assertIs(current, span)
        self.assertEqual([each["traceparent"].split("-")[1] for each in server.metadata], [trace_id(span)] * 2)

    def test_a_rejected_stream_has_its_reason(self) -> None:
        stream = self.client(SETUP["direct"]).watch_table(table_id=TABLE)

        self.assertEqual(self.failure(stream).reason, "TABLE_NOT_FOUND")

    def test_another_thread_frees_a_stream_at_the_dealer(self) -> None:
        # This dealer allows one stream, so each gets a message only when the one before it is gone.
        client = self.client(SETUP["tls"], tls=TLS)
        waiting, idle, left, last = (client.watch_log() for _ in range(4))

        with self.assertNoLogs("opentelemetry"), ThreadPoolExecutor() as other_thread, idle, last:
            next(waiting)
            Timer(0.05, waiting.cancel).start()
            self.assertEqual(self.failure(waiting).code, StatusCode.CANCELLED)

            next(idle)
            other_thread.submit(idle.cancel).result()

            with left:
                other_thread.submit(next, left).result()
            next(last)

    def test_cancelling_a_stream_leaves_the_others_open(self) -> None:
        retries: list[razz.RazzError] = []
        client = self.client(SETUP["direct"], on_retry=retries.append)
        table_id = client.create_table(table_id=str(uuid4()), settings=SETTINGS).table.table_id

        with client.watch_table(table_id=table_id) as kept:
            next(kept)
            with client.watch_table(table_id=table_id) as cancelled:
                next(cancelled)
            client.close_table(table_id=table_id)
            next(kept)

        self.assertEqual(retries, [])

    def test_a_stream_can_be_cancelled_before_its_first_message(self) -> None:
        stream = self.client(self.silent_server()).watch_table()

        Timer(0.05, stream.cancel).start()

        self.assertEqual(self.failure(stream).code, StatusCode.CANCELLED)

    def test_silence_ends_an_attempt(self) -> None:
        stream = self.client(self.silent_server(), silence=0.05).watch_table(timeout=0.01)

        self.assertIn("was silent", self.failure(stream).message)


class AsyncInstrumented(Instrumented):
    instrumentor = GrpcAioInstrumentorClient

    def connect(self, address: str, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(address, **options))


class Exit(unittest.TestCase):
    def test_an_open_stream_does_not_prevent_the_exit(self) -> None:
        command = [sys.executable, "-c", LEAVE_A_STREAM_OPEN, SETUP["direct"], SETUP["staff"]]

        subprocess.run(command, check=True, timeout=PATIENCE_SECONDS)


if __name__ == "__main__":
    unittest.main(verbosity=2)
