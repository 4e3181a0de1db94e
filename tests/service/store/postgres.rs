//! Setup and tests that are specific to the Postgres store.

use std::time::Duration;

use razz_dealer::internal::engine::PlayerId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use sqlx::{Connection as _, PgConnection};
use support::database::Database;
use support::wait::eventually;
use support::wallet_of;

use super::SharedStore;

/// Opens a store on a new database.
pub(super) async fn fresh() -> (SharedStore, Database) {
    let database = Database::create().await;
    (database.store().await, database)
}

/// Transactions may commit in a different order from the one in which they numbered their hand ends. An export must not
/// move past a number whose transaction is still in progress.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn export_position_waits_for_uncommitted_hands() {
    let (store, database) = fresh().await;
    // One transaction takes number 1 and stays open. Another takes number 2 and commits.
    let mut slow = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    let begun = "BEGIN; LOCK TABLE hand_players IN ROW EXCLUSIVE MODE; SELECT nextval('hand_ends')";
    sqlx::raw_sql(begun).execute(&mut slow).await.expect("a number");
    let later = "INSERT INTO hand_players VALUES (razz_first_id(now()), 0, 0, 0, nextval('hand_ends'), 1, 'ann')";
    support::database::run(&database.owner_url(), later).await;

    let last_end = tokio::spawn({
        let store = std::sync::Arc::clone(&store);
        async move { store.last_end().await }
    });
    tokio::time::sleep(Duration::from_millis(200)).await;
    assert!(!last_end.is_finished(), "the end with this number may still come");

    sqlx::raw_sql("COMMIT").execute(&mut slow).await.expect("committed");
    assert_eq!(last_end.await.expect("joined"), Ok(2));
}

/// Clients can cancel calls at any rate. If each cancellation closed a connection, Postgres would spend most of its
/// time starting sessions.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn cancelled_read_keeps_its_connection() {
    let database = Database::create().await;
    // In pooler mode, the store opens no extra connection to listen for notifications.
    let settings = PostgresSettings { connections: 1, pooler: true, ..PostgresSettings::new(&database.dealer_url()) };
    let store = PostgresStore::open(settings).await.expect("a store");
    let ann = PlayerId::new("ann").expect("a name");
    store.wallet(&wallet_of(&ann)).await.expect("a wallet");

    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    let sessions = "SELECT array_agg(pid ORDER BY pid) FROM pg_stat_activity WHERE datname = $1 AND usename = 'dealer'";
    let sessions = || sqlx::query_scalar::<_, Vec<i32>>(sessions).bind(database.name());
    let before = sessions().fetch_one(&mut owner).await.expect("sessions");

    sqlx::raw_sql("BEGIN; LOCK TABLE wallets").execute(&mut owner).await.expect("a lock");
    let cancelled = tokio::time::timeout(Duration::from_millis(100), store.wallet(&wallet_of(&ann))).await;
    assert!(cancelled.is_err(), "it waits for the lock");
    sqlx::raw_sql("COMMIT").execute(&mut owner).await.expect("committed");
    store.wallet(&wallet_of(&ann)).await.expect("a wallet");

    assert_eq!(sessions().fetch_one(&mut owner).await.expect("sessions"), before);
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn closed_store_has_no_connections() {
    let database = Database::create().await;
    let store = database.connect().await;

    store.close().await;

    let mut observer = PgConnection::connect(&Database::server_url()).await.expect("a connection");
    // Postgres ends a session shortly after its connection closes, so poll the count.
    eventually("the end of all sessions", async || {
        let count = sqlx::query_scalar("SELECT count(*) FROM pg_stat_activity WHERE datname = $1");
        let count: i64 = count.bind(database.name()).fetch_one(&mut observer).await.expect("a number");
        count == 0
    })
    .await;
}
