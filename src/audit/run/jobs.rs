//! Runs the jobs of an audit, and merges their results.
//!
//! With a shared database, several jobs run concurrently, so that the database keeps working while the audit computes.
//! All jobs run in one task, so the audit never uses more than one core. Findings are reported in job order.

use parking_lot::Mutex;

use crate::audit::checks::chips::check_chip_totals;
use crate::audit::checks::columns::hands::check_unique_end_numbers;
use crate::audit::checks::decks::envelopes::check_all_deck_envelopes;
use crate::audit::checks::decks::seeds::check_all_seeds;
use crate::audit::checks::log::orphans::check_queued_leaves;
use crate::audit::checks::log::tree::{HashedTree, check_tree};
use crate::audit::checks::missing::report_orphaned_rows;
use crate::audit::checks::unread_rows::{check_tournament_clocks, report_keys_out_of_range};
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{FindingLocation, Progress};
use crate::audit::replay::job::{Notes, ReplayJob, Shared};
use crate::audit::replay::table::check_table;
use crate::audit::replay::wallet::check_wallet;
use crate::ledger::{TableId, WalletKey};
use crate::store::{Row, Store, StoreError, StoredTable, StoredWallet};

/// A part of an audit that can run beside other jobs.
pub enum Job {
    Table(Box<Row<TableId, StoredTable>>),
    Wallet(Row<String, StoredWallet>),
    DeckEnvelopes,
    OrphanedRows,
    KeysOutOfRange,
    TournamentClocks,
    EndNumbers,
    ChipTotals,
    Tree,
    QueuedLeaves,
    Seeds,
}

/// The results of one job, or of all finished jobs.
#[derive(Default)]
pub struct JobResults {
    pub findings: Findings,
    pub notes: Notes,
    pub tree: Option<HashedTree>,
}

pub struct Runner<'a> {
    pub inputs: &'a Inputs<'a>,
    pub shared: &'a Shared<'a>,
}

impl Runner<'_> {
    pub fn new_replay<'a>(&'a self, results: &'a mut JobResults) -> ReplayJob<'a> {
        let JobResults { findings, notes, .. } = results;
        ReplayJob { inputs: self.inputs, shared: self.shared, findings, notes, unreported: Progress::default() }
    }

    pub async fn replay_all_tables(&self, results: &mut JobResults) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.inputs.store.tables(after, PAGE).await;
            let page = results.findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key);
            self.run_jobs(page.into_iter().map(|row| Job::Table(Box::new(row))).collect(), results).await?;
        }
    }

    pub async fn replay_all_wallets(&self, results: &mut JobResults) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.inputs.store.wallets(after.as_deref(), PAGE).await;
            let page = results.findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key.clone());
            self.run_jobs(page.into_iter().map(Job::Wallet).collect(), results).await?;
        }
    }

    /// Runs the jobs and merges their results. After an error, no new job starts, but the findings so far are kept.
    pub async fn run_jobs(&self, jobs: Vec<Job>, results: &mut JobResults) -> Result<(), StoreError> {
        let worker_count = match (self.inputs.store.is_shared(), self.inputs.scope.shares_store) {
            (false, _) => 1,
            (true, true) => 2,
            (true, false) => 4,
        };

        let waiting = Mutex::new(jobs.into_iter().enumerate());
        let done = Mutex::new(Vec::new());
        let take_next_job = || waiting.lock().next();
        let notes = &results.notes;
        let waiting_jobs = &waiting;
        let done_jobs = &done;

        // `join!` takes a fixed number of futures, so the workers above `worker_count` end at once.
        let worker = |worker_number: u8| async move {
            while worker_number <= worker_count
                && let Some((position, job)) = take_next_job()
            {
                let mut part = JobResults::default();
                let result = Box::pin(self.run_job(job, notes, &mut part)).await;
                if result.is_err() {
                    // Empty the queue, so that no worker starts another job.
                    waiting_jobs.lock().by_ref().for_each(drop);
                }
                done_jobs.lock().push((position, part, result));
            }
        };
        tokio::join!(worker(1), worker(2), worker(3), worker(4));

        // Merge in the order of `jobs`, so that the report does not depend on which job finished first.
        let mut done = done.into_inner();
        let mut first_error = Ok(());
        done.sort_unstable_by_key(|(position, ..)| *position);
        for (_, part, result) in done {
            results.findings.merge(part.findings);
            results.notes.merge(part.notes);
            results.tree = results.tree.take().or(part.tree);
            first_error = first_error.and(result);
        }
        first_error
    }

    /// Runs one job. `notes` come from earlier calls of `run_jobs`.
    async fn run_job(&self, job: Job, notes: &Notes, results: &mut JobResults) -> Result<(), StoreError> {
        let inputs = self.inputs;
        let findings = &mut results.findings;

        match job {
            Job::Table(table) => {
                let row = findings.report_if_corrupt(&FindingLocation::table(table.key), table.row)?;

                let mut replay = self.new_replay(results);
                let result = check_table(&mut replay, table.key, row.as_ref()).await;
                replay.report_progress();
                result.map(drop)
            }
            Job::Wallet(Row { key, row }) => {
                let player = WalletKey::parse(&key);
                let at = player.clone().map_or_else(FindingLocation::default, FindingLocation::wallet);
                let row = findings.report_if_corrupt(&at, row)?;
                let Some(player) = player else { return Ok(()) };

                let mut replay = self.new_replay(results);
                let result = check_wallet(&mut replay, player, row.as_ref(), &notes.leaves).await;
                replay.report_progress();
                result
            }
            Job::DeckEnvelopes => check_all_deck_envelopes(inputs, findings).await,
            Job::OrphanedRows => report_orphaned_rows(inputs, findings).await,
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

/// Counts all tables, hands and wallets. Stops counting at a store error, which the audit itself will hit later.
pub async fn count_streams(store: &dyn Store) -> u64 {
    let mut streams = 0_u64;
    let mut after = None;
    while let Ok(page) = store.tables(after, PAGE).await
        && let Some(last) = page.last()
    {
        after = Some(last.key);
        let hands = page.iter().filter_map(|table| table.row.as_ref().ok()).map(|table| table.hands);
        streams = hands.fold(streams + page.len() as u64, u64::saturating_add);
    }

    let mut after = None;
    while let Ok(page) = store.wallets(after.as_deref(), PAGE).await
        && let Some(last) = page.last()
    {
        after = Some(last.key.clone());
        streams += page.len() as u64;
    }
    streams
}
