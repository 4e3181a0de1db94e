//! Tests a failover to a server that lacks the latest commits. A dealer may still have the lost records in its cache,
//! and must never base a commit on them.

use std::assert_matches;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, HandResponse, RequestContext, TableRequest};
use razz_dealer::internal::engine::{Action, TableCommand, Viewer};
use razz_dealer::internal::store::Store;
use support::database::{Cluster, Database};
use support::test_dealer::{self, TestDealer, chips, context, sealing_key, settings};
use support::wallet_of;

use super::{create_seated_table, deal, player, table_id};

/// Table numbers. Each table tests one kind of request after the failover.
const ACT: u8 = 1;
const END: u8 = 2;
const DEAL: u8 = 3;
const CHANGE: u8 = 4;
/// The table at which a lost action is retried, with no other action in between.
const RETRY: u8 = 5;
/// The table at which a lost action is retried after another action has taken its place.
const LATE_RETRY: u8 = 6;
/// The table at which a hand is lost, and a new hand reuses its number.
const LOST_HAND: u8 = 7;

/// Copies the data directory of the Postgres server, which must be stopped.
fn copy_data_dir(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-a").args([from, to]).status().expect("cp starts");
    assert!(copied.success(), "{} was not copied", from.display());
}

/// Performs `action` for the player whose turn it is.
async fn act(dealer: &Dealer, number: u8, hand: &HandResponse, action: Action) -> HandResponse {
    let seat = hand.view.legal.seat.expect("somebody's turn");
    dealer
        .play(table_id(number), &context(), &test_dealer::act(hand, seat, action), &Viewer::Public)
        .await
        .expect("a legal action")
}

async fn void(dealer: &Dealer, number: u8, reason: &str) {
    let void = TableRequest::Void { hand: 1, reason: reason.into() };
    dealer.play(table_id(number), &context(), &void, &Viewer::Public).await.expect("voided");
}

async fn add_chips(dealer: &Dealer, count: i64) {
    let add = TableCommand::AddChips { player: player(CHANGE, 1), chips: chips(count) };
    dealer.change_table(table_id(CHANGE), add, &context()).await.expect("chips");
}

/// Writes the records that the failover loses, or as many different ones to replace them: an action after the bring-in,
/// the end of a hand, a table change and a new hand.
async fn write_diverging_records(
    dealer: &Dealer,
    opened: &[HandResponse],
    action: Action,
    reason: &str,
    count: i64,
) -> Vec<HandResponse> {
    let mut hands = Vec::new();
    for (number, hand) in [ACT, END].into_iter().zip(opened) {
        hands.push(act(dealer, number, hand, action).await);
    }
    void(dealer, DEAL, reason).await;
    add_chips(dealer, count).await;
    void(dealer, LOST_HAND, reason).await;
    hands.push(deal(dealer, LOST_HAND, 2).await);
    hands
}

fn dealer_with_store(store: Arc<dyn Store>) -> TestDealer {
    TestDealer::with_store(store, sealing_key(1), Decks::OsEntropy)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn commits_never_build_on_records_lost_in_failover() {
    let cluster = Cluster::start();
    let database: Database = cluster.create_database().await;
    let data = cluster.folder().join("data");
    let saved = cluster.folder().join("saved");
    let ahead = dealer_with_store(database.store().await);
    let mut opened = Vec::new();
    for number in [ACT, END, DEAL, CHANGE, RETRY, LATE_RETRY, LOST_HAND] {
        create_seated_table(&ahead.dealer, number, settings()).await;
        let dealt = deal(&ahead.dealer, number, 1).await;
        opened.push(act(&ahead.dealer, number, &dealt, Action::BringIn).await);
    }

    // Save the state to which the failover returns.
    cluster.crash();
    copy_data_dir(&data, &saved);
    cluster.restart();
    // Give the writers time to notice the restart, so that it does not make the commits below fail.
    tokio::time::sleep(Duration::from_millis(2_500)).await;

    let (lost_rebuy, replacing_rebuy, final_rebuy) = (5, 7, 11);
    let lost = write_diverging_records(&ahead.dealer, &opened, Action::Call, "lost", lost_rebuy).await;
    assert_eq!(lost[0].tip.seq.0, 3, "the deal, the bring-in and the call");
    let retry_context = context();
    let mut calls = Vec::new();
    for number in [RETRY, LATE_RETRY] {
        let hand = &opened[usize::from(number) - 1];
        let call = test_dealer::act(hand, hand.view.legal.seat.expect("somebody's turn"), Action::Call);
        ahead.dealer.play(table_id(number), &retry_context, &call, &Viewer::Public).await.expect("a legal action");
        calls.push(call);
    }

    // Fail over. Another dealer then writes different records in place of the lost ones.
    cluster.crash();
    std::fs::remove_dir_all(&data).expect("removed");
    copy_data_dir(&saved, &data);
    cluster.restart();

    let other = dealer_with_store(database.store().await);
    let instead = write_diverging_records(&other.dealer, &opened, Action::Fold, "instead", replacing_rebuy).await;
    assert_eq!(instead[0].tip.seq.0, 3, "as many records as were lost");
    act(&other.dealer, LATE_RETRY, &opened[usize::from(LATE_RETRY) - 1], Action::Fold).await;
    tokio::time::sleep(Duration::from_millis(2_500)).await;

    // The platform retries acknowledged actions that were lost. Each is either executed again or rejected as too late.
    let again = ahead.dealer.play(table_id(RETRY), &retry_context, &calls[0], &Viewer::Public).await;
    assert_eq!(again.expect("carried out again").tip.seq.0, 3);
    let late = ahead.dealer.play(table_id(LATE_RETRY), &retry_context, &calls[1], &Viewer::Public).await;
    assert_matches!(late, Err(DealerError::HandChanged { .. }));

    // All of these requests would be valid in the first dealer's stale cache.
    assert_eq!(instead[0].view.legal.seat, lost[0].view.legal.seat);
    let acted = act(&ahead.dealer, ACT, &lost[0], Action::Call).await;
    assert_eq!(acted.tip.seq.0, 4);
    void(&ahead.dealer, END, "after").await;
    let dealt = ahead.dealer.play(table_id(DEAL), &context(), &TableRequest::Deal { hand: 2 }, &Viewer::Public).await;
    assert_eq!(dealt.expect("dealt").view.number, 2);
    add_chips(&ahead.dealer, final_rebuy).await;

    // A request for the lost hand must not reach the new hand with the same number.
    let named = RequestContext { hand: Some(lost[2].id), ..context() };
    let to_lost = TableRequest::Void { hand: 2, reason: "it was lost".into() };
    let result = ahead.dealer.play(table_id(LOST_HAND), &named, &to_lost, &Viewer::Public).await;
    assert_matches!(result, Err(DealerError::HandUnknown(id)) if id == lost[2].id);

    let wallet = other.dealer.wallet(&wallet_of(&player(CHANGE, 1))).await.expect("a wallet");
    assert_eq!(wallet.balance, 500 - replacing_rebuy - final_rebuy, "the lost rebuy is not charged");
    // Reconciling would detect any record that is chained to a lost one.
    let reconciled = support::audits::reconcile(&*other.store, None).await;
    assert_eq!(reconciled.findings, []);
    ahead.close().await;
    other.close().await;
}
