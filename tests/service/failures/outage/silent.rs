//! Tests for idle database connections that stop responding while new ones still work, as when a firewall drops their
//! state.

use std::time::Duration;

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::database::Database;
use support::relay::{Relay, host_and_port};
use support::test_dealer::{TABLE, player};
use support::wait::eventually;
use support::wallet_of;
use tokio::time::timeout;

/// Waits until a notification sent by `from` reaches `to`.
async fn wait_for_notification(from: &PostgresStore, to: &PostgresStore) {
    // Discard any earlier notification.
    let _ = timeout(Duration::from_millis(200), to.announced()).await;
    eventually("an announcement", async || {
        // Polling signals to the other stores that this store has watchers.
        let _ = to.moved(&[]).await;
        from.announce(TABLE);
        timeout(Duration::from_millis(200), to.announced()).await.is_ok()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn unresponsive_database_connections_are_replaced() {
    let database = Database::create().await;
    let relay = Relay::start(host_and_port(&database.dealer_url())).await;
    let settings = PostgresSettings::new(&relay.proxied_url(&database.dealer_url()));
    let settings = PostgresSettings { statement_timeout: Duration::from_secs(1), ..settings };
    let watching = PostgresStore::open(settings).await.expect("a store");
    let playing = database.connect().await;
    wait_for_notification(&playing, &watching).await;
    let (epoch, _) = watching.wallet(&wallet_of(&player(1))).await.expect("a wallet");

    // From now on, the existing connections get no response.
    relay.restore_for_new_connections();

    // This commit finds an unresponsive connection in the pool, and must open a new one.
    watching.confirm(epoch).await.expect("confirmed");
    wait_for_notification(&playing, &watching).await;

    playing.close().await;
    watching.close().await;
}
