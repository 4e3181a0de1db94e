//! Tests the support helpers whose bugs could weaken other tests or make them hang.

use std::time::Duration;

use razz_dealer::store::Store;
use support::faults::{Fault, Faulty};
use support::house::{Ground, player};
use support::wait::{eventually_blocking, eventually_within};

const SHORT: Duration = Duration::from_millis(20);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_faulty_store_keeps_the_signed_log_and_the_check_of_durability() {
    let ground = Ground::server().await;
    let store = Faulty::new(ground.store().await, Fault::Waits, 0);
    let (log, parts) = (store.log().expect("the signed log"), store.parts());
    assert!(parts.log_audit.and(parts.reports).and(parts.webhooks).and(parts.wallet_lists).is_some());
    assert!(log.audit().and(log.reports()).and(log.webhooks()).and(store.wallet_lists()).is_some(), "older accessors");
    let (epoch, _) = store.wallet(&player(1)).await.expect("a wallet");
    store.confirm(epoch).await.expect("durable");
    store.close().await;
    store.confirm(epoch).await.expect_err("a closed store confirms nothing");
}

#[test]
#[should_panic(expected = "for a flush; last seen: a pair")]
fn a_wait_ends_and_says_what_it_saw() {
    eventually_blocking(SHORT, "a flush", || Err::<(), _>("a pair"));
}

#[tokio::test]
#[should_panic(expected = "for an answer")]
async fn a_wait_ends_although_its_check_hangs() {
    eventually_within(SHORT, "an answer", std::future::pending::<bool>).await;
}
