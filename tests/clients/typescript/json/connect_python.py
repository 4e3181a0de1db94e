"""Connect for Python plays a hand and watches it, in each of its protocols: `connect_python.py URL`.

The client gzips every request by default.
"""

import sys
import unittest
import uuid

from connectrpc.code import Code
from connectrpc.errors import ConnectError
from connectrpc.protocol import ProtocolType
from gen.razz.dealer.v1.dealer_service_connect import DealerServiceClientSync
from gen.razz.dealer.v1.dealer_service_pb import ActRequest, DealRequest
from gen.razz.dealer.v1.event_pb import GameEventType
from gen.razz.dealer.v1.hand_pb import HandStatus
from gen.razz.dealer.v1.settings_pb import HouseRules, Rake, RulesPreset, Stakes, TableSettings
from gen.razz.dealer.v1.table_service_connect import TableServiceClientSync
from gen.razz.dealer.v1.table_service_pb import CreateTableRequest, TakeSeatRequest
from gen.razz.dealer.v1.wallet_service_connect import WalletServiceClientSync
from gen.razz.dealer.v1.wallet_service_pb import DepositRequest
from gen.razz.dealer.v1.watch_service_connect import WatchServiceClientSync
from gen.razz.dealer.v1.watch_service_pb import WatchHandRequest
from pyqwest import HTTPVersion, SyncClient, SyncHTTPTransport

URL = sys.argv.pop()


class Protocols(unittest.TestCase):
    def play_and_watch(self, **options: object) -> None:
        tables = TableServiceClientSync(URL, **options)
        wallets = WalletServiceClientSync(URL, **options)
        dealer = DealerServiceClientSync(URL, **options)
        watches = WatchServiceClientSync(URL, **options)

        table = str(uuid.uuid4())
        rules = HouseRules(preset=RulesPreset.FULL_TILT)
        settings = TableSettings(stakes=Stakes(small_bet=20), rake=Rake(none=True), rules=rules)
        tables.create_table(CreateTableRequest(table_id=table, settings=settings, request_id="create"))
        for name in ("ann", "bob"):
            player = f"{name}-{table}"
            wallets.deposit(DepositRequest(player_id=player, amount=1000, request_id="pay"))
            tables.take_seat(TakeSeatRequest(table_id=table, player_id=player, buy_in=1000, request_id=name))
        hand = dealer.deal(DealRequest(table_id=table, hand_number=1, request_id="deal")).hand

        # Only the stream says whose turn it is. It ends with the hand.
        events = []
        for update in watches.watch_hand(WatchHandRequest(hand_id=hand.hand_id)):
            events += update.events
            if update.hand.seq == hand.seq and (turn := update.hand.turn):
                request = ActRequest(
                    hand_id=hand.hand_id,
                    player_id=turn.player_id,
                    action=turn.legal_actions[1].action,
                    expected_seq=hand.seq,
                    request_id=f"act-{hand.seq}",
                )
                hand = dealer.act(request).hand
        self.assertEqual(hand.status, HandStatus.SETTLED)
        self.assertEqual([event.type for event in events].count(GameEventType.HAND_SETTLED), 1)

        with self.assertRaises(ConnectError) as refused:
            list(watches.watch_hand(WatchHandRequest(hand_id=str(uuid.uuid4()))))
        self.assertEqual(refused.exception.code, Code.NOT_FOUND)

    def test_default_settings(self) -> None:
        self.play_and_watch()

    def test_grpc_web(self) -> None:
        self.play_and_watch(protocol=ProtocolType.GRPC_WEB)

    def test_grpc(self) -> None:
        # Without TLS, the client uses HTTP/2 only on request.
        transport = self.enterContext(SyncHTTPTransport(http_version=HTTPVersion.HTTP2))
        self.play_and_watch(protocol=ProtocolType.GRPC, http_client=SyncClient(transport))


if __name__ == "__main__":
    unittest.main()
