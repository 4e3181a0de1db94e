//! Tests what one call to `Log::run_once` reports when leaves are queued, or the database changes between its reads.

use std::sync::Arc;

use razz_dealer::internal::store::Link;
use razz_dealer::internal::tlog::{Log, LogError, Progress};

use crate::memory::{Data, MemoryStore};
use crate::scheduler::{Scheduler, SimulatedStore};

/// The number of leaves that one turn appends or hashes at most.
const BATCH: usize = 10_000;
/// With this seed, the scheduler injects no fault into the few calls of one turn.
const SEED: u64 = 1;

type Change = fn(&mut Data);

/// Runs a turn on a log with `queued` leaves in its queue. Each change has the number of store calls before it.
async fn run_turn(queued: usize, changes: &[(u32, Change)]) -> Result<Progress, LogError> {
    let store = Arc::new(MemoryStore::default());
    store.data().log.queue = vec![Vec::new(); queued];
    let scheduler = Arc::new(Scheduler::new(SEED));
    let connection = SimulatedStore {
        link: Link::default(),
        store: store.clone(),
        scheduler: scheduler.clone(),
        checker: Arc::default(),
    };
    let turn = tokio::spawn(async { Log::new(Arc::new(connection), Vec::new()).run_once().await });

    let mut released = 0;
    while !turn.is_finished() {
        // The released call runs only when this task yields, so it sees the change.
        if scheduler.step() {
            if let Some((_, change)) = changes.iter().find(|(calls, _)| *calls == released) {
                change(&mut store.data());
            }
            released += 1;
        }
        tokio::task::yield_now().await;
    }
    turn.await.expect("a turn")
}

#[tokio::test]
async fn turn_is_done_only_if_no_leaves_are_left() {
    // A turn's first call finds the leaves in the queue, and its second call appends them.
    let other_dealer_appends: (u32, Change) = (1, |data| _ = data.log.append(u32::MAX));
    let leaf_is_queued: (u32, Change) = (2, |data| data.log.queue.push(Vec::new()));
    // Each case has the number of queued leaves, the changes during the turn, and its result.
    let cases = [
        (BATCH - 1, &[][..], Progress::Done),
        (BATCH + 1, &[], Progress::Backlog),
        (BATCH, &[other_dealer_appends], Progress::Done),
        (BATCH + 1, &[other_dealer_appends], Progress::Backlog),
        (1, &[other_dealer_appends, leaf_is_queued], Progress::Blocked),
    ];

    for (row, (queued, changes, expected)) in cases.into_iter().enumerate() {
        assert_eq!(run_turn(queued, changes).await, Ok(expected), "row {row}");
    }
}

#[tokio::test]
async fn leaf_that_disappears_during_a_turn_is_a_fork_unless_the_database_has_failed_over() {
    /// A turn reads the state, appends the queued leaves, and reads the state again.
    const CALLS_BEFORE_HASHING: u32 = 3;
    let fail_over: Change = |data| {
        data.epoch.0 += 1;
        data.log.fail_over();
    };
    let cases: [(u32, Change, _); 3] = [
        (CALLS_BEFORE_HASHING, |data| data.log.leaves.clear(), Err(LogError::Forked("leaf 0 is missing".to_owned()))),
        (CALLS_BEFORE_HASHING, fail_over, Ok(Progress::Blocked)),
        (CALLS_BEFORE_HASHING + 1, fail_over, Ok(Progress::Blocked)),
    ];

    for (calls, change, expected) in cases {
        assert_eq!(run_turn(1, &[(calls, change)]).await, expected, "after {calls} calls");
    }
}
