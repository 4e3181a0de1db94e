//! Tests that `migrate` adds the signed log to a database while a dealer that is unaware of the log keeps playing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use razz_dealer::dealer::Decks;
use razz_dealer::store::postgres::{Migrated, PostgresSettings, migrate};
use razz_dealer::tlog::Log;
use sqlx::{Connection, Executor, PgConnection};
use support::database::run;
use support::house::{Ground, House, key, settings};
use support::wait::eventually;
use support::witness::{KEY, Logged};

/// SQL that reverts the database to schema 2. The dealer that plays during the test is from this build and needs the
/// later migrations, so their changes stay in place. A trigger marks them as applied once the log exists.
const WITHOUT_LOG: &str = "\
    DROP TABLE tlog_queue, tlog_leaves, tlog_hashes, tlog_head; \
    DROP FUNCTION razz_queue_leaf, razz_tlog_append, razz_leaf, razz_leaf_key CASCADE; \
    CREATE TABLE later AS SELECT * FROM _sqlx_migrations WHERE version > 6; \
    CREATE FUNCTION later() RETURNS trigger LANGUAGE plpgsql \
        AS 'BEGIN INSERT INTO _sqlx_migrations TABLE later; RETURN NULL; END'; \
    CREATE TRIGGER later AFTER INSERT ON _sqlx_migrations FOR EACH ROW WHEN (NEW.version = 6) \
        EXECUTE FUNCTION later(); \
    DELETE FROM _sqlx_migrations WHERE version > 2";

async fn version(conn: &mut PgConnection) -> i64 {
    sqlx::query_scalar("SELECT max(version) FROM _sqlx_migrations").fetch_one(conn).await.expect("a version")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn old_and_new_records_get_one_leaf_each_although_a_table_is_locked() {
    let ground = Ground::server().await;
    // Like an older dealer, this dealer never advances the log.
    let mut old = House::with(ground.store().await, key(1), Decks::OsEntropy);
    run(&ground.url(), WITHOUT_LOG).await;
    old.sit(settings(), 3).await;
    old.whole_hand().await;
    let mut other = PgConnection::connect(&ground.url()).await.expect("the server");
    other.execute("BEGIN; LOCK wallet_records IN ROW EXCLUSIVE MODE").await.expect("as a slow writer");

    let is_done = Arc::new(AtomicBool::new(false));
    let plays = async {
        while !is_done.load(Ordering::Relaxed) {
            old.whole_hand().await;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        old.whole_hand().await;
        old.deal().await;
    };
    let unlocks = async {
        eventually("the fourth migration", async || version(&mut other).await >= 4).await;
        // Hold the lock for longer than the migration's lock timeout.
        tokio::time::sleep(Duration::from_millis(800)).await;
        assert_eq!(version(&mut other).await, 4);
        other.execute("COMMIT").await.expect("unlocked");
    };
    let migrates = async {
        let Migrated { from, to } = migrate(&PostgresSettings::new(&ground.url())).await.expect("migrated");
        assert!(from == 2 && to >= 6, "from {from} to {to}");
        let new = Log::new(ground.store().await, vec![KEY.clone()]);
        new.start().await.expect("started");
        is_done.store(true, Ordering::Relaxed);
        new
    };
    let ((), (), new) = tokio::join!(Box::pin(plays), unlocks, Box::pin(migrates));
    new.catch_up().await.expect("hashed");
    Logged::on_server(&ground.url()).await.is_complete();
    old.close().await;
    ground.reconcile().await;
}
