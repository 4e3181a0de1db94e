//! Tests recovery from Postgres sequences that have been reset, as happens after logical replication.

use sqlx::{Connection, PgConnection};
use support::command;
use support::database::run;
use support::house::{Ground, House, key, settings};

const RESTART: &str = "ALTER SEQUENCE hand_ends RESTART; ALTER TABLE tlog_queue ALTER id RESTART";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_number_is_used_twice() {
    let ground = Ground::server().await;
    // No background job is running, so all leaves stay in the queue.
    let mut house = House::seated(&ground, settings(), 2).await;
    house.whole_hand().await;
    run(&ground.url(), RESTART).await;
    house.whole_hand().await;
    house.close().await;

    // Repeat the test with new database sessions, while last month's partition is locked.
    run(&ground.url(), RESTART).await;
    let mut house = House::over(&ground, key(1)).await;
    let mut holder = PgConnection::connect(&ground.url()).await.expect("the server");
    let lock = "BEGIN; SET LOCAL timezone = 'UTC'; DO $$ BEGIN \
                EXECUTE 'LOCK hand_players' || to_char(now() - interval '1 month', '_YYYY_MM'); END $$";
    sqlx::raw_sql(lock).execute(&mut holder).await.expect("locked");
    house.whole_hand().await;
    holder.close().await.expect("released");
    house.close().await;
    ground.reconcile().await;

    run(&ground.url(), RESTART).await;
    let mends = || command::run(&["migrate", "--database", &ground.url()]).out.contains("A sequence was behind");
    assert_eq!([mends(), mends()], [true, false]);
    ground.reconcile().await;
}
