//! Tests the support helpers whose bugs could weaken other tests or make them hang.

use std::time::Duration;

use razz_dealer::internal::store::Store;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TestDb, player};
use support::wait::{eventually_blocking, eventually_within};
use support::wallet_of;

const SHORT_TIMEOUT: Duration = Duration::from_millis(20);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn faulty_store_delegates_to_its_inner_store() {
    let db = TestDb::postgres().await;
    let store = FaultyStore::new(db.store().await, Fault::Block, 0);
    let parts = store.parts();
    assert!(parts.catch_up.is_some() && parts.heartbeat.is_some() && parts.months.is_some());
    let (epoch, _) = store.wallet(&wallet_of(&player(1))).await.expect("a wallet");
    store.confirm(epoch).await.expect("durable");
    store.close().await;
    store.confirm(epoch).await.expect_err("a closed store confirms nothing");
}

#[test]
#[should_panic(expected = "for a flush; last seen: a pair")]
fn eventually_times_out_and_reports_last_value() {
    eventually_blocking(SHORT_TIMEOUT, "a flush", || Err::<(), _>("a pair"));
}

#[tokio::test]
#[should_panic(expected = "for an answer")]
async fn eventually_times_out_when_its_check_hangs() {
    eventually_within(SHORT_TIMEOUT, "an answer", std::future::pending::<bool>).await;
}
