//! Tests of hands that end while other dealers are sending actions or adding chips.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, TableRequest};
use razz_dealer::internal::engine::{Rejection, TableCommand, Viewer};
use razz_dealer::internal::lab::players::{Bots, Dice};
use razz_dealer::internal::store::{Store, StoreError};
use support::faults::{Fault, FaultyStore};
use support::fleet::{Fleet, count_deadlocks, shut_down};
use support::test_dealer::{TestDealer, chips, context, sealing_key, settings};
use support::wait::eventually;
use tokio::task::JoinSet;

use super::{ActionResults, create_seated_table, deal, next_action, player, settled_at_once, table_id};

const TABLES: u8 = 6;
const HANDS: u64 = 8;

/// One dealer voids the hand while two others play it out. The hand must end exactly once, and no action may be lost or
/// recorded after the end.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_action_is_lost_when_a_hand_is_voided_concurrently() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(3, 51).await;

    // Who wins a race depends on the machine, so play at new tables until each case has occurred.
    let (mut done, mut late, mut voided) = (0, 0, 0);
    for first_table in (1..u8::MAX - TABLES).step_by(TABLES.into()) {
        let mut tables = JoinSet::new();
        for number in first_table..first_table + TABLES {
            let dealers = [0, 1, 2].map(|member: usize| Arc::clone(&members[member].dealer));
            tables.spawn(async move {
                create_seated_table(&dealers[0], number, settled_at_once()).await;
                let mut results = [ActionResults::default(), ActionResults::default()];
                let mut dice = Dice::new(51, number.into());
                let mut voided = 0;

                for hand in 1..=HANDS {
                    deal(&dealers[usize::try_from(hand % 3).expect("small")], number, hand).await;
                    let [one, two] = &mut results;
                    let (mut first, mut second) = (Bots::new(hand), Bots::new(hand + 100));
                    let ((), (), is_voided) = tokio::join!(
                        one.play(&dealers[0], table_id(number), hand, &mut first),
                        two.play(&dealers[1], table_id(number), hand, &mut second),
                        void_after(&dealers[2], number, hand, Duration::from_millis(dice.below(60))),
                    );
                    voided += u32::from(is_voided);
                }
                (number, results, voided)
            });
        }

        for (number, results, voids) in tables.join_all().await {
            voided += voids;
            for results in &results {
                let (accepted, rejected) = results.check_records(&*members[0].store, table_id(number)).await;
                done += accepted;
                late += rejected;
            }
        }
        if done > 100 && late > 0 && voided > 0 {
            break;
        }
    }

    println!("{done} actions done, {late} too late, {voided} hands voided");
    assert!(done > 100 && late > 0 && voided > 0, "{done} actions done, {late} too late, {voided} hands voided");

    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}

/// Tries to void the hand after `pause`. Returns `false` if the hand was already settled.
async fn void_after(dealer: &Dealer, number: u8, hand: u64, pause: Duration) -> bool {
    tokio::time::sleep(pause).await;
    let void = TableRequest::Void { hand, reason: "a test".into() };
    match dealer.play(table_id(number), &context(), &void, &Viewer::Public).await {
        Ok(_) => true,
        Err(DealerError::Rejected { why: Rejection::HandSettled { .. }, .. }) => false,
        Err(error) => panic!("{error}"),
    }
}

/// Three dealers add chips at every table as fast as they can, while a fourth settles the hands. No settlement needs a
/// retry, because ending a hand depends only on the hand, not on the table.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn concurrent_rebuys_never_force_a_settlement_retry() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(3, 52).await;
    let store = Arc::new(FaultyStore::new(fleet.database.store().await, Fault::Block, 0));
    let test_dealer = TestDealer::with_store(Arc::clone(&store) as Arc<dyn Store>, sealing_key(1), Decks::OsEntropy);
    for number in 1..=TABLES {
        create_seated_table(&test_dealer.dealer, number, settings()).await;
        let mut hand = deal(&test_dealer.dealer, number, 1).await;
        let mut bots = Bots::new(number.into());
        while let Some(act) = next_action(&mut bots, &hand) {
            hand = test_dealer
                .dealer
                .play(table_id(number), &context(), &act, &Viewer::Public)
                .await
                .expect("a legal action");
        }
    }

    let ended = Arc::new(AtomicBool::new(false));
    let mut flood = JoinSet::new();
    let rebuys: Vec<Arc<AtomicU64>> = (1..=TABLES).map(|_| Arc::default()).collect();
    for (number, rebuys) in (1..).zip(&rebuys) {
        for place in 1..=3 {
            let dealer = Arc::clone(&members[usize::from(place) - 1].dealer);
            flood.spawn(rebuy(dealer, number, place, Arc::clone(&ended), Arc::clone(rebuys)));
        }
    }

    for (number, rebuys) in (1..).zip(&rebuys) {
        // Wait until the settling dealer's cached table is stale. The rebuys continue during the settlement.
        let before = rebuys.load(Ordering::Relaxed);
        eventually("three more rebuys", async || rebuys.load(Ordering::Relaxed) >= before + 3).await;
        let settle = TableRequest::Settle { hand: 1 };
        test_dealer.dealer.play(table_id(number), &context(), &settle, &Viewer::Public).await.expect("settled");
    }
    ended.store(true, Ordering::Relaxed);
    flood.join_all().await;

    assert_eq!(store.end_commits.load(Ordering::Relaxed), u64::from(TABLES), "each settlement was decided once");
    test_dealer.close().await;
    shut_down(members).await;
    fleet.reconcile().await;
}

/// Adds one chip at a time until `ended` is set, and counts the successes.
async fn rebuy(dealer: Arc<Dealer>, number: u8, place: u8, ended: Arc<AtomicBool>, count: Arc<AtomicU64>) {
    while !ended.load(Ordering::Relaxed) {
        let add = TableCommand::AddChips { player: player(number, place), chips: chips(1) };
        match dealer.change_table(table_id(number), add, &context()).await {
            Ok(_) => _ = count.fetch_add(1, Ordering::Relaxed),
            // This call repeatedly lost the race against other callers, or the wallet is empty.
            Err(DealerError::Busy | DealerError::Store(StoreError::Busy) | DealerError::BalanceTooLow { .. }) => {}
            Err(error) => panic!("{error}"),
        }
    }
}
