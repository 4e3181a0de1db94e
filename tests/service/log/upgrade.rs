//! Tests that `migrate` adds the signed log to a database while a dealer that is unaware of the log keeps playing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::store::postgres::{Migrated, PostgresSettings, migrate};
use razz_dealer::internal::tlog::Log;
use sqlx::{Connection, Executor, PgConnection};
use support::database::run;
use support::test_dealer::{TestDb, TestDealer, sealing_key, settings};
use support::wait::eventually;
use support::witness::{KEY, LogSnapshot};

/// SQL that reverts the database to schema 2. The dealer that plays during the test is from this build and needs the
/// later migrations, so their changes stay in place. A trigger marks them as applied once the log exists.
const REVERT_TO_SCHEMA_2: &str = "\
    DROP TABLE tlog_queue, tlog_leaves, tlog_hashes, tlog_head; \
    DROP FUNCTION razz_queue_leaf, razz_tlog_append, razz_leaf, razz_leaf_key CASCADE; \
    CREATE TABLE later AS SELECT * FROM _sqlx_migrations WHERE version > 6; \
    CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql \
        AS 'BEGIN INSERT INTO _sqlx_migrations TABLE later; RETURN NULL; END'; \
    CREATE TRIGGER later AFTER INSERT ON _sqlx_migrations FOR EACH ROW WHEN (NEW.version = 6) \
        EXECUTE FUNCTION later(); \
    DELETE FROM _sqlx_migrations WHERE version > 2";

async fn latest_migration(conn: &mut PgConnection) -> i64 {
    sqlx::query_scalar("SELECT max(version) FROM _sqlx_migrations").fetch_one(conn).await.expect("a version")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn migration_adds_each_record_to_the_log_once() {
    let db = TestDb::postgres().await;
    // Like an older dealer, this dealer never advances the log.
    let mut old = TestDealer::with_store(db.store().await, sealing_key(1), Decks::OsEntropy);
    run(&db.url(), REVERT_TO_SCHEMA_2).await;
    old.set_up_table(settings(), 3).await;
    old.play_hand().await;
    let mut other = PgConnection::connect(&db.url()).await.expect("the server");
    other.execute("BEGIN; LOCK wallet_records IN ROW EXCLUSIVE MODE").await.expect("as a slow writer");

    let is_done = Arc::new(AtomicBool::new(false));
    let plays = async {
        while !is_done.load(Ordering::Relaxed) {
            old.play_hand().await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        old.play_hand().await;
        old.deal().await;
    };

    let unlocks = async {
        // The fifth migration needs the locked table.
        eventually("the fourth migration", async || latest_migration(&mut other).await >= 4).await;
        // Hold the lock for longer than the migration's lock timeout.
        tokio::time::sleep(Duration::from_millis(800)).await;
        assert_eq!(latest_migration(&mut other).await, 4);
        other.execute("COMMIT").await.expect("unlocked");
    };

    let migrates = async {
        let Migrated { from, to } = migrate(&PostgresSettings::new(&db.url())).await.expect("migrated");
        assert!(from == 2 && to >= 6, "from {from} to {to}");
        let new = Log::new(db.store().await, vec![KEY.clone()]);
        new.sign_first_checkpoint().await.expect("started");
        is_done.store(true, Ordering::Relaxed);
        new
    };

    let ((), (), new) = tokio::join!(Box::pin(plays), unlocks, Box::pin(migrates));
    new.catch_up().await.expect("hashed");

    LogSnapshot::from_postgres(&db.url()).await.assert_complete();
    old.close().await;
    db.reconcile().await;
}
