//! Tests that the database's clock decides whether a hand is due, not the clock of the machine that runs `recover`.

use support::database::{self, Database};
use support::test_dealer::{HOUR_MS, TestDb, TestDealer, settings};

use super::{assert_prints, run_recover};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn recover_command_uses_database_clock_to_find_due_hands() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!("it is a server") };
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    dealer.close().await;
    assert_prints(&run_recover(&db, &[]), &["0 are due\n0 settled"]);

    // Move the database's clock past the hand's `settle_after`. Other databases are unaffected, as each has its own
    // catalog.
    let ahead = ["now", "clock_timestamp", "statement_timestamp"].map(|clock| {
        format!(
            "ALTER FUNCTION pg_catalog.{clock}() RENAME TO true_{clock}; \
             CREATE FUNCTION public.{clock}() RETURNS timestamptz LANGUAGE sql \
             AS $$ SELECT true_{clock}() + interval '{HOUR_MS} milliseconds' + interval '1 minute' $$; \
             GRANT EXECUTE ON FUNCTION public.{clock}() TO PUBLIC;"
        )
    });
    database::run(&database::url(&Database::server_url(), None, fleet.database.name()), &ahead.concat()).await;

    assert_prints(&run_recover(&db, &[]), &["1 are due\n1 settled"]);
}
