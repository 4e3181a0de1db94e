//! Runs the jobs of an audit, and merges their results.
//!
//! With a shared database, several jobs run concurrently, so that the database keeps working while the audit computes.
//! Findings are reported in job order, whatever the number of threads.

use std::collections::BTreeMap;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use tokio::runtime::{Handle, RuntimeFlavor};

use crate::audit::checks::chips::check_chip_totals;
use crate::audit::checks::columns::check_unique_end_numbers;
use crate::audit::checks::decks::contents::{check_all_deck_envelopes, check_all_seeds};
use crate::audit::checks::log::leaves::check_queued_leaves;
use crate::audit::checks::log::tree::{HashedTree, check_tree};
use crate::audit::checks::missing::report_orphaned_rows;
use crate::audit::checks::unread_rows::{check_tournament_clocks, report_keys_out_of_range};
use crate::audit::context::{Findings, Inputs, PAGE, Pace, Yielder};
use crate::audit::data::{FindingLocation, Progress};
use crate::audit::replay::inbox::Inbox;
use crate::audit::replay::job::{Notes, ReplayJob, Shared};
use crate::audit::replay::prefetch::{GROUP_SIZE, Prefetched, prefetch_tables, prefetch_wallets};
use crate::audit::replay::table::check_table;
use crate::audit::replay::wallet::check_wallet;
use crate::ledger::{HandId, TableId, WalletKey};
use crate::store::{Row, StoreError, StoredTable, StoredWallet};

pub type TableRow = Row<TableId, StoredTable>;

/// The tables that a sweep has replayed, each with the results that must still be merged in the order of the tables.
pub type SweptTables = BTreeMap<TableId, Option<Box<JobResults>>>;

/// A part of an audit that can run beside other jobs.
pub enum Job {
    /// Some tables, with the results that a sweep has for any of them.
    Tables(Group<TableRow>, SweptTables),
    Wallets(Group<Row<String, StoredWallet>>),
    /// These two skip the hands up to an ID.
    DeckEnvelopes(Option<HandId>),
    OrphanedRows(Option<HandId>),
    KeysOutOfRange,
    TournamentClocks,
    EndNumbers,
    ChipTotals,
    Tree,
    QueuedLeaves,
    Seeds,
}

/// The rows of tables or wallets that one job replays.
pub struct Group<T> {
    rows: Vec<T>,
    /// The number of records and hands to replay.
    size: u64,
}

/// The results of one job, or of all finished jobs.
#[derive(Default)]
pub struct JobResults {
    pub findings: Findings,
    pub notes: Notes,
    pub tree: Option<HashedTree>,
}

impl JobResults {
    pub fn merge(&mut self, part: JobResults) {
        self.findings.merge(part.findings);
        self.notes.merge(part.notes);
        self.tree = self.tree.take().or(part.tree);
    }
}

#[derive(Clone, Copy)]
pub struct Runner<'a> {
    pub inputs: &'a Inputs<'a>,
    pub shared: &'a Shared<'a>,
    /// The number of the thread that this runner works on.
    pub thread: usize,
}

impl Runner<'_> {
    pub fn new_replay<'a>(&'a self, results: &'a mut JobResults) -> ReplayJob<'a> {
        let JobResults { findings, notes, .. } = results;
        let (prefetched, unreported) = (Prefetched::default(), Progress::default());
        ReplayJob {
            inputs: self.inputs,
            shared: self.shared,
            thread: self.thread,
            findings,
            notes,
            prefetched,
            unreported,
        }
    }

    /// Replays the tables that are not in `swept`, and merges the results of all tables in their order.
    pub async fn replay_all_tables(&self, swept: &mut SweptTables, results: &mut JobResults) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.inputs.store.tables(after, PAGE).await;
            let page = results.findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key);

            let to_job = |group: Group<TableRow>| {
                let own = group.rows.iter().filter_map(|table| swept.remove_entry(&table.key)).collect();
                Job::Tables(group, own)
            };
            self.run_jobs(self.group_tables(page).into_iter().map(to_job).collect(), results).await?;
        }
    }

    /// Returns the number of records and hands to replay at a table.
    pub fn size_of_table(&self, Row { key, row }: &TableRow) -> u64 {
        let baseline = self.inputs.starting_baselines().and_then(|start| start.tables.get(key));
        let checked = baseline.map_or(0, |it| it.record.number.saturating_add(it.hand.number));
        row.as_ref().map_or(u64::MAX, |row| row.record.seq.0.saturating_add(row.hands).saturating_sub(checked))
    }

    pub fn group_tables(&self, tables: Vec<TableRow>) -> Vec<Group<TableRow>> {
        group_rows(tables, |table| self.size_of_table(table))
    }

    pub async fn replay_all_wallets(&self, results: &mut JobResults) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.inputs.store.wallets(after.as_deref(), PAGE).await;
            let page = results.findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key.clone());

            let groups = group_rows(page, |wallet| wallet.row.as_ref().map_or(u64::MAX, |row| row.tip.seq.0));
            self.run_jobs(groups.into_iter().map(Job::Wallets).collect(), results).await?;
        }
    }

    /// Runs the jobs and merges their results. After an error, no new job starts, but the findings so far are kept.
    pub async fn run_jobs(&self, jobs: Vec<Job>, results: &mut JobResults) -> Result<(), StoreError> {
        let pace = self.inputs.scope.pace;
        let threads = pace.threads.min(jobs.len());
        let waiting = Mutex::new(jobs.into_iter().enumerate());
        let done = Mutex::new(Vec::new());
        let take_next_job = || waiting.lock().next();
        let notes = &results.notes;
        let waiting_jobs = &waiting;
        let done_jobs = &done;

        let worker = |thread: usize| async move {
            while let Some((position, job)) = take_next_job() {
                let mut part = JobResults::default();
                let result = Box::pin(Runner { thread, ..*self }.run_job(job, notes, &mut part)).await;
                if result.is_err() {
                    // Empty the queue, so that no worker starts another job.
                    waiting_jobs.lock().by_ref().for_each(drop);
                }
                done_jobs.lock().push((position, part, result));
            }
        };
        let workers_of = |thread| join_all((0..self.inputs.jobs_per_thread()).map(|_| worker(thread))).boxed();
        join_on_threads(pace, (0..threads).map(workers_of).collect()).await;

        // Merge in the order of `jobs`, so that the report does not depend on which job finished first.
        let mut done = done.into_inner();
        let mut first_error = Ok(());
        done.sort_unstable_by_key(|(position, ..)| *position);
        for (_, part, result) in done {
            results.merge(part);
            first_error = first_error.and(result);
        }
        first_error
    }

    /// Passes the results of each table to `deliver`, in order. Replays those that are not in `swept`.
    pub async fn replay_tables(
        &self,
        group: Group<TableRow>,
        mut swept: SweptTables,
        mut deliver: impl FnMut(TableId, JobResults),
    ) -> Result<(), StoreError> {
        let ids: Vec<TableId> = group.rows.iter().map(|table| table.key).filter(|id| !swept.contains_key(id)).collect();
        let is_small = group.size <= GROUP_SIZE && !ids.is_empty();
        let mut prefetched = if is_small { prefetch_tables(self.inputs, &ids).await? } else { BTreeMap::new() };

        let mut yielder = Yielder::default();
        for table in group.rows {
            let id = table.key;
            if let Some(earlier) = swept.remove(&id) {
                if let Some(part) = earlier {
                    deliver(id, *part);
                }
                continue;
            }

            let (part, result) = self.replay_table(table, prefetched.remove(&id).unwrap_or_default(), None).await;
            deliver(id, part);
            result?;
            yielder.yield_periodically().await;
        }
        Ok(())
    }

    /// Each table has its own results, because the number of listed findings is limited for each.
    pub async fn replay_table(
        &self,
        Row { key, row }: TableRow,
        prefetched: Prefetched,
        inbox: Option<&mut Inbox<'_>>,
    ) -> (JobResults, Result<(), StoreError>) {
        let mut part = JobResults::default();
        let row = match part.findings.report_if_corrupt(&FindingLocation::table(key), row) {
            Ok(row) => row,
            Err(error) => return (part, Err(error)),
        };

        let mut replay = ReplayJob { prefetched, ..self.new_replay(&mut part) };
        let result = Box::pin(check_table(&mut replay, key, row.as_ref(), inbox)).await;
        replay.report_progress();
        (part, result.map(drop))
    }

    async fn replay_wallets(
        &self,
        group: Group<Row<String, StoredWallet>>,
        notes: &Notes,
        results: &mut JobResults,
    ) -> Result<(), StoreError> {
        let keys = group.rows.iter().filter_map(|wallet| WalletKey::parse(&wallet.key)).collect();
        let mut prefetched =
            if group.size <= GROUP_SIZE { prefetch_wallets(self.inputs, keys).await? } else { BTreeMap::new() };

        let mut yielder = Yielder::default();
        for Row { key, row } in group.rows {
            let key = WalletKey::parse(&key);
            let at = key.clone().map_or_else(FindingLocation::default, FindingLocation::wallet);
            let row = results.findings.report_if_corrupt(&at, row)?;
            let Some(key) = key else { continue };

            let mut part = JobResults::default();
            let prefetched = prefetched.remove(&key).unwrap_or_default();
            let mut replay = ReplayJob { prefetched, ..self.new_replay(&mut part) };
            let result = check_wallet(&mut replay, key, row.as_ref(), &notes.leaves).await;
            replay.report_progress();
            results.merge(part);
            result?;
            yielder.yield_periodically().await;
        }
        Ok(())
    }

    /// Runs one job. `notes` come from earlier calls of `run_jobs`.
    async fn run_job(&self, job: Job, notes: &Notes, results: &mut JobResults) -> Result<(), StoreError> {
        let inputs = self.inputs;
        let findings = &mut results.findings;

        match job {
            Job::Tables(group, swept) => self.replay_tables(group, swept, |_, part| results.merge(part)).await,
            Job::Wallets(group) => self.replay_wallets(group, notes, results).await,
            Job::DeckEnvelopes(checked) => check_all_deck_envelopes(inputs, findings, checked).await,
            Job::OrphanedRows(checked) => report_orphaned_rows(inputs, findings, checked).await,
            Job::KeysOutOfRange => report_keys_out_of_range(inputs, findings).await,
            Job::TournamentClocks => check_tournament_clocks(inputs, findings).await,
            Job::EndNumbers => check_unique_end_numbers(inputs, findings, notes.first_end).await,
            Job::ChipTotals => check_chip_totals(inputs, findings).await,
            Job::Tree => check_tree(inputs, findings).await.map(|tree| results.tree = tree),
            Job::QueuedLeaves => check_queued_leaves(inputs, findings).await,
            Job::Seeds => check_all_seeds(inputs, findings, notes.first_hand).await,
        }
    }
}

/// Puts consecutive rows into groups of at most `GROUP_SIZE`. A row that is larger than that has a group of its own.
fn group_rows<T>(rows: Vec<T>, size_of: impl Fn(&T) -> u64) -> Vec<Group<T>> {
    let mut groups: Vec<Group<T>> = Vec::new();
    for row in rows {
        let size = size_of(&row);
        match groups.last_mut().filter(|group| group.size.saturating_add(size) <= GROUP_SIZE) {
            Some(group) => {
                group.size += size;
                group.rows.push(row);
            }
            None => groups.push(Group { rows: vec![row], size }),
        }
    }
    groups
}

/// Awaits all `futures`, and returns their results in order. If the pace has several threads, each future gets one.
///
/// The futures borrow the audit's inputs, so they cannot be tasks. The caller's task is blocked until all have ended.
pub async fn join_on_threads<T: Send>(pace: Pace, futures: Vec<BoxFuture<'_, T>>) -> Vec<T> {
    let runtime = Handle::current();
    if pace.threads == 1 || futures.len() <= 1 || runtime.runtime_flavor() != RuntimeFlavor::MultiThread {
        return join_all(futures).await;
    }

    tokio::task::block_in_place(|| {
        std::thread::scope(|scope| {
            let threads: Vec<_> = futures.into_iter().map(|future| scope.spawn(|| runtime.block_on(future))).collect();
            threads.into_iter().map(|thread| thread.join().unwrap_or_else(|it| std::panic::resume_unwind(it))).collect()
        })
    })
}
