//! Tests concurrent write batches from several dealers that contain the same hands.

use std::sync::Arc;

use razz_dealer::internal::engine::Viewer;
use razz_dealer::internal::lab::players::Bots;
use support::fleet::{Fleet, count_deadlocks, shut_down};
use tokio::task::JoinSet;

use super::{ActionResults, create_seated_table, deal, next_action, settled_at_once, table_id, try_action};

const DEALERS: usize = 3;
const TABLES: u8 = 40;

/// All dealers act in all hands concurrently, each in a different order, so their batches contain the same keys. The
/// batches must not deadlock, and exactly one dealer must win each turn.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn overlapping_batches_neither_deadlock_nor_lose_actions() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(DEALERS, 53).await;
    for number in 1..=TABLES {
        create_seated_table(&members[0].dealer, number, settled_at_once()).await;
        deal(&members[0].dealer, number, 1).await;
    }

    let mut results: Vec<ActionResults> = (1..=TABLES).map(|_| ActionResults::default()).collect();
    let mut bots = Bots::new(53);
    let mut rounds = 0;
    loop {
        // All dealers read the same state of each hand before any of them acts.
        let mut acts = Vec::new();
        for (place, member) in members.iter().enumerate() {
            let mut own = Vec::new();
            for number in 1..=TABLES {
                let hand = member
                    .dealer
                    .table(table_id(number), &Viewer::Public)
                    .await
                    .expect("a table")
                    .hand
                    .expect("a hand");
                own.extend(next_action(&mut bots, &hand).map(|next| (Arc::clone(&member.dealer), number, next)));
            }
            match place {
                0 => {}
                1 => own.reverse(),
                _ => {
                    let half = own.len() / 2;
                    own.rotate_left(half);
                }
            }
            acts.extend(own);
        }
        if acts.is_empty() {
            break;
        }

        let mut calls = JoinSet::new();
        for (dealer, number, next) in acts {
            calls.spawn(async move { (number, try_action(&dealer, table_id(number), &next).await) });
        }
        for (number, result) in calls.join_all().await {
            results[usize::from(number) - 1].0.extend([result]);
        }
        rounds += 1;
    }

    let mut done = 0;
    let mut late = 0;
    for (number, results) in (1..).zip(&results) {
        let (accepted, rejected) = results.check_records(&*members[0].store, table_id(number)).await;
        done += accepted;
        late += rejected;
    }
    println!("{done} actions done in {rounds} rounds, {late} too late");
    assert_eq!(late, (DEALERS - 1) * done, "of the dealers that act on the same state, one wins");

    shut_down(members).await;
    assert_eq!(count_deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}
