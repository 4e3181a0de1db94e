//! Tests that the database's clock decides whether a hand is due, not the clock of the machine that runs `recover`.

use support::database::{self, Database};
use support::house::{AN_HOUR, Ground, House, settings};

use super::{recover, says};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn the_clock_of_the_database_counts() {
    let ground = Ground::server().await;
    let Ground::Server(fleet) = &ground else { unreachable!("it is a server") };
    let mut house = House::seated(&ground, settings(), 2).await;
    let hand = house.deal().await;
    house.play_out(hand).await;
    house.close().await;
    says(&recover(&ground, &[]), &["0 are due\n0 settled"]);
    // Move the database's clock past the hand's `settle_after`. Other databases are unaffected, as each has its own
    // catalog.
    let ahead = ["now", "clock_timestamp", "statement_timestamp"].map(|clock| {
        format!(
            "ALTER FUNCTION pg_catalog.{clock}() RENAME TO true_{clock}; \
             CREATE FUNCTION public.{clock}() RETURNS timestamptz LANGUAGE sql \
             AS $$ SELECT true_{clock}() + interval '{AN_HOUR} milliseconds' + interval '1 minute' $$; \
             GRANT EXECUTE ON FUNCTION public.{clock}() TO PUBLIC;"
        )
    });
    database::run(&database::url(&Database::server(), None, fleet.database.name()), &ahead.concat()).await;
    says(&recover(&ground, &[]), &["1 are due\n1 settled"]);
}
