//! Audits the database: checks that it is consistent, and that its signed log matches external checkpoints. An audit
//! only reads, and trusts nothing merely because it is stored.
//!
//! Play can continue during an audit. The row of a table or wallet is a snapshot of its state. The audit replays the
//! records up to that snapshot, and those records never change.

mod baselines;
mod cases;
mod clock_steps;
mod conduct;
mod context;
mod currency;
mod deck;
mod exclusions;
mod finding;
mod hand;
mod hand_columns;
mod incremental;
mod jobs;
mod log;
mod lost_decks;
mod report;
mod reports;
mod resume;
mod rows;
mod seeds;
mod staff;
mod stops;
mod table;
mod times;
mod wallet;

use parking_lot::Mutex;

pub(crate) use baselines::{CHECKS_VERSION, MIN_CHECKS_VERSION, StaffRecordVersion, TableBaseline, WalletBaseline};
pub use finding::{Finding, FindingLocation};
pub(crate) use lost_decks::{LOST_DECKS, OpenedDecks, UNCHECKED_DECKS};
#[doc(hidden)]
pub use report::{Coverage, LogFinding, Report, Scope, Witness};
#[doc(hidden)]
pub use {baselines::Baselines, incremental::Extent};
pub(crate) use {reports::REBUILD_REPORTS, seeds::SEED_DAYS};

use crate::ledger::TableId;
use crate::record::Hash;
use crate::store::{Store, StoreError};
use context::Audit;
use incremental::{IncrementalAudit, NextBaselines};
use log::LogSnapshot;

/// Counts of what an audit has checked so far.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    /// The number of records checked.
    pub records: u64,
    /// The number of tables checked.
    pub tables: u64,
    /// The number of hands checked.
    pub hands: u64,
    /// The number of wallets checked.
    pub wallets: u64,
    /// The number of tables, hands and wallets to check, counted when the audit starts.
    pub streams: u64,
}

impl Progress {
    const fn add(&mut self, delta: Progress) {
        self.records += delta.records;
        self.tables += delta.tables;
        self.hands += delta.hands;
        self.wallets += delta.wallets;
        self.streams = self.streams.saturating_add(delta.streams);
    }

    /// Estimates the total number of records, assuming that unchecked streams have the same average length as checked
    /// ones.
    pub fn records_total(&self) -> u64 {
        let checked = self.tables + self.hands + self.wallets;
        let left = u128::from(self.streams.saturating_sub(checked));
        let delta = left * u128::from(self.records.max(1)) / u128::from(checked.max(1));
        self.records.saturating_add(u64::try_from(delta).unwrap_or(u64::MAX))
    }
}

/// The results of an audit.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct AuditResult {
    /// How much was checked.
    pub progress: Progress,
    /// The total chips of the default currency in wallets and at tables, in minor units. If only one table was checked,
    /// only that table's chips are counted.
    pub chips: i128,
    /// The problems found. Empty if the audit passed.
    pub findings: Vec<Finding>,
}

/// An audit that could not finish.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not finished after {} of about {} records", .so_far.progress.records, .so_far.progress.records_total())]
pub struct UnfinishedAudit {
    /// The results up to the failure.
    pub so_far: AuditResult,
    /// The error that stopped the audit.
    pub source: StoreError,
}

/// Audits the whole database, or only one table and its hands. Calls `on_progress` periodically with the progress. A
/// difference between the records and the log is reported as a [`Finding::Record`].
///
/// # Errors
/// If the store fails. Corrupt data is reported as a finding, not as an error.
pub async fn reconcile(
    store: &dyn Store,
    only: Option<TableId>,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<AuditResult, UnfinishedAudit> {
    let (report, result) = check(store, &Scope { only, ..Scope::default() }, on_progress).await;
    match result {
        Ok(_) => Ok(report.into()),
        Err(source) => Err(UnfinishedAudit { so_far: report.into(), source }),
    }
}

/// Like [`reconcile`], but also accepts checkpoints and keys. If the store fails, the report contains the findings up
/// to that point. If only one table was checked, the returned hash is that table's last hash.
#[doc(hidden)]
pub async fn check(
    store: &dyn Store,
    scope: &Scope,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    Box::pin(run_audit(store, scope, None, on_progress)).await
}

/// Like [`check`] for all tables, but continues from the resume points that an earlier audit saved. Returns the new
/// resume points, unless there is a finding about the log's hashes. The resume points move past any other damage, so
/// the caller must keep the findings until the next full audit.
#[doc(hidden)]
pub async fn check_since(
    store: &dyn Store,
    scope: &Scope,
    earlier: &Baselines,
    extent: Extent,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Option<Baselines>, StoreError>) {
    let next = NextBaselines { opened_decks: earlier.opened_decks.clone(), ..NextBaselines::default() };
    let since = IncrementalAudit { earlier, extent, next_baselines: Mutex::new(next) };
    let (report, result) = Box::pin(run_audit(store, scope, Some(&since), on_progress)).await;
    (report, result.map(|_| since.next_baselines.into_inner().into_baselines()))
}

async fn run_audit(
    store: &dyn Store,
    scope: &Scope,
    incremental: Option<&IncrementalAudit<'_>>,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    let listener = Mutex::new((Progress::default(), on_progress));
    // Notify the listener only when the total grows, or when another page of records is complete.
    let add_progress = |delta: Progress| {
        let (progress, on_progress) = &mut *listener.lock();
        let pages_before = progress.records / u64::from(rows::PAGE);
        progress.add(delta);
        if delta.streams > 0 || progress.records / u64::from(rows::PAGE) > pages_before {
            on_progress(*progress);
        }
    };

    let mut audit = Audit::new(store, scope, &add_progress);
    audit.incremental = incremental;
    let comparison = Mutex::new(audit.begin_report_comparison().await);
    audit.comparison = Some(&comparison);

    let state = match audit.read_log_state().await {
        Ok(state) => state,
        Err(error) => return (audit.finish(), Err(error)),
    };
    if let (Some(store), Some(reads), Some(state)) = (store.log(), audit.reads, &state) {
        audit.log = Some(LogSnapshot { store, reads, state });
        audit.report.coverage.leaves = state.leaves;
    }

    let staff = match audit.replay_staff_records().await {
        Ok(staff) => staff,
        Err(error) => return (audit.finish(), Err(error)),
    };
    audit.staff = staff.as_ref();
    let stops = match audit.read_stops().await {
        Ok(stops) => stops,
        Err(error) => return (audit.finish(), Err(error)),
    };
    audit.stops = &stops;

    let result = match scope.only {
        Some(table) => audit.audit_one_table(table).await,
        None => audit.audit_database().await.map(|()| Hash::default()),
    };

    let mut report = audit.finish();
    let (progress, on_progress) = listener.into_inner();
    on_progress(progress);
    report.records.progress = progress;
    report.coverage.seed_window = if scope.keys.is_some() { seeds::SEED_WINDOW as u64 } else { 0 };
    report.flush_late_record_warnings();
    (report, result)
}

/// The summary of a table whose records are intact.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct IntactTable {
    /// The number of records of the table and its hands.
    pub records: u64,
    /// The number of hands at the table.
    pub hands: u64,
    /// The table's last hash. It covers all hands, and every table record that precedes the latest hand.
    pub hash: Hash,
}

/// The reason why a table could not be verified.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum VerifyTableError {
    /// The audit found a problem.
    #[error(transparent)]
    Found(#[from] Finding),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Checks one table and its hands. Ignores findings about timestamps, because a demo or a test may use a simulated
/// clock.
///
/// # Errors
/// Returns the first finding, or the store's error.
pub async fn verify_table(store: &dyn Store, table: TableId) -> Result<IntactTable, VerifyTableError> {
    let (report, result) = check(store, &Scope { only: Some(table), ..Scope::default() }, &mut |_| {}).await;
    let hash = result?;
    let AuditResult { progress, findings, .. } = report.into();
    match findings.into_iter().find(|finding| !matches!(finding, Finding::Time { .. })) {
        Some(finding) => Err(finding.into()),
        None => Ok(IntactTable { records: progress.records, hands: progress.hands, hash }),
    }
}

// Names from earlier releases. They are stable.
#[doc(hidden)]
pub use self::{
    AuditResult as Reconciled, FindingLocation as Place, IntactTable as Whole, UnfinishedAudit as Unfinished,
    VerifyTableError as NotWhole,
};
