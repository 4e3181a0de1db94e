"""Checks docs/api/openapi.json against successful calls, which random requests rarely produce."""

import unittest
from contextlib import closing

from examples import CASH, Game, example
from sandbox import PATHS, STREAMS, Api, CallError, schema, start_sandbox, validator


class SandboxTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.api = Api(cls.enterClassContext(start_sandbox()))
        cls.addClassCleanup(cls.api.session.close)

    def assert_required_fields_are_needed(self, call, request):
        for name in schema(f"{call}Request").get("required", []):
            with self.assertRaises(CallError, msg=name) as caught:
                self.api.post(call, {key: value for key, value in request.items() if key != name})
            self.assertEqual(caught.exception.reason, "FIELD_INVALID", name)


class Calls(SandboxTest):
    def test_each_call_needs_its_required_fields_and_succeeds_with_them(self):
        for call in (call for call in PATHS if call not in STREAMS):
            with self.subTest(call):
                request = example(self.api, call)
                self.assert_required_fields_are_needed(call, request)
                self.api.call(call, request)

    def test_update_needs_only_the_settings_in_its_mask(self):
        update = Game(self.api).call("UpdateTable", settings={"rules": {"maxRaises": 2}}, updateMask="rules.maxRaises")
        self.assertEqual(update["table"]["settings"]["rules"]["maxRaises"], 2)

    def test_a_payment_takes_an_expected_seq_of_zero_and_is_found_by_its_request_id(self) -> None:
        payment = {"playerId": "new", "amount": "5", "expectedSeq": 0}
        transfer = self.api.call("Deposit", payment | {"requestId": "pay-1"})["transfer"]
        with self.assertRaises(CallError) as caught:
            self.api.call("Withdraw", payment | {"requestId": "pay-2"})
        self.assertEqual(caught.exception.reason, "WALLET_CHANGED")
        for request_id, expected in [("pay-1", [transfer["seq"]]), ("pay-2", [])]:
            found = self.api.call("ListTransfers", {"playerId": "new", "requestId": request_id})["transfers"]
            self.assertEqual([each["seq"] for each in found], expected)

    def test_dealer_accepts_numbers_where_the_file_has_strings(self):
        preset = schema("RulesPreset")["enum"].index("RULES_PRESET_FULL_TILT")
        settings = CASH | {"stakes": {"smallBet": 40}, "rules": {"preset": preset}}
        update = Game(self.api).request("UpdateTable", settings=settings, updateMask="stakes,rules")

        updated = self.api.post("UpdateTable", update).json()["table"]["settings"]
        paid = self.api.post("Deposit", {"playerId": "number", "amount": 10**12, "requestId": "pay-1"}).json()

        self.assertEqual(updated["stakes"]["smallBet"], "40")
        self.assertEqual(updated["rules"]["preset"], "RULES_PRESET_FULL_TILT")
        self.assertEqual(paid["wallet"]["balance"], "1000000000000")

    def test_settings_of_a_response_are_valid_in_a_request(self):
        Game(self.api, Game(self.api).call("GetTable")["table"]["settings"])

    def test_lists_and_reports_after_play_match_their_schemas(self):
        game = Game(self.api, CASH | {"rake": {"none": True}})
        winner, loser = game.values["playerId"], game.values["otherPlayerId"]
        seats = [{"seat": 1, "cards": ["As", "2s", "3s", "4s", "5s", "6s", "7s"]}]
        seats.append({"seat": 2, "cards": ["Ks", "Kh", "Kd", "Qs", "Qh", "Qd", "Js"]})
        game.call("Deposit", playerId=loser, amount="20000")
        game.call("AddChips", playerId=winner, amount="1000")
        game.call("AddChips", playerId=loser, amount="20000")
        # Steady losses give a report with floating-point figures.
        for _ in range(22):
            game.call("ScriptHand", seats=seats)
            game.deal()
            game.play(-1)
        game.values["playerId"] = winner
        game.call("OpenDeck")
        game.call("SuspendPlayer", playerId=loser)
        game.wait_for_log()
        for call, fields, items in [
            ("GetCardProofs", {"asPlayer": winner}, "cards"),
            ("GetHandHistory", {}, "events"),
            ("GetPeriodBooks", {"byDay": True}, "rows"),
            ("GetRakeReport", {"groupBy": "RAKE_GROUPING_DAY"}, "rows"),
            ("GetStatement", {"playerId": winner}, "rows"),
            ("ListBalances", {}, "balances"),
            ("ListDeckOpenings", {}, "openings"),
            ("ListHands", {}, "hands"),
            ("ListPayments", {}, "payments"),
            ("ListQuickLosses", {}, "losses"),
            ("ListResults", {}, "results"),
            ("ListSessions", {"playerId": winner}, "sessions"),
            ("ListStaffRecords", {"subject": loser}, "openCases"),
        ]:
            with self.subTest(call):
                self.assertTrue(game.call(call, **fields)[items])

    def test_wrong_responses_are_detected(self):
        table = Game(self.api).call("GetTable")["table"]
        player = table["players"][0]
        for change in [{"new": 1}, {"status": "NEW"}, {"createTime": "now"}, {"players": [player | {"chips": 1}]}]:
            self.assertFalse(validator("Table").is_valid(table | change), change)
        del table["closing"]
        self.assertFalse(validator("Table").is_valid(table))


class Streams(SandboxTest):
    def test_each_stream_needs_its_required_fields_and_starts_with_them(self):
        # An export without hands has no message.
        example(self.api, "GetEvidence")
        for call in STREAMS:
            with self.subTest(call):
                request = example(self.api, call)
                self.assert_required_fields_are_needed(call, request)
                with closing(self.api.stream(call, request)) as messages:
                    next(messages)

    def test_messages_about_a_hand_match_their_schemas(self):
        game = Game(self.api)
        game.deal()
        watch = self.api.stream("WatchHand", game.request("WatchHand"))
        next(watch)
        game.play(-1)
        self.assertEqual(list(watch)[-1]["hand"]["status"], "HAND_STATUS_SETTLED")
        game.wait_for_log()
        with closing(self.api.stream("WatchLog", {})) as feed:
            self.assertTrue(any("hand" in entry for message in feed for entry in message["entries"]))
        self.assertTrue(list(self.api.stream("ExportHands", game.request("ExportHands"))))
        self.assertIn("summary", list(self.api.stream("Reconcile", {}))[-1])


if __name__ == "__main__":
    unittest.main()
