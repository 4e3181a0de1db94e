"""Tests the installed Python package against the dealer of `stage.py`. `cases.ts` does the same for TypeScript.

Each `type: ignore` is a test too: mypy fails if it finds no error there.
"""

import json
import os
import signal
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import datetime
from http.client import HTTPConnection
from threading import Timer
from time import monotonic, sleep
from typing import Any
from uuid import uuid4

import razz.dealer.v1 as razz
from grpc import StatusCode, ssl_channel_credentials
from stage import PATIENCE_SECONDS, eventually


def stage(path: str) -> dict[str, str]:
    with closing(HTTPConnection(os.environ["STAGE"].removeprefix("http://"))) as connection:
        connection.request("GET", f"/{path}")
        return dict(json.load(connection.getresponse()))


SETUP = stage("setup")
SETTINGS = razz.TableSettings(
    stakes=razz.Stakes(small_bet=20),
    rake=razz.Rake(none=True),
    rules=razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT),
)


def set_deadline(test: unittest.TestCase) -> None:
    """For all waits of a test. The traceback shows which one hangs."""
    signal.signal(signal.SIGALRM, lambda *_: test.fail("the test does not end"))
    signal.alarm(2 * PATIENCE_SECONDS)
    test.addCleanup(signal.alarm, 0)


class Library(unittest.TestCase):
    kind: type = razz.Client

    def connect(self, address: str, **options: Any) -> razz.Client:
        return razz.Client(address, **options)

    def setUp(self) -> None:
        set_deadline(self)
        self.retries: list[razz.RazzError] = []
        self.direct = self.client("direct", on_retry=lambda _: None)
        self.player = str(uuid4())

    def client(self, route: str, **options: Any) -> razz.Client:
        defaults: dict[str, Any] = {"token": SETUP["staff"], "on_retry": self.retries.append}
        client = self.connect(SETUP[route], **(defaults | options))
        self.addCleanup(client.close)
        return client

    def failure(self, call: Callable[[], object]) -> razz.RazzError:
        with self.assertRaises(razz.RazzError) as caught:
            call()
        return caught.exception

    def seat(self, table: str, player: str) -> None:
        self.direct.deposit(player_id=player, amount=1000)
        self.direct.take_seat(table_id=table, player_id=player, buy_in=1000)

    def table(self, *players: str) -> str:
        table = self.direct.create_table(table_id=str(uuid4()), settings=SETTINGS).table.table_id
        for player in ("ann", "bob", *players):
            self.seat(table, player)
        return table

    def voided(self, table: str, number: int = 1) -> str:
        hand = self.direct.deal(table_id=table, hand_number=number).hand
        return self.direct.void_hand(hand_id=hand.hand_id, reason="a test").hand.hand_id

    def test_each_call_has_a_typed_method(self) -> None:
        servicers = [kind for name, kind in vars(razz).items() if name.endswith("Servicer")]
        calls = {name.lower() for kind in servicers for name in vars(kind) if name[0] != "_"}
        self.assertEqual({name.replace("_", "") for name in vars(self.kind) if name[0] != "_"}, calls | {"each"})
        with self.assertRaises(TypeError):
            self.direct.deposit(amount="5")  # type: ignore[arg-type]
        with self.assertRaises(TypeError):
            self.direct.deposit(razz.WithdrawRequest())  # type: ignore[arg-type]

    def test_a_wrong_value_names_its_field(self) -> None:
        self.assertRaisesRegex(TypeError, "table_id: expected str, got UUID", self.direct.get_table, table_id=uuid4())
        self.assertRaisesRegex(TypeError, "start_time: expected Time", self.direct.list_sessions, start_time="today")
        self.assertRaisesRegex(ValueError, "amount: ", self.direct.deposit, amount=2**63)

    def test_a_report_has_pages(self) -> None:
        tables = [self.table(self.player) for _ in range(3)]
        eventually("the reports", lambda: not self.direct.list_sessions(player_id=self.player).coverage.pending_count)
        sessions = self.direct.each.list_sessions(player_id=self.player, page_size=2)
        self.assertCountEqual([session.table_id for session in sessions], tables)

    def test_wrong_options_are_refused(self) -> None:
        self.assertRaisesRegex(ValueError, "HOST:PORT", self.connect, "localhost")
        self.assertRaisesRegex(ValueError, "https", self.client, "direct", tls=ssl_channel_credentials())
        self.assertRaisesRegex(ValueError, "timeout", self.direct.get_server_info, timeout=0)
        self.assertRaisesRegex(ValueError, "Bearer", self.client("direct", token="Bearer a").get_server_info)

    def test_commands_happen_once_although_answers_are_lost(self) -> None:
        client, request = self.client("lossy"), razz.DepositRequest(player_id=self.player, amount=1)
        with ThreadPoolExecutor(3) as threads:
            list(threads.map(client.deposit, [request] * 40))
        self.assertTrue(self.retries)
        self.assertEqual(request.request_id, "")
        client.deposit(request, amount=2, request_id="mine")
        since = datetime(2020, 1, 1).astimezone()
        found = list(client.each.list_transfers(player_id=self.player, page_size=7, start_time=since))
        self.assertEqual([each.amount for each in found], [2] + [1] * 40)
        self.assertEqual(found[0].request_id, "mine")

    def test_a_command_that_ran_out_of_time_can_be_repeated(self) -> None:
        client = self.client("faulty")
        client.get_server_info()
        stage("mute")
        error = self.failure(lambda: client.deposit(player_id=self.player, amount=5, timeout=0.3))
        self.assertEqual((error.code, error.outcome_unknown), (StatusCode.DEADLINE_EXCEEDED, True))
        self.assertEqual(client.deposit(player_id=self.player, amount=5, request_id=error.request_id).wallet.balance, 5)

    def test_refusals_have_details_and_are_not_retried(self) -> None:
        client = self.client("direct")
        error = self.failure(client.deposit)
        self.assertEqual([field for field, _ in error.violations], ["player_id", "amount"])
        self.assertIn(str(error.request_id), str(error))
        self.assertFalse(error.outcome_unknown or error.reason == "MISSPELT")  # type: ignore[comparison-overlap]
        hand = client.deal(table_id=self.table(), hand_number=1).hand
        act = razz.ActRequest(hand_id=hand.hand_id, player_id=hand.turn.player_id, expected_seq=hand.seq)
        act.action = hand.turn.legal_actions[-1].action
        hand = client.act(act).hand
        error = self.failure(lambda: client.act(act, player_id=hand.turn.player_id))
        self.assertEqual((error.reason, error.metadata["seq"], error.turn), ("HAND_CHANGED", str(hand.seq), hand.turn))
        self.assertEqual(self.retries, [])

    def test_an_expected_seq_of_zero_is_sent_and_a_changed_wallet_is_not_retried(self) -> None:
        client = self.client("direct")
        client.deposit(player_id=self.player, amount=5, expected_seq=0)
        request = razz.WithdrawRequest(player_id=self.player, amount=2, expected_seq=0, request_id="pay")
        by_keyword = self.failure(lambda: client.deposit(player_id=self.player, amount=1, expected_seq=0))
        for error in (by_keyword, self.failure(lambda: client.withdraw(request))):
            self.assertEqual((error.reason, error.metadata), ("WALLET_CHANGED", {"seq": "1", "balance": "5"}))
            self.assertFalse(error.outcome_unknown)
        self.assertEqual(self.retries, [])
        self.assertEqual(client.withdraw(request, expected_seq=1).wallet.balance, 3)

    def test_the_request_id_of_a_list_is_a_filter_and_is_never_generated(self) -> None:
        first = self.direct.deposit(player_id=self.player, amount=517, request_id="pay-1").transfer
        self.direct.deposit(player_id=self.player, amount=7000)
        self.assertEqual(len(self.direct.list_transfers(player_id=self.player).transfers), 2)
        (found,) = self.direct.each.list_transfers(player_id=self.player, request_id="pay-1")
        self.assertEqual((found.amount, found.seq), (517, first.seq))
        self.assertIsNone(self.failure(lambda: self.direct.list_transfers(request_id="pay-1")).request_id)

    def test_a_nested_command_gets_an_id(self) -> None:
        opening = razz.OpenDeckOptions(opened_by="an auditor", reason="a test")
        auditor = self.client("direct", token=SETUP["auditor"])
        self.assertTrue(auditor.get_evidence(hand_id=self.voided(self.table()), open_deck=opening).evidence)
        self.assertEqual(opening.request_id, "")

    def test_a_refused_token_is_renewed_once(self) -> None:
        client = self.client("direct", token=iter(["old", SETUP["staff"]]).__next__)
        self.assertTrue(next(client.watch_log()).resume_token)
        self.assertEqual(client.get_server_info().caller_name, "staff")
        for token in ("old", iter(["old", "wrong"]).__next__):
            error = self.failure(self.client("direct", token=token).get_server_info)
            self.assertEqual(error.reason, "NOT_AUTHENTICATED")

    def test_staff_suspend_and_revoke(self) -> None:
        table = self.table(self.player)
        first = self.direct.suspend_player(player_id=self.player, reason="a test").record
        self.assertEqual(self.failure(lambda: self.seat(table, self.player)).reason, "PLAYER_SUSPENDED")
        second = self.direct.reinstate_player(player_id=self.player).record
        self.seat(table, self.player)
        self.assertEqual(list(self.direct.each.list_staff_records(subject=self.player, page_size=1)), [second, first])

        tokens = SETUP["leaked"], lambda: SETUP["leaked"]
        streams = [self.client("direct", token=token).watch_table(table_id=table) for token in tokens]
        for stream in streams:
            next(stream)
        self.direct.revoke_tokens(name="leaked", reason="a test")
        for stream in streams:
            self.assertRaisesRegex(razz.RazzError, "^NOT_AUTHENTICATED", list, stream)
        # Only the function is asked for another token, once.
        self.assertEqual([error.reason for error in self.retries], ["NOT_AUTHENTICATED"])

    def test_a_stop_is_not_retried_and_a_watcher_sees_its_end(self) -> None:
        client, table = self.client("direct"), self.table()
        self.addCleanup(self.direct.resume_play)

        self.assertTrue(client.stop_play(reason="a test").play_stopped)
        error = self.failure(lambda: client.deal(table_id=table, hand_number=1))
        self.assertEqual((error.reason, error.outcome_unknown, self.retries), ("PLAY_STOPPED", False, []))

        with client.watch_table(table_id=table) as stream:
            self.assertTrue(next(stream).table.play_stopped)
            self.assertFalse(client.resume_play().play_stopped)
            next(message for message in stream if not message.table.play_stopped)
        client.deal(table_id=table, hand_number=1, request_id=error.request_id)

    def test_a_retry_waits_as_long_as_the_dealer_asks(self) -> None:
        client = self.client("direct", token=SETUP["player"])
        while not self.retries:
            began = monotonic()
            client.list_tables()
        self.assertEqual([error.reason for error in self.retries], ["RATE_LIMITED"])
        self.assertTrue(0 < (self.retries[0].retry_after or 0) <= monotonic() - began)

    def test_tls_needs_the_right_authority(self) -> None:
        client = self.client("tls", tls=ssl_channel_credentials(SETUP["ca"].encode()))
        self.assertEqual(client.get_server_info().caller_name, "staff")
        stranger = self.client("tls", timeout=0.2)
        self.assertIsNone(self.failure(stranger.get_server_info).reason)
        self.assertIsNone(self.failure(lambda: next(stranger.watch_log())).reason)

    def test_a_list_goes_on_after_an_empty_page(self) -> None:
        played, other = self.voided(self.table(self.player)), self.table()
        self.direct.deal(table_id=other, hand_number=1)
        self.seat(other, self.player)
        request = razz.ListHandsRequest(filter=razz.HandFilter(player_id=self.player), page_size=1)
        self.assertFalse(self.direct.list_hands(request).hands)
        self.assertEqual([hand.hand_id for hand in self.direct.each.list_hands(request)], [played])

    def test_watchers_miss_nothing(self) -> None:
        client, table = self.client("faulty", silence=0.5), self.table()
        hand = self.direct.deal(table_id=table, hand_number=1).hand
        tables, hands = client.watch_table(table_id=table), client.watch_hand(hand_id=hand.hand_id)
        log = client.watch_log(from_now=True)
        next(tables), next(hands), next(log)
        watched: list[Iterator[razz.WatchTableResponse | razz.WatchHandResponse]] = [tables, hands]
        actions = [(e for m in each for e in m.events if e.type == razz.GAME_EVENT_TYPE_ACTED) for each in watched]
        amounts = (e.transfer.amount for m in log for e in m.entries if e.transfer.player_id == self.player)
        for amount, fault in enumerate(("setup", "mute", "restart", f"lose/{self.player}"), 1):
            stage(fault)
            player, action = hand.turn.player_id, hand.turn.legal_actions[-1].action
            hand = self.direct.act(hand_id=hand.hand_id, player_id=player, action=action, expected_seq=hand.seq).hand
            self.direct.deposit(player_id=self.player, amount=amount)
            history = self.direct.get_hand_history(hand_id=hand.hand_id).events
            last = [event.text for event in history if event.type == razz.GAME_EVENT_TYPE_ACTED][-1]
            self.assertEqual([next(each).text for each in actions], [last, last])
            self.assertEqual(next(amounts), amount)
        self.assertTrue(any("silent" in error.message for error in self.retries))
        self.direct.void_hand(hand_id=hand.hand_id, reason="a test")
        self.assertEqual(list(actions[1]), [])

    def test_a_table_starts_over_after_a_wrong_token_but_the_feed_does_not(self) -> None:
        table = self.table()
        self.assertEqual(next(self.direct.watch_table(table_id=table, resume_token="wrong")).table.table_id, table)
        error = self.failure(lambda: next(self.direct.watch_log(resume_token="wrong")))
        self.assertEqual(error.reason, "RESUME_TOKEN_INVALID")

    def test_many_streams_leave_room_for_calls_and_can_be_cancelled(self) -> None:
        client, table = self.client("direct"), self.table()
        streams = [client.watch_table(table_id=table) for _ in range(110)]
        for stream in streams:
            next(stream)
        Timer(0.05, streams[0].cancel).start()
        self.assertEqual(self.failure(lambda: list(streams[0])).code, StatusCode.CANCELLED)
        with streams[1]:
            client.get_server_info()
        self.assertEqual(list(streams[1]), [])
        Timer(0.05, client.close).start()
        self.assertEqual(self.failure(lambda: list(streams[2])).code, StatusCode.CANCELLED)
        self.assertEqual(self.failure(client.get_server_info).code, StatusCode.CANCELLED)
        self.assertEqual(self.retries, [])

    def test_breaks_hide_no_hand_and_no_damage(self) -> None:
        client, table = self.client("faulty"), self.table()
        damaged, *hands = (self.voided(table, number) for number in range(1, 44))
        stage(f"damage/{damaged}")
        stage(f"lose/{hands[-1]}")
        export = client.export_hands(format=razz.EXPORT_FORMAT_JSON_LINES, filter=razz.HandFilter(table_id=table))
        lines: list[str] = []
        error = self.failure(lambda: lines.extend(line for part in export for line in part.text.splitlines()))
        self.assertEqual([json.loads(line)["hand"]["handId"] for line in lines], hands)
        self.assertEqual((error.code, error.metadata["hand_ids"]), (StatusCode.DATA_LOSS, damaged))
        self.assertTrue(self.retries)

        # The status arrives while this reader has not yet taken the parts before it.
        export = client.export_hands(format=razz.EXPORT_FORMAT_JSON_LINES, filter=razz.HandFilter(table_id=table))
        slowly: list[str] = []
        with self.assertRaisesRegex(razz.RazzError, str(error.reason)):
            for part in export:
                slowly += part.text.splitlines()
                sleep(0.1)
        self.assertEqual(slowly, lines)

        self.retries.clear()
        stage(f"lose/{damaged}")
        check = list(client.reconcile(table_id=table))
        self.assertEqual(sum(len(part.findings) for part in check), check[-1].summary.finding_count)
        self.assertTrue(self.retries)


if __name__ == "__main__":
    unittest.main(verbosity=2)
