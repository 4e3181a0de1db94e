//! Tests responses that are lost after the commit: the caller either gets `OUTCOME_UNKNOWN` or disconnects early. A
//! retry must return a response and change nothing.

use std::sync::Arc;

use razz_dealer::pb;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use support::database::Database;
use support::faults::{Fault, Faulty};
use support::requests::fresh;
use support::scene::Scene;
use support::wait::InTime;

use super::calls::change;
use super::repeats::{Calls, all_calls};

/// Removes hand IDs, timestamps, hashes and seeds from a response, because they differ between runs.
fn plain(answer: &str) -> String {
    let mut rest = answer.to_owned();
    for field in ["hand_id: \"", "_hash: [", "deck_root: [", "seed: [", "_time: Some("] {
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
async fn every_answer_is_had_by_a_repeat(store: Arc<dyn Store>) {
    let faulty = Arc::new(Faulty::new(store, Fault::AnswerLost, 0));
    let mut s = Scene::over(Arc::clone(&faulty) as Arc<dyn Store>).await;
    let mut done = Calls { lost_to: Some(faulty), ..Calls::default() };
    all_calls(&mut s, &mut done).await;
    let (mut twin, mut expected) = (Scene::start().await, Calls::default());
    all_calls(&mut twin, &mut expected).await;
    assert_eq!(done.all.len(), expected.all.len());
    for (done, expected) in done.all.iter().zip(&expected.all) {
        assert_eq!(plain(&done.answer), plain(&expected.answer), "{}", done.call.name);
    }
    assert_eq!(plain(&format!("{:?}", s.state().await)), plain(&format!("{:?}", twin.state().await)));
    s.stop().await;
    twin.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn an_answer_lost_over_a_file_is_had_by_a_repeat() {
    let folder = tempfile::tempdir().expect("a folder");
    let store = SqliteStore::open(&folder.path().join("lost.db")).await.expect("a store");
    every_answer_is_had_by_a_repeat(Arc::new(store)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn an_answer_lost_over_a_server_is_had_by_a_repeat() {
    let database = Database::fresh().await;
    every_answer_is_had_by_a_repeat(database.store().await).await;
}

/// Disconnects a caller while its action is being committed, and checks that other callers see the action and can
/// continue the hand.
async fn a_caller_that_goes_away_leaves_no_old_picture(store: Arc<dyn Store>) {
    let faulty = Arc::new(Faulty::new(store, Fault::DeathAfter, 0));
    let mut s = Scene::over(Arc::clone(&faulty) as Arc<dyn Store>).await;
    s.seat_three(pb::RulesPreset::Pokerstars, false).await;
    let dealt = s.deal().await;
    let act = s.choose(&dealt).expect("an act");
    let (call, id) = (change!(dealer.act(act)), fresh());
    faulty.next();
    tokio::select! {
        answer = call.send(&s, &id) => panic!("{answer:?}"),
        () = faulty.dies() => {}
    }
    let hand = s.latest().in_time("a read, which must not wait for that caller").await;
    assert_eq!(hand.seq, dealt.seq + 1, "the committed action is visible");
    let second = s.choose(&hand).expect("an act");
    let second = s.act(second).await;
    assert_eq!(second.seq, dealt.seq + 2);
    assert_eq!(call.send(&s, &id).await.expect("a repeat"), format!("{:?}", pb::ActResponse { hand: Some(second) }));
    s.stop().await;
}

#[tokio::test]
async fn a_caller_goes_away_over_a_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let store = SqliteStore::open(&folder.path().join("gone.db")).await.expect("a store");
    a_caller_that_goes_away_leaves_no_old_picture(Arc::new(store)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_caller_goes_away_over_a_server() {
    let database = Database::fresh().await;
    a_caller_that_goes_away_leaves_no_old_picture(database.store().await).await;
}

/// A retry returns the hand that the request specifies, even from a dealer that has not yet seen the next hand.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_repeat_at_a_dealer_that_is_behind_shows_the_hand_that_it_names() {
    let database = Database::fresh().await;
    let mut behind = Scene::over(database.store().await).await;
    let mut other = Scene::over(database.store().await).await;
    behind.seat_three(pb::RulesPreset::Pokerstars, true).await;
    let mut hand = behind.deal().await;
    let mut last = None;
    while let Some(act) = behind.choose(&hand) {
        hand = behind.act(act.clone()).await;
        last = Some(act);
    }
    assert_eq!(other.deal().await.hand_number, 2);
    assert_eq!(behind.act(last.expect("an act")).await, hand);
    behind.stop().await;
    other.stop().await;
}
