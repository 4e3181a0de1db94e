//! A dealer catches up on an open hand by reading only the new records. The simulation tests compare the result with a
//! full load.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::FutureExt;
use futures_util::future::join_all;
use razz_dealer::internal::dealer::{DealerError, Decks, HandResponse};
use razz_dealer::internal::engine::{Action, TableCommand, Viewer};
use razz_dealer::internal::ledger::{Seq, TableId};
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, settings};
use support::wallet_of;

/// Plays the cheapest bet, call or check, so that the hand continues.
async fn stay_in(dealer: &TestDealer, hand: &HandResponse) -> HandResponse {
    let legal = &hand.view.legal;
    let offer = legal.offers().find(|offer| offer.action != Action::Fold).expect("an action");
    dealer.play(act(hand, legal.seat.expect("a turn"), offer.action)).await.expect("a legal action")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn only_table_change_or_corruption_triggers_full_reload() {
    let db = TestDb::postgres().await;
    let first = TestDealer::with_table(&db, settings(), 6).await;
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let second = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
    let loads = || store.hand_reads.load(Ordering::Relaxed);

    // Actions at the other dealer cause no further load.
    let mut hand = first.deal().await;
    for dealer in [&second, &first, &second, &first, &first, &first, &second, &first] {
        hand = stay_in(dealer, &hand).await;
    }
    assert_eq!(second.table().await.hand.expect("a hand").view, hand.view);
    assert_eq!(loads(), 1, "only its first call loads the hand");

    // A change to the table causes a second load.
    hand = stay_in(&first, &hand).await;
    let changed = first.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await;
    changed.expect("sits out");
    assert_eq!((second.table().await.tip, loads()), (first.table().await.tip, 2));

    // A damaged record is reported.
    let last = stay_in(&first, &hand).await.tip.seq.0;
    db.tamper(&format!("UPDATE hand_records SET bytes = hash WHERE seq = {last}")).await;
    let refusal = second.dealer.table(TABLE, &Viewer::Public).await.expect_err("a damaged record");
    assert_matches!(&refusal, DealerError::Corrupt(why) if why.contains("its hash does not match"));

    // Delete the record, so that the store is behind the first dealer's cache although its epoch is unchanged.
    db.tamper(&format!("DELETE FROM hand_records WHERE seq = {last}")).await;
    assert_eq!(first.table().await.hand.expect("a hand").tip, hand.tip);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn table_command_returns_the_hand_as_another_dealer_left_it() {
    let db = TestDb::postgres().await;
    let first = TestDealer::with_table(&db, settings(), 3).await;
    let second = TestDealer::open(&db, sealing_key(1)).await;
    second.dealer.deposit(wallet_of(&player(4)), chips(600), &context()).await.expect("a deposit");
    let mut hand = second.deal().await;

    for command in [
        TableCommand::TakeSeat { seat: None, player: player(4), chips: chips(500) },
        TableCommand::AddChips { player: player(4), chips: chips(100) },
        TableCommand::SetSittingOut { player: player(4), sitting_out: true },
        TableCommand::LeaveSeat { player: player(4), after_hand: false },
    ] {
        hand = stay_in(&first, &hand).await;
        let changed = second.change(command.clone()).await.expect("a change");
        assert_eq!(changed.table.hand.map(|hand| hand.tip), Some(hand.tip), "{command:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn batched_reads_give_each_caller_its_own_result() {
    let db = TestDb::postgres().await;
    let dealer = TestDealer::with_table(&db, settings(), 6).await;
    let mut hand = dealer.deal().await;
    for _ in 0..5 {
        hand = stay_in(&dealer, &hand).await;
    }
    let reads = dealer.store.parts().catch_up.expect("Postgres is shared");
    let unknown = TableId([9; 16]);
    let requests: Vec<_> = (1..=7).flat_map(|seen| [(TABLE, Seq(seen)), (unknown, Seq(seen))]).collect();
    let read = |&(table, seen): &(TableId, Seq)| reads.read_progress(table, hand.id, seen);

    // A caller that stops waiting must not take the others' results with it.
    _ = read(&requests[0]).now_or_never();
    for (&(table, seen), progress) in requests.iter().zip(join_all(requests.iter().map(read)).await) {
        let added = progress.expect("a read").map(|progress| progress.added.records);
        let added = added.map(|records| records.iter().map(|record| record.seq.0).collect::<Vec<_>>());
        let records_after_seen = (seen.0 + 1..=hand.tip.seq.0).collect();
        let expected = if table == TABLE { Some(records_after_seen) } else { None };
        assert_eq!(added, expected, "after {seen:?}");
    }
}
