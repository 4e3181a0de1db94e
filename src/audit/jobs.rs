//! Splits an audit into jobs and runs them.
//!
//! With a shared database, several jobs run concurrently, so that the database keeps working while the audit computes.
//! All jobs run in one task, so the audit never uses more than one core. Findings are reported in job order.

use parking_lot::Mutex;

use super::context::Audit;
use super::log::LeafSeries;
use super::rows::PAGE;
use super::{Baselines, Finding, FindingLocation};
use crate::engine::PlayerId;
use crate::ledger::TableId;
use crate::record::{Hash, TableRecord};
use crate::store::{Row, Store, StoreError, StoredTable, StoredWallet, months};

/// The maximum number of orphans reported of each kind. An orphan is data whose hand, table or wallet is missing.
const MAX_ORPHANS: u32 = 100;

/// A check that can run independently of the others.
enum Job {
    Table(Box<Row<TableId, StoredTable>>),
    Wallet(Row<String, StoredWallet>),
    Envelopes,
    Orphans,
    UniqueEnds,
    Total,
    Tree,
    Queue,
    Seeds,
}

impl Audit<'_> {
    /// Checks one table, and returns its last hash.
    pub(super) async fn audit_one_table(&mut self, id: TableId) -> Result<Hash, StoreError> {
        let at = FindingLocation::table(id);
        let read_result = self.store.table(id).await;

        let mut hash = Hash::default();
        match self.report_if_corrupt(&at, read_result)? {
            Some(None) => {
                self.add_finding(Finding::Record { at, what: "there is no such table".to_owned() });
                // The log may still have leaves of the missing table.
                for series in [LeafSeries::Table(id), LeafSeries::Hands(id)] {
                    self.finish_sequence(self.leaf_sequence(series, 0), None).await?;
                }
            }
            found_or_corrupt => {
                // A table with a corrupt row is still replayed, without the row.
                let row = found_or_corrupt.flatten();
                self.add_table_to_totals(row.as_ref());
                hash = self.check_table(id, row.as_ref()).await?;
            }
        }

        self.report_lost_decks();
        self.excuse_clock_steps();
        self.check_exclusions().await?;

        // Computing the tree's root reads the leaves of all tables, so do it only if there are checkpoints to compare.
        let tree = (!self.scope.checkpoints.is_empty()).then_some(Job::Tree);
        self.run_jobs(tree.into_iter().chain([Job::Queue]).collect()).await?;
        self.report_unmatched_leaves().await?;
        Ok(hash)
    }

    /// Sets the progress total of a single-table audit, and adds the table's bank to the report's chips.
    fn add_table_to_totals(&mut self, row: Option<&StoredTable>) {
        // There is one stream for each hand, and one for the table.
        self.unreported.streams = row.map_or(0, |row| row.hands).saturating_add(1);
        if let Some(row) = row {
            let record = TableRecord::decode(&row.record.bytes).ok();
            let currency = record.map(|record| record.state.settings.currency).unwrap_or_default();
            self.report.add_chips(currency.as_str(), row.bank.into());
        }
    }

    /// Checks the whole database.
    pub(super) async fn audit_database(&mut self) -> Result<(), StoreError> {
        self.unreported.streams =
            count_streams(self.store).await.saturating_sub(self.starting_baselines().map_or(0, Baselines::hand_count));
        self.report_progress();

        // Report missing monthly partitions first, because a missing partition causes other findings that look like
        // fraud.
        let months = months::check_partitions_exist(self.store, months::ALL_HANDS).await;
        self.report_if_corrupt(&FindingLocation::default(), months)?;

        self.check_all_tables().await?;
        self.report_lost_decks();
        self.check_all_wallets().await?;
        self.report_missing_rows();

        let mut jobs = if self.reads_all_hands() { vec![Job::Envelopes, Job::Orphans] } else { Vec::new() };
        jobs.extend([Job::UniqueEnds, Job::Total, Job::Tree, Job::Queue]);
        jobs.extend(self.scope.keys.is_some().then_some(Job::Seeds));
        self.run_jobs(jobs).await?;

        self.check_staff_record_versions();
        self.check_seizures().await?;
        self.excuse_clock_steps();
        self.check_exclusions().await?;
        self.report_unmatched_leaves().await?;

        if self.reads_all_hands() {
            self.check_reports().await?;
        }
        Ok(())
    }

    async fn check_all_tables(&mut self) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.store.tables(after, PAGE).await;
            let page = self.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key);
            self.run_jobs(page.into_iter().map(|row| Job::Table(Box::new(row))).collect()).await?;
        }
    }

    async fn check_all_wallets(&mut self) -> Result<(), StoreError> {
        let mut after = None;
        loop {
            let page = self.store.wallets(after.as_deref(), PAGE).await;
            let page = self.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key.clone());
            self.run_jobs(page.into_iter().map(Job::Wallet).collect()).await?;
        }
    }

    /// Runs the jobs and merges their results. After an error, no new job starts, but the findings so far are kept.
    async fn run_jobs(&mut self, jobs: Vec<Job>) -> Result<(), StoreError> {
        let worker_count = match (self.store.is_shared(), self.scope.shares_store) {
            (false, _) => 1,
            (true, true) => 2,
            (true, false) => 4,
        };

        let waiting = Mutex::new(jobs.into_iter().enumerate());
        let done = Mutex::new(Vec::new());
        let take_next_job = || waiting.lock().next();
        let audit = &*self;
        let waiting_jobs = &waiting;
        let done_jobs = &done;

        // `join!` takes a fixed number of futures, so the workers above `worker_count` end at once.
        let worker = |worker_number: u8| async move {
            while worker_number <= worker_count
                && let Some((position, job)) = take_next_job()
            {
                let mut job_state = audit.new_job_state();
                let result = Box::pin(job_state.run_job(job)).await;
                job_state.report_progress();
                if result.is_err() {
                    // Empty the queue, so that no worker starts another job.
                    waiting_jobs.lock().by_ref().for_each(drop);
                }
                done_jobs.lock().push((position, job_state, result));
            }
        };
        tokio::join!(worker(1), worker(2), worker(3), worker(4));

        // Merge in the order of `jobs`, so that the report does not depend on which job finished first.
        let mut done = done.into_inner();
        let mut first_error = Ok(());
        done.sort_unstable_by_key(|(position, ..)| *position);
        for (_, job_state, result) in done {
            self.merge(job_state);
            first_error = first_error.and(result);
        }
        first_error
    }

    async fn run_job(&mut self, job: Job) -> Result<(), StoreError> {
        match job {
            Job::Table(table) => {
                let row = self.report_if_corrupt(&FindingLocation::table(table.key), table.row)?;
                self.check_table(table.key, row.as_ref()).await.map(|_| ())
            }
            Job::Wallet(Row { key, row }) => {
                let player = PlayerId::from_wallet_key(&key);
                let row = self.report_if_corrupt(
                    &player.clone().map_or_else(FindingLocation::default, FindingLocation::wallet),
                    row,
                )?;
                let Some(player) = player else { return Ok(()) };
                self.check_wallet(player, row.as_ref()).await
            }
            Job::Envelopes => self.check_all_deck_envelopes().await,
            Job::Orphans => self.report_orphaned_rows().await,
            Job::UniqueEnds => self.check_unique_end_numbers().await,
            Job::Total => self.check_chip_totals().await,
            Job::Tree => self.check_tree().await,
            Job::Queue => self.check_queued_leaves().await,
            Job::Seeds => self.check_all_seeds().await,
        }
    }

    async fn report_orphaned_rows(&mut self) -> Result<(), StoreError> {
        let strays = self.store.strays(MAX_ORPHANS).await;
        for stray in self.report_if_corrupt(&FindingLocation::default(), strays)?.unwrap_or_default() {
            self.add_finding(Finding::Stray(stray));
        }
        Ok(())
    }
}

/// Counts all tables, hands and wallets. Stops counting at a store error, which the audit itself will hit later.
async fn count_streams(store: &dyn Store) -> u64 {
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
