"""The views know all of proto/razz/record/v1, and fail on a record that they do not know."""

import re
from unittest import TestCase

from fixtures import ROOT, VIEWS, CommandError, psql
from room import played_room

FORMAT = int(re.search(r"pub const FORMAT: u32 = (\d+)", (ROOT / "src/record/mod.rs").read_text())[1])
PROTOS = "".join(path.read_text() for path in (ROOT / "proto/razz/record/v1").glob("*.proto"))
MESSAGES = dict(re.findall(r"^message (\w+) \{\n(.*?)^\}", PROTOS, re.MULTILINE | re.DOTALL))


def field_numbers(text):
    return {name: int(number) for name, number in re.findall(r"(\w+) = (\d+)(?: \[.*\])?;", text)}


def encode_field(number, message):
    """Encodes a short message as a field of another."""
    tag = number << 3 | 2
    varint = [tag] if tag < 128 else [tag & 127 | 128, tag >> 7]
    return bytes([*varint, len(message)]) + message


def events_of_kind(number):
    """Decodes a record whose only event has this field number. Fails unless the views handle that kind."""
    format_1 = seat_1 = bytes([1 << 3, 1])
    record = format_1 + encode_field(field_numbers(MESSAGES["HandRecord"])["events"], encode_field(number, seat_1))
    return played_room().rows(f"SELECT * FROM events_of(ARRAY['\\x{record.hex()}'::bytea])")


def room_with_changed_records(table, new_bytes, condition):
    database = played_room().copy()
    # This setting disables the triggers that protect records.
    update = f"SET session_replication_role = replica; UPDATE {table} SET bytes = {new_bytes} WHERE {condition}"
    psql(database.admin, update)
    return database


class KnownRecords(TestCase):
    def test_views_know_the_newest_format(self):
        newest = re.search(r"newest_format constant integer := (\d+)", VIEWS.read_text())[1]

        self.assertEqual(int(newest), FORMAT, "adapt deploy/views.sql to the new record format")

    def test_views_know_every_kind_of_event(self):
        for name, number in field_numbers(MESSAGES["HandEvent"]).items():
            with self.subTest(name):
                events_of_kind(number)

    def test_views_know_every_kind_of_transfer(self):
        kinds = field_numbers(re.search(r"oneof kind \{(.*?)\}", MESSAGES["Transfer"], re.DOTALL)[1])
        # The views name both sides of a payment between two wallets by its purpose.
        purposes = re.findall(r"PURPOSE_(\w+) = [1-9]", (ROOT / "proto/razz/record/v1/table.proto").read_text())
        types = kinds.keys() - {"from_house", "to_player", "paid", "received"} | {*map(str.lower, purposes), "seizure"}

        self.assertCountEqual(played_room().values("SELECT DISTINCT type FROM transfers"), types)

    def test_field_numbers_are_those_of_the_protos(self):
        names = set(re.findall(r"'([A-Z]\w+)\.(\w+)'", VIEWS.read_text()))
        expected = {f"{message}.{field}": field_numbers(MESSAGES[message])[field] for message, field in names}

        numbers = played_room().tuples(f"SELECT name, field(name) FROM unnest(ARRAY{list(expected)}) AS name")

        self.assertEqual(dict(numbers), expected)

    def test_seat_has_one_number_in_all_messages_of_a_hand(self):
        numbers = re.findall(r" seat = (\d+)", (ROOT / "proto/razz/record/v1/hand.proto").read_text())

        self.assertCountEqual(played_room().values("SELECT field('seat')::text"), set(numbers))


class UnknownRecords(TestCase):
    NEWER = f"set_byte(bytes, 1, {FORMAT + 1})"

    def assert_fail(self, database, message, *queries):
        for query in queries:
            with self.subTest(query), self.assertRaisesRegex(CommandError, message):
                database.rows(query)

    def test_unknown_event_is_an_error(self):
        unused = max(field_numbers(MESSAGES["HandEvent"]).values()) + 1

        with self.assertRaisesRegex(CommandError, "unknown event"):
            events_of_kind(unused)

    def test_newer_transfer_is_an_error(self):
        database = room_with_changed_records("wallet_records", self.NEWER, "player = 'eve' AND seq = 1")

        queries = ("SELECT amount FROM transfers WHERE type = 'buy_in'", "SELECT sum(in_wallet) FROM balance_changes")
        self.assert_fail(database, "unknown format", *queries)

    def test_newer_first_or_last_record_of_a_hand_is_an_error(self):
        for condition in ("seq = 1", "(hand, seq) IN (SELECT hand, max(seq) FROM hand_records GROUP BY hand)"):
            database = room_with_changed_records("hand_records", self.NEWER, condition)

            views = ("hands", "hand_results", "balance_changes", "hand_events")
            self.assert_fail(database, "unknown format", *(f"SELECT count(*) FROM {view}" for view in views))

    def test_newer_action_is_an_error(self):
        database = room_with_changed_records("hand_records", self.NEWER, "seq = 10")

        self.assert_fail(database, "unknown format", "SELECT count(*) FROM hand_events")

    def test_truncated_record_is_an_error(self):
        database = room_with_changed_records("hand_records", "substr(bytes, 1, 20)", "seq = 10")

        self.assert_fail(database, "unreadable", "SELECT count(*) FROM hand_events")
