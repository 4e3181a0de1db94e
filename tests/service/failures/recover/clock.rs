//! Tests that the database's clock decides whether a hand is due, not the clock of the machine that runs `recover`.

use support::database::{self, Database};
use support::test_dealer::{TestDb, TestDealer, settings};

use super::{assert_prints, run_recover};

/// Adds an SQL interval to the database's clock. Other databases are unaffected, as each has its own catalog.
pub async fn shift_database_clock(db: &TestDb, interval: &str) {
    let TestDb::Postgres(fleet) = db else { panic!("only a server has its own clock") };
    let shifted = ["now", "clock_timestamp", "statement_timestamp"].map(|clock| {
        format!(
            "ALTER FUNCTION pg_catalog.{clock}() RENAME TO true_{clock}; \
             CREATE FUNCTION public.{clock}() RETURNS timestamptz LANGUAGE sql \
             AS $$ SELECT true_{clock}() + interval '{interval}' $$; \
             GRANT EXECUTE ON FUNCTION public.{clock}() TO PUBLIC;"
        )
    });
    database::run(&database::url(&Database::server_url(), None, fleet.database.name()), &shifted.concat()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn recover_command_uses_database_clock_to_find_due_hands() {
    let db = TestDb::postgres().await;
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    let hand = dealer.deal().await;
    dealer.play_out(hand).await;
    dealer.close().await;
    assert_prints(&run_recover(&db, &[]), &["0 are due\n0 settled"]);

    // The hand's `settle_after` is an hour.
    shift_database_clock(&db, "61 minutes").await;

    assert_prints(&run_recover(&db, &[]), &["1 are due\n1 settled"]);
}
