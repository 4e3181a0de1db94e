//! The audit: checks the whole database against itself, and its log against checkpoints from outside. It only reads,
//! and nothing is believed because it is stored.
//!
//! Others may play meanwhile. The row of a table or wallet says where it stands at one moment. Its records are replayed
//! up to that moment, and never change after it.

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

/// What has been checked so far.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    /// Records.
    pub records: u64,
    /// Tables.
    pub tables: u64,
    /// Hands.
    pub hands: u64,
    /// Wallets.
    pub wallets: u64,
    /// How many tables, hands and wallets there are, as counted at the beginning.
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

    /// About how many records there are, if those that are not checked yet are like the others.
    pub fn records_total(&self) -> u64 {
        let checked = self.tables + self.hands + self.wallets;
        let left = u128::from(self.streams.saturating_sub(checked));
        let more = left * u128::from(self.records.max(1)) / u128::from(checked.max(1));
        self.records.saturating_add(u64::try_from(more).unwrap_or(u64::MAX))
    }
}

/// What an audit has checked and found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reconciled {
    /// What was checked.
    pub progress: Progress,
    /// All chips of the default currency in wallets and at tables, in minor units. If only one table was checked, those
    /// at the table.
    pub chips: i128,
    /// What is wrong. Empty if all is well.
    pub findings: Vec<Finding>,
}

/// An audit that could not finish.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not finished after {} of about {} records", .so_far.progress.records, .so_far.progress.records_total())]
pub struct Unfinished {
    /// What it had checked and found.
    pub so_far: Reconciled,
    /// Why it ended.
    pub source: StoreError,
}

/// Checks everything, or only one table and its hands. `tell` hears now and then how far it is. A difference
/// between the records and the log is a [`Finding::Record`].
///
/// # Errors
/// If the store fails. Damage in the store is no error, but a finding.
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

/// As [`reconcile`], with checkpoints and keys. If the store fails, the report has what was found until then. The hash
/// is the last one of the table, if only one was checked.
#[doc(hidden)]
pub async fn check(
    store: &dyn Store,
    scope: &Scope,
    tell: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    Box::pin(run(store, scope, None, tell)).await
}

/// As [`check`] of all tables, after an audit that has left these marks. It returns the next marks, unless the hashes
/// of the log have a finding. Marks move past other findings, so the caller must keep those until a full audit.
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

/// A table whose records are whole.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Whole {
    /// How many records the table and its hands have.
    pub records: u64,
    /// How many hands it has.
    pub hands: u64,
    /// The last hash. It depends on all hands, and on the records of the table before the latest hand.
    pub hash: Hash,
}

/// Why a table was not found whole.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum NotWhole {
    /// Something is wrong.
    #[error(transparent)]
    Found(#[from] Finding),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Checks one table and its hands. Times are not checked: a demo or a test may have a clock of its own.
///
/// # Errors
/// The first finding, or the failure of the store.
pub async fn verify_table(store: &dyn Store, table: TableId) -> Result<Whole, NotWhole> {
    let (report, ended) = check(store, &Scope { only: Some(table), ..Scope::default() }, &mut |_| {}).await;
    let (hash, Reconciled { progress, findings, .. }) = (ended?, report.into());
    match findings.into_iter().find(|finding| !matches!(finding, Finding::Time { .. })) {
        Some(finding) => Err(finding.into()),
        None => Ok(Whole { records: progress.records, hands: progress.hands, hash }),
    }
}
