"""Tests that plain grpcio reads the statuses of RAZZ_DEALER, on SQLite and on RAZZ_TEST_POSTGRES_URL.

On Postgres, each response passes through one more layer. grpcio is stricter than tonic about how a response ends.
"""

import os
import unittest
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from typing import Any
from uuid import uuid4

import grpc
import razz.dealer.v1 as razz
from google.protobuf.message_factory import GetMessageClass
from google.rpc import error_details_pb2, status_pb2
from grpc import StatusCode
from seamless_rig import Dealer

POSTGRES = os.environ.get("RAZZ_TEST_POSTGRES_URL", "")
PATIENCE_SECONDS = 120
UNKNOWN_ID = "0198c0de-0000-7000-8000-00000000ffff"
DEPOSIT, BUY_IN = 500, 200

FILES = {value.DESCRIPTOR.file for value in vars(razz).values() if hasattr(getattr(value, "DESCRIPTOR", None), "file")}
# Only `razz-dealer sandbox` has the sandbox service.
SERVICES = [service for file in FILES for service in file.services_by_name.values() if service.name != "SandboxService"]
METHODS = {method.name: method for service in SERVICES for method in service.methods}
STREAMS = {name for name, method in METHODS.items() if method.server_streaming}


@dataclass
class Refusal:
    code: StatusCode
    reason: str
    metadata: dict[str, str] = field(default_factory=dict)
    fields: list[str] = field(default_factory=list)


def invalid(*fields: str) -> Refusal:
    return Refusal(StatusCode.INVALID_ARGUMENT, "FIELD_INVALID", fields=list(fields))


NO_TABLE = Refusal(StatusCode.NOT_FOUND, "TABLE_NOT_FOUND")
WRONG_TOKEN = Refusal(StatusCode.INVALID_ARGUMENT, "RESUME_TOKEN_INVALID")
REFUSED_STREAMS: list[tuple[str, dict[str, Any], Refusal]] = [
    ("WatchTable", {}, invalid("table_id")),
    ("WatchTable", {"table_id": UNKNOWN_ID}, NO_TABLE),
    ("WatchTable", {"table_id": UNKNOWN_ID, "resume_token": "x"}, WRONG_TOKEN),
    ("WatchHand", {}, invalid("hand_id")),
    ("WatchHand", {"hand_id": UNKNOWN_ID}, Refusal(StatusCode.NOT_FOUND, "HAND_NOT_FOUND")),
    ("WatchLog", {"resume_token": "x"}, WRONG_TOKEN),
    ("ExportHands", {}, invalid("format")),
    ("ExportHands", {"format": razz.EXPORT_FORMAT_CSV, "resume_token": "x"}, WRONG_TOKEN),
    ("Reconcile", {"table_id": "x"}, invalid("table_id")),
    # This stream has begun when it fails, so its status is in the trailers.
    ("Reconcile", {"table_id": UNKNOWN_ID}, NO_TABLE),
]


class OnSqlite(unittest.TestCase):
    postgres = ""

    @classmethod
    def setUpClass(cls) -> None:
        cls.dealer = Dealer(cls.enterClassContext(ExitStack()), cls.postgres, uses_tokens=True)
        cls.token = cls.dealer.issue("staff", "platform", "cashier", "operator", "auditor")
        cls.client = cls.dealer.client

    def call(self, name: str, request: dict[str, Any] | bytes, token: str = "") -> Any:
        """Calls a method without the library, and returns an iterator over its responses."""
        method = METHODS[name]
        if isinstance(request, dict):
            request = GetMessageClass(method.input_type)(**request).SerializeToString()
        path = f"/{method.containing_service.full_name}/{name}"
        send = self.dealer.channel.unary_stream(path, None, GetMessageClass(method.output_type).FromString)
        call = send(request, timeout=PATIENCE_SECONDS, metadata=[("authorization", f"Bearer {token or self.token}")])
        self.addCleanup(call.cancel)
        return call

    def refusal(self, call: Iterator[Any]) -> Refusal:
        """Reads a call to its end. Its status, its details and its `razz-reason` must agree."""
        with self.assertRaises(grpc.RpcError) as raised:
            list(call)
        error: Any = raised.exception
        trailers = dict(error.trailing_metadata())
        self.assertIn("grpc-status-details-bin", trailers, error)
        status = status_pb2.Status.FromString(trailers["grpc-status-details-bin"])
        info, wrong = error_details_pb2.ErrorInfo(), error_details_pb2.BadRequest()
        for detail in status.details:
            self.assertTrue(detail.Unpack(info) or detail.Unpack(wrong), detail)

        self.assertEqual((status.code, status.message), (error.code().value[0], error.details()))
        self.assertEqual((info.domain, info.reason), ("razz.dealer.v1", trailers["razz-reason"]))
        return Refusal(error.code(), info.reason, dict(info.metadata), [it.field for it in wrong.field_violations])

    def deal(self) -> tuple[razz.Hand, str]:
        """Deals a hand at a new table. Returns it, and one of its players."""
        table, players = str(uuid4()), [str(uuid4()), str(uuid4())]
        rules = {"preset": razz.RULES_PRESET_FULL_TILT}
        settings = razz.TableSettings(stakes={"small_bet": 20}, rules=rules, rake={"none": True})
        self.client.create_table(table_id=table, settings=settings)
        for player in players:
            self.client.deposit(player_id=player, amount=DEPOSIT)
            self.client.take_seat(table_id=table, player_id=player, buy_in=BUY_IN)
        return self.client.deal(table_id=table, hand_number=1).hand, players[0]

    def void(self, hand: razz.Hand) -> None:
        list(self.call("VoidHand", {"hand_id": hand.hand_id, "reason": "a test", "request_id": "void"}))

    def test_each_stream_is_refused_with_its_details(self) -> None:
        self.assertEqual({name for name, _, _ in REFUSED_STREAMS}, STREAMS, "each stream needs a row")

        for name, request, expected in REFUSED_STREAMS:
            with self.subTest(name, request=request):
                self.assertEqual(self.refusal(self.call(name, request)), expected)

    def test_each_method_refuses_an_unreadable_token(self) -> None:
        expected = Refusal(StatusCode.UNAUTHENTICATED, "NOT_AUTHENTICATED", {"cause": "TOKEN_UNREADABLE"})

        for name in sorted(METHODS):
            with self.subTest(name):
                self.assertEqual(self.refusal(self.call(name, {}, token="x")), expected)

    def test_each_method_refuses_an_unreadable_request(self) -> None:
        expected = Refusal(StatusCode.INVALID_ARGUMENT, "REQUEST_UNREADABLE")

        for name in sorted(METHODS):
            with self.subTest(name):
                self.assertEqual(self.refusal(self.call(name, b"\xff")), expected)

    def test_refused_payment_has_its_details_and_moves_no_chips(self) -> None:
        _, player = self.deal()
        balance = DEPOSIT - BUY_IN
        # The wallet's two records are the deposit and the buy-in.
        changed = Refusal(StatusCode.ABORTED, "WALLET_CHANGED", {"seq": "2", "balance": str(balance)})
        too_low = Refusal(StatusCode.FAILED_PRECONDITION, "BALANCE_TOO_LOW", {"balance": str(balance)})

        for name, fields, expected in [
            ("Withdraw", {"amount": balance + 1}, too_low),
            ("Withdraw", {"amount": 1, "expected_seq": 1}, changed),
            ("Deposit", {"amount": 1, "expected_seq": 1}, changed),
            ("Deposit", {"amount": -1}, invalid("amount")),
        ]:
            with self.subTest(name, fields=fields):
                call = self.call(name, {"player_id": player, "request_id": "pay"} | fields)

                self.assertEqual(self.refusal(call), expected)
                self.assertEqual(self.client.get_wallet(player_id=player).wallet.balance, balance)

    def test_each_accepted_stream_delivers_its_messages_and_ends_well(self) -> None:
        hand, player = self.deal()
        requests = {
            "WatchTable": {"table_id": hand.table_id},
            "WatchHand": {"hand_id": hand.hand_id},
            "WatchLog": {},
            "ExportHands": {"format": razz.EXPORT_FORMAT_CSV},
            "Reconcile": {"table_id": hand.table_id},
        }
        self.assertEqual(set(requests), STREAMS, "each stream needs a request")
        tables, hands, log = (self.call(name, requests[name]) for name in ("WatchTable", "WatchHand", "WatchLog"))
        self.assertEqual((next(tables).table.hand.hand_id, next(hands).hand.hand_id), (hand.hand_id, hand.hand_id))

        self.void(hand)

        # `list` returns only if a stream ends with OK.
        self.assertEqual(list(hands)[-1].hand.seq, hand.seq + 1)
        self.assertEqual(next(it.events_hand_id for it in tables if it.events), hand.hand_id)
        transfers = (entry.transfer for message in log for entry in message.entries)
        self.assertEqual(next(it.amount for it in transfers if it.player_id == player), DEPOSIT)
        self.assertIn(hand.hand_id, "".join(part.text for part in self.call("ExportHands", requests["ExportHands"])))
        audit = list(self.call("Reconcile", requests["Reconcile"]))
        self.assertEqual(([it for part in audit for it in part.findings], audit[-1].summary.table_count), ([], 1))

    def test_revoked_token_ends_open_streams_with_its_details(self) -> None:
        hand, _ = self.deal()
        token = self.dealer.issue("leaked", "platform", "auditor")
        requests = {"WatchTable": {"table_id": hand.table_id}, "WatchHand": {"hand_id": hand.hand_id}, "WatchLog": {}}
        streams = [self.call(name, request, token) for name, request in requests.items()]
        for stream in streams:
            next(stream)

        list(self.call("RevokeTokens", {"name": "leaked", "reason": "a test", "request_id": "revoke"}))

        expected = Refusal(StatusCode.UNAUTHENTICATED, "NOT_AUTHENTICATED", {"cause": "TOKEN_REVOKED"})
        self.assertEqual([self.refusal(stream) for stream in streams], [expected] * len(streams))


@unittest.skipUnless(POSTGRES, "it needs RAZZ_TEST_POSTGRES_URL")
class OnPostgres(OnSqlite):
    postgres = POSTGRES


if __name__ == "__main__":
    if not POSTGRES:
        print("NOT RUN: grpcio's statuses on Postgres. Use tests/run --stage clients")
    unittest.main()
