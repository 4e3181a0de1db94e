"""The calls that a cutting program needs. They show whatever the house wants, and check each cut as it arrives."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from queue import Queue

import grpc
import razz.dealer.v1 as razz
from google.rpc import error_details_pb2, status_pb2
from grpc_status import rpc_status
from hand import PLAYER, Fields, pledge_of


def receipts_with_cuts(path: Path) -> Iterator[Fields]:
    for line in path.read_text().split("\n")[:-1] if path.exists() else []:
        with suppress(json.JSONDecodeError):
            if "pledge" in (receipt := json.loads(line)):
                yield receipt


def refusal(code: grpc.StatusCode, reason: str) -> grpc.Status:
    status = status_pb2.Status(code=code.value[0], message="the house refuses")
    status.details.add().Pack(error_details_pb2.ErrorInfo(reason=reason, domain="razz.dealer.v1"))
    return rpc_status.to_status(status)


class Service(razz.FairnessServiceServicer, razz.ServerServiceServicer, razz.WatchServiceServicer):
    def __init__(self, receipts: Path) -> None:
        self.receipts = receipts
        # The calls in their order. That of WatchTable is the queue for its messages. A text is a failure.
        self.calls: Queue[object] = Queue()
        # How the first call of Cut for a pledge fails.
        self.refusals: dict[bytes, grpc.Status] = {}
        self.cuts: dict[bytes, razz.CutRequest] = {}
        self.accepted: dict[bytes, object] = {}
        self.server = grpc.server(ThreadPoolExecutor(8))
        razz.add_FairnessServiceServicer_to_server(self, self.server)
        razz.add_ServerServiceServicer_to_server(self, self.server)
        razz.add_WatchServiceServicer_to_server(self, self.server)
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def GetServerInfo(self, *_: object) -> razz.GetServerInfoResponse:
        return razz.GetServerInfoResponse(caller_roles=[razz.CALLER_ROLE_PLAYER], player_id=PLAYER)

    def WatchTable(self, _: object, context: grpc.ServicerContext) -> Iterator[razz.WatchTableResponse]:
        tables: Queue[razz.Table | grpc.Status | None] = Queue()
        if not context.add_callback(lambda: tables.put(None)):
            return
        self.calls.put(tables)
        while (table := tables.get()) is not None:
            if isinstance(table, grpc.Status):
                context.abort_with_status(table)
            yield razz.WatchTableResponse(table=table, resume_token="token")

    def PledgeCut(self, request: razz.PledgeCutRequest, _: object) -> razz.PledgeCutResponse:
        self.accept(request)
        return razz.PledgeCutResponse()

    def Cut(self, request: razz.CutRequest, context: grpc.ServicerContext) -> razz.CutResponse:
        if fault := self.fault_of(request):
            self.calls.put(fault)
        if status := self.refusals.pop(pledge_of(request.cut), None):
            self.calls.put(request)
            context.abort_with_status(status)
        self.accept(request)
        return razz.CutResponse()

    def accept(self, request: razz.CutRequest | razz.PledgeCutRequest) -> None:
        """On a slow machine, a program can repeat a call that has succeeded."""
        if self.accepted.setdefault(request.SerializeToString(), request) is request:
            self.calls.put(request)

    def fault_of(self, request: razz.CutRequest) -> str | None:
        pledge = pledge_of(request.cut).hex()
        saved = [receipt for receipt in receipts_with_cuts(self.receipts) if receipt["pledge"] == pledge]
        if [receipt["hand_id"] for receipt in saved] != [request.hand_id]:
            return f"the cut for {request.hand_id} needs exactly one receipt, but has {saved}"
        if self.cuts.setdefault(request.cut, request) != request:
            return "a cut came in two different requests"
        return None
