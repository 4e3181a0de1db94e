//! Audits the database: checks that it is consistent, and that its signed log matches external checkpoints. An audit
//! only reads, and trusts nothing merely because it is stored.
//!
//! Play can continue during an audit. The row of a table or wallet is a snapshot of its state. The audit replays the
//! records up to that snapshot, and those records never change.

mod conduct;
mod currency;
mod deck;
mod finding;
mod hand;
mod hand_columns;
mod jobs;
mod log;
mod marks;
mod order;
mod report;
mod reports;
mod resume;
mod rows;
mod seeds;
mod since;
mod staff;
mod table;
mod times;
mod walk;
mod wallet;

use parking_lot::Mutex;

pub use finding::{Finding, Place};
pub(crate) use marks::{OLDEST_MARKS, StaffMark, TableMark, VERSION_OF_CHECKS, WalletMark};
#[doc(hidden)]
pub use report::{Coverage, LogFinding, Report, Scope, Witness};
#[doc(hidden)]
pub use {marks::Marks, since::Extent};
pub(crate) use {reports::REBUILD_REPORTS, seeds::SEED_DAYS};

use crate::ledger::TableId;
use crate::record::Hash;
use crate::store::{Store, StoreError};
use log::Log;
use since::Since;
use walk::Audit;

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
    /// The total number of tables, hands and wallets, counted when the audit starts.
    pub streams: u64,
}

impl Progress {
    const fn add(&mut self, more: Progress) {
        self.records += more.records;
        self.tables += more.tables;
        self.hands += more.hands;
        self.wallets += more.wallets;
        self.streams = self.streams.saturating_add(more.streams);
    }

    /// Estimates the total number of records, assuming that unchecked streams have the same average length as checked
    /// ones.
    pub fn records_total(&self) -> u64 {
        let checked = self.tables + self.hands + self.wallets;
        let left = u128::from(self.streams.saturating_sub(checked));
        let more = left * u128::from(self.records.max(1)) / u128::from(checked.max(1));
        self.records.saturating_add(u64::try_from(more).unwrap_or(u64::MAX))
    }
}

/// The results of an audit.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reconciled {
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
pub struct Unfinished {
    /// The results up to the failure.
    pub so_far: Reconciled,
    /// The error that stopped the audit.
    pub source: StoreError,
}

/// Audits the whole database, or only one table and its hands. Calls `tell` periodically with the progress. A
/// difference between the records and the log is reported as a [`Finding::Record`].
///
/// # Errors
/// If the store fails. Corrupt data is reported as a finding, not as an error.
pub async fn reconcile(
    store: &dyn Store,
    only: Option<TableId>,
    tell: &mut (dyn FnMut(Progress) + Send),
) -> Result<Reconciled, Unfinished> {
    let (report, ended) = check(store, &Scope { only, ..Scope::default() }, tell).await;
    match ended {
        Ok(_) => Ok(report.into()),
        Err(source) => Err(Unfinished { so_far: report.into(), source }),
    }
}

/// Like [`reconcile`], but also accepts checkpoints and keys. If the store fails, the report contains the findings up
/// to that point. If only one table was checked, the returned hash is that table's last hash.
#[doc(hidden)]
pub async fn check(
    store: &dyn Store,
    scope: &Scope,
    tell: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    Box::pin(run(store, scope, None, tell)).await
}

/// Like [`check`] for all tables, but continues from the marks that an earlier audit saved. Returns the new marks,
/// unless there is a finding about the log's hashes. Marks advance past all other findings, so the caller must keep
/// those findings until the next full audit.
#[doc(hidden)]
pub async fn check_since(
    store: &dyn Store,
    scope: &Scope,
    earlier: &Marks,
    extent: Extent,
    tell: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Option<Marks>, StoreError>) {
    let since = Since { earlier, extent, reached: Mutex::default() };
    let (report, ended) = Box::pin(run(store, scope, Some(&since), tell)).await;
    (report, ended.map(|_| since.reached.into_inner().into_marks()))
}

async fn run(
    store: &dyn Store,
    scope: &Scope,
    since: Option<&Since<'_>>,
    tell: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    let listener = Mutex::new((Progress::default(), tell));
    let add_progress = |more: Progress| {
        let (progress, tell) = &mut *listener.lock();
        let pages_before = progress.records / u64::from(rows::PAGE);
        progress.add(more);
        if more.streams > 0 || progress.records / u64::from(rows::PAGE) > pages_before {
            tell(*progress);
        }
    };
    let mut audit = Audit::new(store, scope, &add_progress);
    audit.since = since;
    let comparison = Mutex::new(audit.begin_reports().await);
    audit.comparison = Some(&comparison);
    let state = match audit.log_state().await {
        Ok(state) => state,
        Err(error) => return (audit.finish(), Err(error)),
    };
    if let (Some(store), Some(reads), Some(state)) = (store.log(), audit.reads, &state) {
        (audit.log, audit.report.coverage.leaves) = (Some(Log { store, reads, state }), state.leaves);
    }
    let ended = match scope.only {
        Some(table) => audit.one_table(table).await,
        None => audit.everything().await.map(|()| Hash::default()),
    };
    let mut report = audit.finish();
    let (progress, tell) = listener.into_inner();
    tell(progress);
    report.records.progress = progress;
    report.coverage.seed_window = if scope.keys.is_some() { seeds::SEED_WINDOW as u64 } else { 0 };
    report.join_warnings();
    (report, ended)
}

/// The summary of a table whose records are intact.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Whole {
    /// The number of records of the table and its hands.
    pub records: u64,
    /// The number of hands at the table.
    pub hands: u64,
    /// The table's last hash, which covers all hands and all table records before the latest hand.
    pub hash: Hash,
}

/// The reason why a table could not be verified.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NotWhole {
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
pub async fn verify_table(store: &dyn Store, table: TableId) -> Result<Whole, NotWhole> {
    let (report, ended) = check(store, &Scope { only: Some(table), ..Scope::default() }, &mut |_| {}).await;
    let (hash, Reconciled { progress, findings, .. }) = (ended?, report.into());
    match findings.into_iter().find(|finding| !matches!(finding, Finding::Time { .. })) {
        Some(finding) => Err(finding.into()),
        None => Ok(Whole { records: progress.records, hands: progress.hands, hash }),
    }
}
