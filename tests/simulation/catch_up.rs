//! Checks that each table that a dealer catches up equals a full load taken at the same moment. All simulations make
//! this check. The runs in this file add failovers that lose acknowledged records, which the callers of the other runs
//! do not tolerate.

use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use futures_util::FutureExt;
use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, Seq, TableId};
use razz_dealer::internal::store::{CatchUp, Progress, Store, StoreError, StoredHand, StoredTable};
use tokio::task::{JoinSet, LocalSet};

use crate::caller::Caller;
use crate::fleet::{Fleet, STEP};
use crate::scheduler::SimulatedStore;
use crate::tables::TABLES;

/// Compares each caught-up table with a fully loaded one, for all dealers of a run.
#[derive(Default)]
pub struct CatchUpChecker {
    /// The rows that a full load would have returned at the time of the last completed catch-up read.
    rows: Mutex<Option<(StoredTable, StoredHand)>>,
    pub compared: AtomicU64,
    /// Whether to inject a bug that returns new records without their age.
    drops_age: AtomicBool,
}

impl CatchUpChecker {
    pub fn observe(self: &Arc<CatchUpChecker>, dealer: &Arc<Dealer>) {
        let checker = Arc::clone(self);
        let weak = Arc::downgrade(dealer);
        dealer.observe_catch_ups(move |caught_up| {
            let (table, hand) = checker.rows.lock().expect("no panic").take().expect("a read before each catch-up");
            let loaded =
                weak.upgrade().expect("a running dealer").table_from_rows(&table, &hand).now_or_never().flatten();
            assert_eq!(Some(caught_up), loaded, "a caught-up table differs from a loaded one");
            checker.compared.fetch_add(1, Ordering::Relaxed);
        });
    }
}

#[async_trait]
impl CatchUp for SimulatedStore {
    async fn read_progress(&self, table: TableId, hand: HandId, seen: Seq) -> Result<Option<Progress>, StoreError> {
        let read = async {
            let stored = self.store.table(table).await?;
            let latest = stored.as_ref().and_then(|stored| stored.latest).map_or(hand, |latest| latest.id);
            Ok((self.store.read_progress(table, hand, seen).await?, stored.zip(Some(self.store.hand(latest).await?))))
        };
        let (mut progress, rows) = self.read(read).await?;

        *self.checker.rows.lock().expect("no panic") = rows;
        if let Some(progress) = progress.as_mut().filter(|_| self.checker.drops_age.load(Ordering::Relaxed)) {
            progress.added.idle = std::time::Duration::ZERO;
        }
        Ok(progress)
    }
}

/// Runs three dealers at the cash tables. Returns the number of catch-ups and the number of lost commits.
fn run_with_failovers(seed: u64, drops_age: bool) -> (u64, usize) {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().expect("a runtime");
    LocalSet::new().block_on(&runtime, async {
        let fleet = Rc::new(Fleet::new(seed, 3));
        let mut dice = Dice::new(seed, 0);
        fleet.checker.drops_age.store(drops_age, Ordering::Relaxed);
        fleet.store.data().journal = Some(Vec::new());

        let mut callers = JoinSet::new();
        for (table, kind) in (1..).zip(&TABLES[..3]) {
            let mut caller = Caller::new(&fleet, seed, table, *kind);
            callers.spawn_local(async move { caller.play_with_data_loss(400).await });
        }

        let mut lost = 0;
        while !callers.is_empty() {
            tokio::time::advance(STEP).await;
            while let Some(ended) = callers.try_join_next() {
                ended.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
            }

            fleet.scheduler.step();
            let mut data = fleet.store.data();
            data.clock += 150;
            // Start the failovers only after 100 records, when all tables exist.
            if data.records > 100 && dice.below(150) == 0 {
                let commits = usize::try_from(dice.below(8)).expect("few");
                data.fail_over(commits);
                lost += commits;
            }
        }
        (fleet.checker.compared.load(Ordering::Relaxed), lost)
    })
}

#[test]
fn cached_table_matches_a_full_reload_after_failover() {
    for seed in 1..=support::sample::size("RAZZ_SIMULATION_FAILOVER_RUNS", 1, 5) {
        let (compared, lost) = run_with_failovers(seed, false);
        // `CatchUpChecker` made the comparisons. This only ensures that the run had enough of them.
        assert!(compared > 100 && lost > 20, "seed {seed} has only {compared} catch-ups and {lost} lost commits");
    }
}

#[test]
#[should_panic = "a caught-up table differs from a loaded one"]
fn catch_up_checker_detects_injected_bug() {
    let (seed, drops_age) = (1, true);
    run_with_failovers(seed, drops_age);
}
