//! Tests that concurrent commits are isolated from each other.

use std::sync::Arc;

use razz_dealer::internal::ledger::Seq;
use razz_dealer::internal::store::{Commit, StoreError, TransferQuery, TransferScope};
use razz_dealer::internal::world::Stopwatch;
use support::model::{BuildCommit, Model, chips};
use support::wait::WithTimeout;
use tokio::task::JoinSet;

use super::{SharedStore, assert_matches_model};

/// Submits all `commits` concurrently, and returns the only one that succeeds. Checks that each of the others fails
/// with an error in `allowed_errors`.
async fn race_commits(
    store: &SharedStore,
    model: &Model,
    commits: Vec<Commit>,
    allowed_errors: &[StoreError],
) -> Commit {
    let mut racers = JoinSet::new();
    for commit in commits {
        let store = Arc::clone(store);
        let epoch = model.epoch;
        racers.spawn(async move { (store.commit(epoch, commit.clone()).await, commit) });
    }
    let (won, others): (Vec<_>, Vec<_>) = racers.join_all().await.into_iter().partition(|(outcome, _)| outcome.is_ok());

    for (outcome, _) in others {
        assert!(outcome.as_ref().is_err_and(|error| allowed_errors.contains(error)), "{outcome:?}");
    }
    assert_eq!(won.len(), 1, "more than one was accepted, or none");
    won.into_iter().next().expect("the winner").1
}

/// The kinds of command to race. The last two need an open hand.
const RACES: [(&str, BuildCommit); 6] = [
    ("change", |model, id| model.sit_out(1, id)),
    ("deposit", |model, id| model.deposit(1, id, 1)),
    ("buy-in", |model, id| model.add_chips(1, id, 1)),
    ("deal", Model::deal),
    ("act", Model::act),
    ("end", Model::void),
];

pub(super) async fn exactly_one_conflicting_commit_succeeds(store: SharedStore) {
    const RACERS: u32 = 16;
    for (number, (what, make)) in (1..).zip(RACES) {
        let mut model = Model::with_players(&*store, number, &[100, 100]).await;
        model.commit(&*store, model.deposit(1, "more", 100)).await.expect("deposited");
        if matches!(what, "act" | "end") {
            model.commit(&*store, model.deal("deal first")).await.expect("dealt");
        }

        let commits = (0..RACERS).map(|racer| make(&model, &format!("{what} {racer}"))).collect();
        let won = race_commits(&store, &model, commits, &[StoreError::Conflict]).await;
        model.apply(&won);

        assert_matches_model(&*store, &model).await;
    }

    // Race different kinds of command for the same sequence number.
    let mut model = Model::with_open_hand(&*store, 99).await;
    let commits = (0..RACERS).map(|racer| if racer % 2 == 0 { model.act("a") } else { model.void("v") }).collect();
    let won = race_commits(&store, &model, commits, &[StoreError::Conflict]).await;
    model.apply(&won);
    assert_matches_model(&*store, &model).await;
}

pub(super) async fn concurrent_duplicate_request_commits_once(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[100, 100]).await;
    for round in 0..40 {
        let id = format!("round {round}");
        // Two different commands share the ID: at the table in even rounds, and in a wallet in odd ones.
        let commits = if round % 2 == 0 {
            vec![model.sit_out(1, &id), model.sit_out(2, &id)]
        } else {
            vec![model.deposit(1, &id, 1), model.deposit(1, &id, 2)]
        };

        let allowed_errors = [StoreError::Conflict, StoreError::DuplicateRequest];
        let won = race_commits(&store, &model, commits, &allowed_errors).await;
        model.apply(&won);

        assert_matches_model(&*store, &model).await;
    }
}

/// In each round, all tables send one command concurrently. Most of the commands must be rejected.
pub(super) async fn rejected_commit_does_not_affect_concurrent_commits(store: SharedStore) {
    /// Each table sends each kind of command once.
    const KINDS_OF_COMMAND: usize = 7;
    const MORE_THAN_BALANCE: i64 = 5_000;
    let mut models = Vec::new();
    for number in 0..35 {
        models.push(Model::with_open_hand(&*store, number).await);
    }

    for round in 0..KINDS_OF_COMMAND {
        let mut sent = JoinSet::new();
        for (number, model) in models.iter().enumerate() {
            let id = format!("round {round}");
            let (commit, expected) = match (number + round) % KINDS_OF_COMMAND {
                0 => (model.act(&id), Ok(())),
                1 => (model.deposit(1, &id, 7), Ok(())),
                2 => (model.withdraw(1, &id, MORE_THAN_BALANCE), Err(StoreError::BalanceTooLow)),
                3 => (model.add_chips(1, &id, MORE_THAN_BALANCE), Err(StoreError::BalanceTooLow)),
                4 => (model.sit_out(1, "create"), Err(StoreError::DuplicateRequest)),
                5 => (with_extra_chip(model.void(&id)), Err(StoreError::RejectedChange(String::new()))),
                _ => (with_stale_seq(model.act(&id)), Err(StoreError::Conflict)),
            };
            let store = Arc::clone(&store);
            let epoch = model.epoch;
            sent.spawn(async move { (number, store.commit(epoch, commit.clone()).await, commit, expected) });
        }

        for (number, outcome, commit, expected) in sent.join_all().await {
            let both_corrupt = matches!(
                (&outcome, &expected),
                (Err(StoreError::RejectedChange(_)), Err(StoreError::RejectedChange(_)))
            );
            assert!(
                both_corrupt || outcome == expected,
                "table {number} in round {round}: {outcome:?}, not {expected:?}"
            );
            if outcome.is_ok() {
                models[number].apply(&commit);
            }
        }
    }

    for model in &models {
        assert_matches_model(&*store, model).await;
    }
}

/// Changes the end of a hand so that a player wins a chip that nobody put in.
fn with_extra_chip(mut commit: Commit) -> Commit {
    let Commit::End(end) = &mut commit else { panic!("not an end") };
    end.results[0].won += chips(1);
    commit
}

/// Gives an action a sequence number that is already in use.
fn with_stale_seq(mut commit: Commit) -> Commit {
    let Commit::Act(act) = &mut commit else { panic!("not an action") };
    act.record.seq = Seq(1);
    commit
}

/// A buy-in that exceeds the wallet's balance fails after the table has been written. Readers must not see that write.
pub(super) async fn uncommitted_writes_are_invisible(store: SharedStore) {
    let model = Model::with_players(&*store, 1, &[100]).await;

    let writer = {
        let store = Arc::clone(&store);
        let model = model.clone();
        tokio::spawn(async move {
            for round in 0..100 {
                let commit = model.add_chips(1, &format!("round {round}"), 5);
                assert_eq!(store.commit(model.epoch, commit).await, Err(StoreError::BalanceTooLow));
            }
        })
    };

    let mut reads = 0;
    while !writer.is_finished() || reads < 100 {
        let table = store.table(model.id).await.expect("a table").expect("the model's table");
        assert_eq!((table.record.tip(), table.chips), (model.tip, *model.table.chips()));
        reads += 1;
    }
    writer.await.expect("all were refused");
}

/// Eight players repeatedly add chips at one table while a reader pages through the table's transfers.
pub(super) async fn paging_skips_no_transfer_during_concurrent_writes(store: SharedStore) {
    const ROUNDS: usize = 20;
    let model = Model::with_players(&*store, 1, &[100; 8]).await;
    let mut writers = JoinSet::new();
    for seat in 1..=8 {
        let store = Arc::clone(&store);
        let mut model = model.clone();
        writers.spawn(async move {
            model.commit(&*store, model.deposit(seat, "more", 100)).await.expect("deposited");
            for round in 0..ROUNDS {
                while model.commit(&*store, model.add_chips(seat, &format!("{seat} {round}"), 1)).await.is_err() {
                    // Another writer committed first. The retry only needs the table's new tip.
                    model.tip = store.table(model.id).await.expect("a table").expect("the table").record.tip();
                }
            }
        });
    }

    let of_table = TransferQuery::all(TransferScope::Table(model.id));
    let mut after = Seq(0);
    let mut seen = 0;
    // Each of the eight players has one buy-in, and one transfer per round.
    while seen < 8 * (ROUNDS + 1) {
        // Poll without a pause, so that reads overlap the commits.
        let next_page = async {
            loop {
                let page = store.transfers(&of_table, Some(after), 3).await.expect("a page");
                if !page.is_empty() {
                    return page;
                }
            }
        };
        for transfer in next_page.with_timeout("the next transfer").await {
            let (table, seq) = transfer.transfer.kind.table().expect("a table");
            assert!(table == model.id && seq > after, "{seq:?} after {after:?}");
            (after, seen) = (seq, seen + 1);
        }
    }
    writers.join_all().await;

    let all = store.transfers(&of_table, None, 1_000).await.expect("all transfers");
    assert_eq!(all.len(), seen, "a transfer was skipped");
}

/// Also prints the elapsed time.
pub(super) async fn hands_at_many_tables_commit_concurrently(store: SharedStore) {
    let mut models = Vec::new();
    for number in 0..32 {
        models.push(Model::with_players(&*store, number, &[500, 500]).await);
    }

    let begun = Stopwatch::start();
    let mut callers = JoinSet::new();
    for mut model in models {
        let store = Arc::clone(&store);
        callers.spawn(async move {
            for _ in 0..4 {
                model.commit(&*store, model.deal("deal")).await.expect("dealt");
                model.play_out(&*store).await;
                model.commit(&*store, model.settle("settle")).await.expect("settled");
            }
            model
        });
    }
    let models = callers.join_all().await;
    println!("32 tables with 4 hands each in {:?}", begun.elapsed());

    for model in &models {
        assert_matches_model(&*store, model).await;
    }
}
