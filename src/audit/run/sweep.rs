//! Replays many tables at once, while their hands are read in the order of the disk.
//!
//! One reader goes through the hands in the order of their IDs, a range at a time. The first hand of a table starts
//! that table's replay on one of the threads, and each later hand is delivered to it. All replays therefore advance
//! together, and their other reads meet pages that are in the cache. The caller replays any table that the sweep leaves
//! out.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, OnceLock};

use futures_util::future::{BoxFuture, join};
use futures_util::stream::{self, FuturesUnordered};
use futures_util::{FutureExt, StreamExt};
use parking_lot::Mutex;
use tokio::sync::Semaphore;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::jobs::{JobResults, Runner, SweptTables, TableRow, join_on_threads};
use crate::audit::checks::decks::contents::check_envelope;
use crate::audit::context::Inputs;
use crate::audit::replay::inbox::{Delivery, Inbox, RangePermit};
use crate::audit::replay::prefetch::{Prefetched, unless_damaged};
use crate::ledger::{HandId, TableId};
use crate::store::{DealtHand, HandSweep, StoreError, SweptHand};

/// The ID after which hands are read, or `None` for all hands.
type After = Option<HandId>;

#[derive(Default)]
pub struct SweepResults {
    pub tables: SweptTables,
    /// The results that can be merged in any order.
    pub unordered: JobResults,
    /// The ID up to which there is no orphaned row of a hand, and no deck with a bad envelope.
    pub checked: Option<HandId>,
}

/// Replays the tables that have hands to check. After an error, the results have the findings so far.
pub async fn sweep_tables(runner: &Runner<'_>) -> (SweepResults, Result<(), StoreError>) {
    let (inputs, pace) = (runner.inputs, runner.inputs.scope.pace);
    let Some(reads) = inputs.store.parts().hand_sweep.filter(|_| pace.range > 0) else {
        return (SweepResults::default(), Ok(()));
    };

    let turns = (0..pace.threads).map(|_| Semaphore::new(inputs.jobs_per_thread())).collect();
    let (results, failure) = Default::default();
    let sweep = Sweep { runner, reads, turns, places: Semaphore::new(pace.tables), results, failure };

    // If more tables have played at once than may be replayed at once, the others get a further pass.
    let mut next = Some(last_checked_hand(inputs));
    let mut checked = None;
    while let Some(after) = next.filter(|_| sweep.failure.get().is_none()) {
        let pass = sweep.run_pass(after).await;
        checked.get_or_insert(pass.checked);
        next = pass.next_start;
    }

    let results = SweepResults { checked: checked.flatten(), ..sweep.results.into_inner() };
    (results, sweep.failure.into_inner().map_or(Ok(()), Err))
}

/// Returns the newest hand that an earlier audit has checked. The few older hands that it left are read singly.
fn last_checked_hand(inputs: &Inputs<'_>) -> Option<HandId> {
    let hands = inputs.starting_baselines()?.tables.values().map(|baseline| HandId(baseline.hand_id));
    let present = HandId::first_at(inputs.now());
    hands.filter(|hand| *hand < present).max()
}

struct Sweep<'a> {
    runner: &'a Runner<'a>,
    reads: &'a dyn HandSweep,
    /// For each thread, the turns of its replays.
    turns: Vec<Semaphore>,
    /// One permit for each replay that may be under way.
    places: Semaphore,
    results: Mutex<SweepResults>,
    /// The first error, which ends the reader and all replays.
    failure: OnceLock<StoreError>,
}

/// The hands of all tables between two IDs.
struct Range {
    after: After,
    last: HandId,
    /// The tables that have any hand in the range, even one that is not in `hands`.
    tables: BTreeSet<TableId>,
    hands: Vec<SweptHand>,
    /// Whether the range has no orphaned record or result, and no deck with a bad envelope.
    is_intact: bool,
    permit: RangePermit,
}

#[derive(Default)]
struct PassResult {
    /// As in [`SweepResults`].
    checked: Option<HandId>,
    /// Where another pass must begin, if one is needed.
    next_start: Option<After>,
}

impl Sweep<'_> {
    async fn run_pass(&self, after: After) -> PassResult {
        let pace = self.runner.inputs.scope.pace;
        let (threads, tasks): (Vec<_>, Vec<_>) = (0..pace.threads).map(|_| unbounded_channel()).unzip();
        let (sender, ranges) = unbounded_channel();
        let pass = Pass { sweep: self, threads, started: 0, inboxes: BTreeMap::new(), left_out: BTreeSet::new() };

        let mut result = PassResult::default();
        let lead = async { result = join(self.read_ranges(after, sender), pass.distribute(ranges)).await.1 };
        let futures = tasks.into_iter().map(|tasks| run_tasks(tasks).boxed()).chain([lead.boxed()]);
        join_on_threads(pace, futures.collect()).await;
        result
    }

    /// Reads the ranges after an ID, and sends them in order.
    async fn read_ranges(&self, after: After, sender: UnboundedSender<Range>) {
        let pace = self.runner.inputs.scope.pace;
        let concurrent_reads = pace.threads.div_ceil(2);
        let permits = &Arc::new(Semaphore::new(concurrent_reads + 2));

        // A damaged row ends the sweep, because the next ID is not known. The replays then read their own hands.
        let listed = stream::unfold(Some(after), |next| async move {
            let after = next.filter(|_| self.failure.get().is_none())?;
            let permit = Arc::new(Arc::clone(permits).acquire_owned().await.ok()?);
            let hands = self.unless_failed(self.reads.dealt_hands(after, pace.range).await)?;
            let last = hands.iter().map(|hand| hand.id).max()?;
            let next = (hands.len() == pace.range as usize).then_some(Some(last));
            Some((self.read_range(after, last, hands, permit).boxed(), next))
        });

        let mut ranges = listed.buffered(concurrent_reads).boxed();
        while let Some(range) = ranges.next().await
            && sender.send(range).is_ok()
        {}
    }

    async fn read_range(&self, after: After, last: HandId, dealt: Vec<DealtHand>, permit: RangePermit) -> Range {
        let tables = dealt.iter().map(|hand| hand.table).collect();
        let has_good_decks = dealt.iter().all(|hand| check_envelope(&hand.deck).is_ok());
        let read = self.unless_failed(self.reads.read_range(after, dealt).await).unwrap_or_default();
        Range { after, last, tables, hands: read.hands, is_intact: has_good_decks && read.has_no_strays, permit }
    }

    /// Returns `None` after an error. Damage is left to the replays, which report it at the right place.
    fn unless_failed<T>(&self, read: Result<T, StoreError>) -> Option<T> {
        unless_damaged(read).map_err(|error| self.failure.set(error)).ok()?
    }

    fn note_failure(&self, result: Result<(), StoreError>) {
        _ = result.map_err(|error| self.failure.set(error));
    }

    /// Keeps the results of a table. Most tables have no finding, and then only their ID is kept apart.
    fn keep_results(&self, table: TableId, part: JobResults) {
        let mut results = self.results.lock();
        if part.findings.is_silent() && part.notes.can_merge_in_any_order() {
            results.unordered.merge(part);
        } else {
            results.tables.insert(table, Some(Box::new(part)));
        }
    }
}

/// Runs the tasks of one thread concurrently.
async fn run_tasks(mut tasks: UnboundedReceiver<BoxFuture<'_, ()>>) {
    let mut running = FuturesUnordered::new();
    loop {
        tokio::select! {
            biased;
            Some(task) = tasks.recv() => running.push(task),
            Some(()) = running.next() => {}
            else => return,
        }
    }
}

/// Starts the replays of one pass, and gives each its hands.
struct Pass<'a> {
    sweep: &'a Sweep<'a>,
    threads: Vec<UnboundedSender<BoxFuture<'a, ()>>>,
    /// The number of tasks so far.
    started: usize,
    inboxes: BTreeMap<TableId, UnboundedSender<Delivery>>,
    /// The tables that this pass does not replay, because they had no place or no readable row.
    left_out: BTreeSet<TableId>,
}

impl<'a> Pass<'a> {
    async fn distribute(mut self, mut ranges: UnboundedReceiver<Range>) -> PassResult {
        let mut result = PassResult::default();
        let mut is_intact = true;

        while let Some(mut range) = ranges.recv().await {
            self.inboxes.retain(|_, inbox| !inbox.is_closed());
            if !self.start_replays(&mut range).await {
                result.next_start.get_or_insert(range.after);
            }
            // The check of orphans lists whole pages of them, so it must begin at the start if there are any.
            is_intact &= range.is_intact;
            result.checked = is_intact.then_some(range.last);

            let mut by_table = BTreeMap::<TableId, VecDeque<SweptHand>>::new();
            for hand in range.hands {
                by_table.entry(hand.table).or_default().push_back(hand);
            }
            for (table, hands) in by_table {
                if let Some(inbox) = self.inboxes.get(&table) {
                    _ = inbox.send(Delivery { hands, _range: Arc::clone(&range.permit) });
                }
            }
        }
        result
    }

    /// Starts the replays of the tables that are new in a range. Returns whether each of them had a place.
    async fn start_replays(&mut self, range: &mut Range) -> bool {
        let sweep = self.sweep;
        let new: Vec<TableId> = {
            let begun = &sweep.results.lock().tables;
            range.tables.iter().filter(|id| !begun.contains_key(id) && !self.left_out.contains(id)).copied().collect()
        };
        if new.is_empty() || sweep.failure.get().is_some() {
            return true;
        }

        let mut rows = sweep.unless_failed(sweep.reads.tables_by_id(&new).await).unwrap_or_default();
        rows.sort_by_key(|table| table.key);
        // A table that has two rows is replayed twice, so it is left to the caller too.
        let usable =
            rows.chunk_by(|one, next| one.key == next.key).filter(|same| same.len() == 1 && same[0].row.is_ok());
        let usable: BTreeSet<TableId> = usable.map(|same| same[0].key).collect();
        rows.retain(|table| usable.contains(&table.key));
        range.is_intact &= usable.len() == new.len();
        self.left_out.extend(new.into_iter().filter(|id| !usable.contains(id)));

        let limit = sweep.runner.inputs.scope.pace.small_table;
        let (small, large) = rows.into_iter().partition(|table| sweep.runner.size_of_table(table) <= limit);
        self.start_small_tables(small, &range.permit);
        let mut has_places = true;
        for table in large {
            has_places &= self.start_table(table);
        }
        has_places
    }

    /// Replays small tables in groups, which needs fewer statements. They read their hands again, from the cache.
    fn start_small_tables(&mut self, tables: Vec<TableRow>, range: &RangePermit) {
        let sweep = self.sweep;
        sweep.results.lock().tables.extend(tables.iter().map(|table| (table.key, None)));

        for group in sweep.runner.group_tables(tables) {
            let (runner, range) = (self.next_runner(), Arc::clone(range));
            let replay = async move {
                let _held = (range, sweep.turns[runner.thread].acquire().await);
                if sweep.failure.get().is_none() {
                    let keep = |table, part| sweep.keep_results(table, part);
                    sweep.note_failure(runner.replay_tables(group, SweptTables::new(), keep).await);
                }
            };
            _ = self.threads[runner.thread].send(replay.boxed());
        }
    }

    /// Returns whether the table had a place.
    fn start_table(&mut self, table: TableRow) -> bool {
        let (sweep, id) = (self.sweep, table.key);
        let Ok(place) = sweep.places.try_acquire() else {
            self.left_out.insert(id);
            return false;
        };
        sweep.results.lock().tables.insert(id, None);

        let runner = self.next_runner();
        let (sender, mut inbox) = Inbox::new(&sweep.turns[runner.thread], &sweep.failure);
        self.inboxes.insert(id, sender);
        let replay = async move {
            let _place = place;
            if inbox.wait_for_turn().await.is_ok() {
                let (part, result) = runner.replay_table(table, Prefetched::default(), Some(&mut inbox)).await;
                sweep.keep_results(id, part);
                sweep.note_failure(result);
            }
        };
        _ = self.threads[runner.thread].send(replay.boxed());
        true
    }

    /// Chooses the thread of the next task.
    fn next_runner(&mut self) -> Runner<'a> {
        self.started += 1;
        Runner { thread: self.started % self.threads.len(), ..*self.sweep.runner }
    }
}
