"""The rows of the API's calls. Each call that `build_reads` lacks gets its example from the OpenAPI tests."""

import json
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from itertools import islice
from subprocess import DEVNULL, PIPE, Popen
from typing import Any

import grpc
import razz.dealer.v1 as razz
from examples import example
from google.protobuf.json_format import ParseDict
from sandbox import PATHS, STREAMS, Api

from rooms.meter import Row, Run, Usage, process_ms
from rooms.room import BUSY_WALLET, Room

Request = dict[str, Any]
ENDLESS = {"WatchHand", "WatchLog", "WatchTable"}
WHOLE_ROOM = {"GetBooks", "ListCurrencies", "ListDeckKeys", "Reconcile"}


def build_reads(room: Room) -> dict[str, Request]:
    """Asks about yesterday, or for a page that even a young room can fill. A name's first word is the call."""
    day = {"startTime": room.yesterday.isoformat(), "endTime": room.today.isoformat()}
    table, hand, page = ({"tableId": room.long_table}, {"handId": room.hand_id}, {"pageSize": 10})
    of_hand = ["GetCardProofs", "GetEvidence", "GetHand", "GetHandHistory", "GetHandRecords", "WatchHand"]
    of_day = ["GetPeriodBooks", "GetRakeReport", "ListQuickLosses", "ListResults", "ListSuspiciousPairs"]
    of_room = ["GetBooks", "GetCheckpoint", "GetServerInfo", "ListDeckKeys", "ListStaffRecords", "ListTables"]
    return {
        **dict.fromkeys(of_hand, hand),
        **dict.fromkeys(of_day, day),
        **{name: {} for name in [*of_room, "ListCurrencies", "ListWallets", "Reconcile"]},
        "ExportHands as PHH": {"filter": day, "format": "EXPORT_FORMAT_PHH"},
        "ExportHands as JSON": {"filter": day, "format": "EXPORT_FORMAT_JSON_LINES"},
        "GetPairReport": day | {"playerId": "ann", "otherPlayerId": "bob"},
        "GetStatement": day | {"playerId": "ann"},
        "GetStatement of the busy wallet": day | {"playerId": BUSY_WALLET},
        "GetTable": table,
        "GetWallet": {"playerId": BUSY_WALLET},
        "ListBalances": {"time": room.today.isoformat()},
        "ListDeckOpenings": {"pageSize": 2},
        "ListHands": page,
        "ListHands of a player": page | {"filter": day | {"playerId": "ann"}},
        "ListHands of the long table": page | {"filter": table},
        "ListPayments": day | page,
        "ListSessions": day | page | {"playerId": "dan"},
        "ListTableChanges": table | {"pageSize": 3},
        "ListTransfers": page | {"playerId": BUSY_WALLET},
        "ListTransfers from yesterday": day | page | {"playerId": BUSY_WALLET, "oldestFirst": True},
        "WatchLog": {"fromNow": True},
        "WatchTable": table,
    }


def take_messages(call: str, messages: Iterator[object]) -> None:
    for _ in islice(messages, 1 if call in ENDLESS else None):
        pass


def send_grpc(channel: grpc.Channel, call: str, request: Request) -> None:
    message = ParseDict(request, getattr(razz, f"{call}Request")()).SerializeToString()
    if call in STREAMS:
        stream = channel.unary_stream(PATHS[call])(message)
        take_messages(call, stream)
        stream.cancel()
    else:
        channel.unary_unary(PATHS[call])(message)


def send_json(api: Api, call: str, request: Request) -> None:
    if call in STREAMS:
        with closing(api.stream(call, request)) as stream:
            take_messages(call, stream)
    else:
        api.call(call, request)


def connect(address: str) -> Iterator[tuple[str, Any]]:
    with grpc.insecure_channel(address, [("grpc.max_receive_message_length", -1)]) as channel:
        yield "gRPC", partial(send_grpc, channel)
    yield "JSON", partial(send_json, Api(f"http://{address}"))


def reads(room: Room) -> Iterator[Row]:
    for interface, send in connect(room.address):
        for name, request in build_reads(room).items():
            call = name.split()[0]
            yield Row(f"{interface} {name}", partial(partial, send, call, request), covers_room=call in WHOLE_ROOM)


def writes(room: Room) -> Iterator[Row]:
    api, measured = (Api(f"http://{room.address}"), {name.split()[0] for name in build_reads(room)})

    def prepare(send: Any, call: str) -> Run:
        return partial(send, call, example(api, call))

    def rebuild(send: Any) -> None:
        send("RebuildReports", {})
        room.wait_for_reports()

    # A rebuild comes first, before the other rows add their tables.
    for interface, send in connect(room.address):
        yield Row(f"{interface} RebuildReports", partial(partial, rebuild, send), covers_room=True, is_repeatable=False)
    for interface, send in connect(room.address):
        for call in sorted(PATHS.keys() - measured - {"RebuildReports", "ScriptHand"}):
            yield Row(f"{interface} {call}", partial(prepare, send, call))
    yield from script_hands(room)


def script_hands(room: Room) -> Iterator[Row]:
    """Only a sandbox has this call, and a sandbox has no past."""

    def run(send: Any, request: Request) -> Usage:
        before = process_ms(sandbox.pid)
        send("ScriptHand", request)
        return Usage(process_ms(sandbox.pid) - before, 0)

    def prepare(send: Any) -> Run:
        return partial(run, send, example(Api(f"http://{address}"), "ScriptHand"))

    command = [room.program, "sandbox", "--until-stdin-closes"]
    with Popen(command, stdin=PIPE, stdout=PIPE, stderr=DEVNULL) as sandbox:
        assert sandbox.stdout
        address = json.loads(sandbox.stdout.readline())["address"]
        for interface, send in connect(address):
            yield Row(f"{interface} ScriptHand", partial(prepare, send))
