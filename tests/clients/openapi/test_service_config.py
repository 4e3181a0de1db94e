"""Bare gRPC stubs with only proto/service-config.json play on through `kill -9` and a restart of the dealer."""

import json
import re
import signal
import subprocess
import time
import unittest
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4

import grpc
from razz.dealer.v1 import dealer_service_pb2 as hands
from razz.dealer.v1 import evidence_pb2 as evidence
from razz.dealer.v1 import table_service_pb2 as tables
from razz.dealer.v1 import wallet_service_pb2 as wallets
from razz.dealer.v1.dealer_service_pb2_grpc import DealerServiceStub
from razz.dealer.v1.log_service_pb2_grpc import LogServiceStub
from razz.dealer.v1.table_service_pb2_grpc import TableServiceStub
from razz.dealer.v1.wallet_service_pb2_grpc import WalletServiceStub
from sandbox import DEALER, ROOT, TIMEOUT_SECONDS

CONFIG = (ROOT / "proto/service-config.json").read_text(encoding="utf-8")
SETTINGS = {"stakes": {"small_bet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
PLAYERS = ("ann", "bob")
CHIPS = 1000


def next_action(hand):
    return hands.ActRequest(
        hand_id=hand.hand_id,
        player_id=hand.turn.player_id,
        action=hand.turn.legal_actions[-1].action,
        expected_seq=hand.seq,
        request_id=str(uuid4()),
    )


class ServiceConfig(unittest.TestCase):
    def start_dealer(self, folder, address):
        """Returns the process and its address."""
        log = folder / "log"
        command = [DEALER, "serve", "--listen", address, "--database", f"sqlite:{folder}/razz.db"]
        with log.open("w") as output:
            process = self.enterContext(subprocess.Popen(command, env={}, stdout=output, stderr=output))
        self.addCleanup(process.kill)
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not (found := re.search(r"127\.0\.0\.1:\d+(?=\D)", log.read_text())):
            self.assertTrue(process.poll() is None and time.monotonic() < deadline, log.read_text())
            time.sleep(0.02)
        return process, found[0]

    def connect(self, address, config):
        return self.enterContext(grpc.insecure_channel(address, [("grpc.service_config", config)] if config else []))

    def deal(self, channel, table_id):
        stub = TableServiceStub(channel)
        stub.CreateTable(tables.CreateTableRequest(table_id=table_id, settings=SETTINGS, request_id="create"))
        for player in PLAYERS:
            WalletServiceStub(channel).Deposit(wallets.DepositRequest(player_id=player, amount=CHIPS, request_id="pay"))
            stub.TakeSeat(tables.TakeSeatRequest(table_id=table_id, player_id=player, buy_in=CHIPS, request_id=player))
        request = hands.DealRequest(table_id=table_id, hand_number=1, request_id="deal")
        return DealerServiceStub(channel).Deal(request).hand

    def test_stubs_play_on_through_a_restart_only_with_the_config(self):
        folder = Path(self.enterContext(TemporaryDirectory()))
        process, address = self.start_dealer(folder, "127.0.0.1:0")
        channel = self.connect(address, CONFIG)
        dealer = DealerServiceStub(channel)
        table_id = str(uuid4())
        hand = dealer.Act(next_action(self.deal(channel, table_id))).hand
        # One client has no config, and one has only its retries.
        configs = (None, CONFIG.replace('"waitForReady": true', '"waitForReady": false'))
        others = [DealerServiceStub(self.connect(address, config)) for config in configs]
        for other in others:
            other.GetHand(hands.GetHandRequest(hand_id=hand.hand_id))

        # The stopped dealer cannot respond, so the kill interrupts these calls.
        process.send_signal(signal.SIGSTOP)
        request = next_action(hand)
        interrupted, *failing = (stub.Act.future(request) for stub in (dealer, *others))
        self.assertRaises(grpc.FutureTimeoutError, interrupted.result, timeout=0.5)
        process.kill()
        process.wait()
        during_outage = dealer.GetHand.future(hands.GetHandRequest(hand_id=hand.hand_id))
        # So the outage lasts longer than all five attempts.
        for call in failing:
            self.assertRaises(grpc.RpcError, call.result, timeout=TIMEOUT_SECONDS)
            self.assertEqual(call.code(), grpc.StatusCode.UNAVAILABLE)
        self.start_dealer(folder, address)

        self.assertEqual(during_outage.result().hand.hand_id, hand.hand_id)
        hand = interrupted.result().hand
        while hand.HasField("turn"):
            hand = dealer.Act(next_action(hand)).hand
        table = TableServiceStub(channel).GetTable(tables.GetTableRequest(table_id=table_id)).table
        self.assertIn("wins", table.hand.result)
        self.assertEqual(sum(player.chips for player in table.players), len(PLAYERS) * CHIPS)
        # The dealer itself responds with UNAVAILABLE until a checkpoint covers the hand.
        LogServiceStub(channel).GetEvidence(evidence.GetEvidenceRequest(hand_id=hand.hand_id))

    def test_config_names_each_call_but_a_gateways_probes_once_and_no_stream_has_a_timeout(self):
        entries = json.loads(CONFIG)["methodConfig"]
        timeouts = [(".".join(name.values()), entry.get("timeout")) for entry in entries for name in entry["name"]]
        protos = (ROOT / "proto/razz/dealer/v1").glob("*.proto")
        files = (import_module(f"razz.dealer.v1.{proto.stem}_pb2").DESCRIPTOR for proto in protos)
        methods = [method for file in files for service in file.services_by_name.values() for method in service.methods]
        methods = [method for method in methods if method.name not in ("RenewLease", "WatchHand", "WatchTable")]
        self.assertCountEqual([name for name, _ in timeouts], [method.full_name for method in methods])
        self.assertEqual({dict(timeouts)[method.full_name] for method in methods if method.server_streaming}, {None})


if __name__ == "__main__":
    unittest.main()
