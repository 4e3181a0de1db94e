"""A server for one cutting program. The test gives it each message of the watch, and each answer."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from queue import SimpleQueue
from typing import Any
from uuid import UUID

import grpc
import razz.dealer.v1 as razz
from google.rpc import error_details_pb2, status_pb2  # type: ignore[import-untyped]
from stage import PATIENCE_SECONDS

TABLE, PLAYER = "0198c0de-0000-7000-8000-00000000000a", "ann"
Refusal = tuple[grpc.StatusCode, str]


def hand_id(number: int) -> str:
    return str(UUID(int=number))


def refuse(context: Any, code: grpc.StatusCode, reason: str) -> None:
    status = status_pb2.Status(code=code.value[0], message=reason)
    status.details.add().Pack(error_details_pb2.ErrorInfo(domain="razz.dealer.v1", reason=reason))
    if reason == "RATE_LIMITED":
        # That is longer than a call may take, so it fails at once.
        status.details.add().Pack(error_details_pb2.RetryInfo(retry_delay={"seconds": 60}))
    context.set_trailing_metadata([("grpc-status-details-bin", status.SerializeToString())])
    context.abort(code, reason)


class Script:
    def __init__(self) -> None:
        self.messages: SimpleQueue[bytes | Refusal | None] = SimpleQueue()
        self.calls: SimpleQueue[tuple[Any, SimpleQueue[Refusal | None]]] = SimpleQueue()
        methods: dict[str, Any] = {
            "WatchTable": grpc.unary_stream_rpc_method_handler(self._watch),
            "PledgeCut": grpc.unary_unary_rpc_method_handler(self._call, razz.PledgeCutRequest.FromString),
            "Cut": grpc.unary_unary_rpc_method_handler(self._call, razz.CutRequest.FromString),
        }
        names = "razz.dealer.v1.WatchService", "razz.dealer.v1.FairnessService"
        handlers = [grpc.method_handlers_generic_handler(name, methods) for name in names]
        self._server = grpc.server(ThreadPoolExecutor(16), handlers)
        self.address = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
        self._server.start()

    def close(self) -> None:
        self.messages.put(None)
        self._server.stop(0).wait()

    def show(self, number: int, awaited: bytes = b"", opening: bytes = b"a" * 32, pledge: bytes = b"") -> None:
        """The player sits at seat 2. The hand waits for the pledge `awaited`, and `pledge` holds for the next."""
        table = razz.Table(status=razz.TABLE_STATUS_OPEN, next_hand_number=number + 1)
        table.settings.cut_time.seconds = 10
        table.players.add(seat=2, player_id=PLAYER, cut_pledge=pledge)
        if number:
            table.hand.hand_id, table.hand.hand_number = hand_id(number), number
            table.hand.players.add(seat=2, player_id=PLAYER)
        if awaited:
            table.hand.cut.opening = opening
            table.hand.cut.awaited.add(seat=2, pledge=awaited)
        self.messages.put(razz.WatchTableResponse(table=table, resume_token="token").SerializeToString())

    def next_call(self) -> tuple[Any, SimpleQueue[Refusal | None]]:
        """The request, and where to put its answer. Until then, the call hangs."""
        return self.calls.get(timeout=PATIENCE_SECONDS)

    def _watch(self, _: object, context: Any) -> Iterator[bytes]:
        while isinstance(message := self.messages.get(), bytes):
            yield message
        if message:
            refuse(context, *message)

    def _call(self, request: Any, context: Any) -> bytes:
        answer: SimpleQueue[Refusal | None] = SimpleQueue()
        self.calls.put((request, answer))
        if context.add_callback(lambda: answer.put(None)) and (refusal := answer.get()):
            refuse(context, *refusal)
        return b""
