//! Tests recovery from Postgres sequences that have been reset, as happens after logical replication.

use sqlx::{Connection, PgConnection};
use support::command;
use support::database::run;
use support::test_dealer::{TestDb, TestDealer, sealing_key, settings};

const RESTART: &str = "ALTER SEQUENCE hand_ends RESTART; ALTER TABLE tlog_queue ALTER id RESTART";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn numbers_are_not_reused_after_database_sequences_are_reset() {
    let db = TestDb::postgres().await;
    // No background job is running, so all leaves stay in the queue.
    let mut dealer = TestDealer::with_table(&db, settings(), 2).await;
    dealer.play_hand().await;

    run(&db.url(), RESTART).await;
    dealer.play_hand().await;
    dealer.close().await;

    // Repeat the test with new database sessions, while last month's partition is locked.
    run(&db.url(), RESTART).await;
    let mut dealer = TestDealer::open(&db, sealing_key(1)).await;
    let mut holder = PgConnection::connect(&db.url()).await.expect("the server");
    let lock = "BEGIN; SET LOCAL timezone = 'UTC'; DO $$ BEGIN \
                EXECUTE 'LOCK hand_players' || to_char(now() - interval '1 month', '_YYYY_MM'); END $$";
    sqlx::raw_sql(lock).execute(&mut holder).await.expect("locked");
    dealer.play_hand().await;
    holder.close().await.expect("released");
    dealer.close().await;
    db.reconcile().await;

    // `migrate` also repairs the sequences, so its second run finds nothing to do.
    run(&db.url(), RESTART).await;
    let migrate_repairs = || command::run(&["migrate", "--database", &db.url()]).out.contains("A sequence was behind");
    assert_eq!([migrate_repairs(), migrate_repairs()], [true, false]);
    db.reconcile().await;
}
