//! Tests an audit of a distant Postgres server.

use std::time::Duration;

use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::database::Database;
use support::relay::{Relay, host_and_port};

use super::played_db::play_history;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn late_packet_does_not_end_an_audit() {
    let database = Database::create().await;
    play_history(&*database.store().await).await;
    let relay = Relay::start(host_and_port(&database.dealer_url())).await;
    let store = PostgresStore::open(PostgresSettings::new(&relay.proxied_url(&database.dealer_url()))).await;
    let store = store.expect("a store");

    // This statement is in the transaction of a slow read.
    relay.delay_once(b"FROM wallet_records WHERE seq < 1", Duration::from_millis(1_500));
    let result = razz_dealer::audit::reconcile_with_warnings(&store, None, &mut |_| {}).await;

    assert!(relay.has_delayed());
    assert_eq!(result.expect("a whole audit").result.findings, []);
}
