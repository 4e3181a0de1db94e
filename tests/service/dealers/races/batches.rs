//! Tests concurrent write batches from several dealers that contain the same hands.

use std::sync::Arc;

use razz_dealer::engine::Viewer;
use razz_dealer::lab::players::Bots;
use support::fleet::{Fleet, deadlocks, shut_down};
use tokio::task::JoinSet;

use super::{Answers, act, deal, next, seated, settled_at_once, table};

const DEALERS: usize = 3;
const TABLES: u8 = 40;

/// All dealers act in all hands concurrently, each in a different order, so their batches contain the same keys. The
/// batches must not deadlock, and exactly one dealer must win each turn.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn batches_with_the_same_hands_never_deadlock_and_lose_nothing() {
    let fleet = Fleet::fresh().await;
    let members = fleet.members(DEALERS, 53).await;
    for number in 1..=TABLES {
        seated(&members[0].dealer, number, settled_at_once()).await;
        deal(&members[0].dealer, number, 1).await;
    }
    let mut answers: Vec<Answers> = (1..=TABLES).map(|_| Answers::default()).collect();
    let (mut bots, mut rounds) = (Bots::new(53), 0);
    loop {
        // All dealers read the same state of each hand before any of them acts.
        let mut acts = Vec::new();
        for (place, member) in members.iter().enumerate() {
            let mut own = Vec::new();
            for number in 1..=TABLES {
                let hand =
                    member.dealer.table(table(number), &Viewer::Public).await.expect("a table").hand.expect("a hand");
                own.extend(next(&mut bots, &hand).map(|next| (Arc::clone(&member.dealer), number, next)));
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
            calls.spawn(async move { (number, act(&dealer, table(number), &next).await) });
        }
        for (number, answer) in calls.join_all().await {
            answers[usize::from(number) - 1].0.extend([answer]);
        }
        rounds += 1;
    }
    let (mut done, mut late) = (0, 0);
    for (number, answers) in (1..).zip(&answers) {
        let counts = answers.check(&*members[0].store, table(number)).await;
        (done, late) = (done + counts.0, late + counts.1);
    }
    println!("{done} actions done in {rounds} rounds, {late} too late");
    assert_eq!(late, (DEALERS - 1) * done, "of the dealers that act on the same state, one wins");
    shut_down(members).await;
    assert_eq!(deadlocks(&fleet).await, 0);
    fleet.reconcile().await;
}
