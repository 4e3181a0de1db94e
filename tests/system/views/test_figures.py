"""The views agree with the product and with the manual, and the product works while they are installed."""

import re
import tempfile
from unittest import TestCase

from comparison import compare_all
from fixtures import BINARY, PAGE, CommandError, Database, frozen_database, manual_block, psql, run, serve
from harness.releases import RELEASES
from room import played_room

# The manual shows the data of this release, which never changes.
MANUAL_RELEASE = "d99cfb1"
ALL_EVENTS = "SELECT * FROM hand_events ORDER BY hand_id, event_number"


class Figures(TestCase):
    def test_views_equal_the_product_in_a_played_room(self):
        database = played_room()

        with serve(database) as dealer:
            compare_all(database, dealer)

    def test_views_equal_the_product_on_the_data_of_every_release(self):
        for release in (folder.name for folder in RELEASES):
            with self.subTest(release):
                database = frozen_database(release)

                with serve(database) as dealer:
                    compare_all(database, dealer)

    def test_played_room_has_the_special_cases(self):
        for rows in (
            "hand_events WHERE pot = 2",
            "hand_events WHERE timed_out",
            "hand_events WHERE away",
            "hand_events WHERE type = 'common_card'",
            "hand_events WHERE type = 'ante' AND all_in",
            "hand_events WHERE type = 'pot_won' AND status = 'voided'",
            "transfers WHERE type = 'rake' AND currency = 'usd'",
            "transfers WHERE type = 'seizure' AND caller_name = 'back-office'",
            "transfers WHERE type = 'withdrawal' AND reference = 'seizure'",
        ):
            with self.subTest(rows):
                self.assertTrue(played_room().rows(f"SELECT * FROM {rows}"))


class Manual(TestCase):
    def test_ten_questions_print_the_output_on_the_page(self):
        database = frozen_database(MANUAL_RELEASE)
        questions = re.findall(r"```sql\n([^`]*)```\n```text\n([^`]*)```", PAGE)

        self.assertEqual(len(questions), 10)
        for query, shown in questions:
            with self.subTest(query):
                output = psql(database.analyst, manual_block("\\set hand") + query, "--pset=footer=off")

                printed = "".join(f"{line.rstrip()}\n" for line in output.splitlines() if line)
                pattern = "(?:.*\n)+".join(re.escape(part) for part in shown.split("...\n"))
                self.assertTrue(re.fullmatch(pattern, printed), printed)


class Maintenance(TestCase):
    def test_migrate_rebuild_and_reconcile_work_with_the_views(self):
        database = played_room().copy()

        database.migrate()
        run(BINARY, "recover", "--database", database.dealer, "--moved")
        with serve(database) as dealer:
            dealer.command("report", "rebuild")
            dealer.wait_for_reports()

        self.assertRegex(run(BINARY, "reconcile", "--database", database.dealer), r"\b0 findings")

    def test_no_view_reads_the_tables_that_a_rebuild_locks(self):
        database = played_room()

        tables = database.values("SELECT table_name FROM information_schema.view_table_usage", database.owner)

        self.assertIn("hand_records", tables)
        self.assertEqual([table for table in tables if table.startswith("report_")], [])

    def test_script_repairs_the_grants_after_a_restore(self):
        restored = Database()
        with tempfile.NamedTemporaryFile() as dump:
            run("pg_dump", "--format=custom", "--file", dump.name, played_room().owner)
            options = ("--no-owner", "--no-acl", "--no-tablespaces", "--single-transaction")
            run("pg_restore", *options, "--dbname", restored.owner, dump.name)
        restored.migrate()
        with self.assertRaisesRegex(CommandError, "permission denied"):
            restored.rows("SELECT * FROM razz_views.balances")

        restored.install_views()

        self.assertEqual(restored.rows(ALL_EVENTS), played_room().rows(ALL_EVENTS))

    def test_owner_can_dump_views_that_a_superuser_installed(self):
        database = played_room().copy()
        psql(database.owner, "DROP SCHEMA razz_views CASCADE")

        database.install_views(database.admin)

        self.assertIn("ALTER SCHEMA razz_views OWNER TO owner", run("pg_dump", database.owner))
