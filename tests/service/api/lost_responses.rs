//! Tests responses that are lost after the commit: the caller either gets `OUTCOME_UNKNOWN` or disconnects early. A
//! retry must return a response and change nothing.

use std::sync::Arc;

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::pb;
use support::database::Database;
use support::faults::{Fault, FaultyStore};
use support::requests::fresh_id;
use support::test_server::TestServer;
use support::wait::WithTimeout;

use super::calls::change;
use super::retries::{CallLog, send_all_commands};

/// Removes IDs, timestamps, hashes and seeds from a response, because they differ between runs.
fn strip_volatile_fields(response: &str) -> String {
    let mut rest = response.to_owned();
    for field in ["hand_id: \"", "_hash: [", "deck_root: [", "seed: [", "time: Some(", "request_id: \""] {
        let end = match field.chars().last() {
            Some('[') => ']',
            Some('(') => ')',
            _ => '"',
        };
        let mut parts = rest.split(field);
        let first = parts.next().unwrap_or_default().to_owned();
        rest = parts.fold(first, |all, part| all + field + part.split_once(end).expect("the end of a value").1);
    }
    rest
}

/// Drops the first response to every command, and checks that the retries get the same responses as from a server
/// without faults.
async fn check_retries_after_lost_responses(store: Arc<dyn Store>) {
    let faulty = Arc::new(FaultyStore::new(store, Fault::ResponseLost, 0));
    let mut server = TestServer::with_store(Arc::clone(&faulty) as Arc<dyn Store>).await;
    let mut done = CallLog { lossy_store: Some(faulty), ..CallLog::default() };
    send_all_commands(&mut server, &mut done).await;

    let mut twin = TestServer::start().await;
    let mut expected = CallLog::default();
    send_all_commands(&mut twin, &mut expected).await;

    assert_eq!(done.all.len(), expected.all.len());
    for (done, expected) in done.all.iter().zip(&expected.all) {
        assert_eq!(
            strip_volatile_fields(&done.response),
            strip_volatile_fields(&expected.response),
            "{}",
            done.call.name
        );
    }
    assert_eq!(
        strip_volatile_fields(&format!("{:?}", server.snapshot().await)),
        strip_volatile_fields(&format!("{:?}", twin.snapshot().await))
    );

    server.stop().await;
    twin.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn retry_after_lost_response_succeeds_on_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    let store = SqliteStore::open(&folder.path().join("lost.db")).await.expect("a store");
    check_retries_after_lost_responses(Arc::new(store)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn retry_after_lost_response_succeeds_on_postgres() {
    let database = Database::create().await;
    check_retries_after_lost_responses(database.store().await).await;
}

/// Disconnects a caller while its action is being committed, and checks that other callers see the action and can
/// continue the hand.
async fn check_action_survives_caller_disconnect(store: Arc<dyn Store>) {
    let faulty = Arc::new(FaultyStore::new(store, Fault::HangAfter, 0));
    let mut server = TestServer::with_store(Arc::clone(&faulty) as Arc<dyn Store>).await;
    server.seat_three(pb::RulesPreset::Pokerstars, false).await;
    let dealt = server.deal().await;
    let act = server.choose_action(&dealt).expect("an act");
    let call = change!(dealer.act(act));
    let id = fresh_id();

    faulty.fail_next_commit();
    tokio::select! {
        response = call.send(&server, &id) => panic!("{response:?}"),
        () = faulty.wait_for_fault() => {}
    }

    let hand = server.latest_hand().with_timeout("a read, which must not wait for that caller").await;
    assert_eq!(hand.seq, dealt.seq + 1, "the committed action is visible");

    let second = server.choose_action(&hand).expect("an act");
    let second = server.act(second).await;
    assert_eq!(second.seq, dealt.seq + 2);
    assert_eq!(
        call.send(&server, &id).await.expect("a repeat"),
        format!("{:?}", pb::ActResponse { hand: Some(second) })
    );
    server.stop().await;
}

#[tokio::test]
async fn action_is_visible_after_caller_disconnects_on_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    let store = SqliteStore::open(&folder.path().join("gone.db")).await.expect("a store");
    check_action_survives_caller_disconnect(Arc::new(store)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn action_is_visible_after_caller_disconnects_on_postgres() {
    let database = Database::create().await;
    check_action_survives_caller_disconnect(database.store().await).await;
}

/// A retry returns the hand that the request specifies, even from a dealer that has not yet seen the next hand.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_with_a_stale_cache_handles_retries_correctly() {
    let database = Database::create().await;
    let mut behind = TestServer::with_store(database.store().await).await;
    let mut other = TestServer::with_store(database.store().await).await;
    behind.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let mut hand = behind.deal().await;
    let mut last = None;
    while let Some(act) = behind.choose_action(&hand) {
        hand = behind.act(act.clone()).await;
        last = Some(act);
    }

    assert_eq!(other.deal().await.hand_number, 2);
    assert_eq!(behind.act(last.expect("an act")).await, hand);

    behind.stop().await;
    other.stop().await;
}
