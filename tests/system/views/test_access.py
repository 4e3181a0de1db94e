"""The analyst can read only the views, can write nothing, and sees no secret."""

from unittest import TestCase

from fixtures import CommandError, psql
from room import played_room

VIEW_NAMES = ("balances", "transfers", "hands", "hand_results", "balance_changes", "hand_events")


class Privileges(TestCase):
    def test_only_privilege_is_to_select_from_the_views(self):
        privileges = played_room().tuples("""
            SELECT oid::regclass, privilege
            FROM pg_class, unnest('{SELECT,INSERT,UPDATE,DELETE,TRUNCATE,REFERENCES,TRIGGER}'::text[]) AS privilege
            WHERE relnamespace::regnamespace::text IN ('public', 'razz_views') AND CASE
                WHEN privilege IN ('DELETE', 'TRUNCATE', 'TRIGGER') THEN has_table_privilege(oid, privilege)
                ELSE has_any_column_privilege(oid, privilege)
            END""")

        self.assertCountEqual(privileges, [(view, "SELECT") for view in VIEW_NAMES])

    def test_other_reads_and_writes_are_refused(self):
        for statement in (
            "SELECT bytes FROM public.hand_records",
            "SELECT sealed FROM public.hands",
            "UPDATE transfers SET amount = 1",
            "DELETE FROM public.wallets",
            "CREATE TABLE razz_views.notes ()",
            "CREATE TABLE public.notes ()",
            "CREATE SCHEMA notes",
        ):
            with self.subTest(statement), self.assertRaisesRegex(CommandError, "permission denied|cannot update view"):
                psql(played_room().analyst, statement)

    def test_no_callable_function_has_the_privileges_of_the_owner(self):
        query = "SELECT proname FROM pg_proc WHERE prosecdef AND has_function_privilege(oid, 'EXECUTE')"

        self.assertEqual(played_room().values(query), [])

    def test_no_function_uses_the_search_path_of_the_reader(self):
        functions = played_room().values("""
            SELECT proname FROM pg_proc WHERE pronamespace = 'razz_views'::regnamespace AND prosqlbody IS NULL
                AND array_position(proconfig, 'search_path=razz_views, pg_temp') IS NULL""")

        self.assertEqual(functions, [])


class Secrets(TestCase):
    def test_open_hands_have_no_events_and_no_results(self):
        open_hands = set(played_room().values("SELECT hand FROM tables WHERE hand_open", played_room().owner))

        self.assertEqual(len(open_hands), 2)
        for view in ("hand_events", "hand_results", "balance_changes"):
            self.assertFalse(open_hands.intersection(played_room().values(f"SELECT hand_id FROM {view}")), view)

    def test_folded_hand_shows_only_two_up_cards_even_with_open_decks(self):
        query = "SELECT type, length(cards) FROM hand_events WHERE currency = 'open' AND cards IS NOT NULL"

        self.assertEqual(played_room().tuples(query), [("card", len("As"))] * 2)

    def test_no_view_has_a_value_as_long_as_a_seed(self):
        for view in VIEW_NAMES:
            with self.subTest(view):
                text = psql(played_room().analyst, f"SELECT * FROM {view}", "--csv")

                # A seed has 43 characters in Base64, and more in hexadecimal.
                self.assertNotRegex(text, r"[\w+/\\]{43}")

    def test_no_view_has_a_column_of_bytes(self):
        query = "SELECT DISTINCT udt_name FROM information_schema.columns WHERE table_schema = 'razz_views'"

        types = played_room().values(query)

        self.assertCountEqual(types, ["bool", "int2", "int4", "int8", "text", "timestamptz", "uuid"])
