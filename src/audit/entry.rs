//! The functions that start an audit, and their results.

use super::checks;
use super::checks::books::ReplayedBooks;
use super::context::{Extent, Findings, Inputs, Scope};
use super::data::{AuditResult, AuditWarning, Baselines, Finding, Progress, Report};
use super::run::run_audit;
use crate::ledger::TableId;
use crate::record::Hash;
use crate::store::{Store, StoreError};

/// An audit that could not finish.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("not finished after {} of about {} records", .so_far.progress.records, .so_far.progress.records_total())]
pub struct UnfinishedAudit {
    /// The results up to the failure.
    pub so_far: AuditResult,
    /// The error that stopped the audit.
    pub source: StoreError,
}

/// The results of an audit, with its warnings.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct AuditWithWarnings {
    /// The findings, and how much was checked.
    pub result: AuditResult,
    /// The warnings. The list is capped, but it has all those about late transfers, suspensions and stops of play.
    pub warnings: Vec<AuditWarning>,
    /// The number of warnings, including those that are not listed.
    pub warning_count: u64,
}

/// Audits the whole database, or only one table and its hands. Calls `on_progress` periodically with the progress. A
/// difference between the records and the log is reported as a [`Finding::Record`].
///
/// # Errors
/// If the store fails. Corrupt data is reported as a finding, not as an error.
pub async fn reconcile_with_warnings(
    store: &dyn Store,
    only: Option<TableId>,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> Result<AuditWithWarnings, UnfinishedAudit> {
    let (mut report, finished) = check(store, &Scope { only, ..Scope::default() }, on_progress).await;
    if let Err(source) = finished {
        return Err(UnfinishedAudit { so_far: report.into(), source });
    }

    let warnings = std::mem::take(&mut report.warnings);
    Ok(AuditWithWarnings { warnings, warning_count: report.coverage.warnings, result: report.into() })
}

/// Like [`reconcile_with_warnings`], but also accepts checkpoints and keys. If the store fails, the report contains the
/// findings up to that point. If only one table was checked, the returned hash is that table's last hash.
pub async fn check(
    store: &dyn Store,
    scope: &Scope,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Hash, StoreError>) {
    let (report, result) = Box::pin(run_audit(Inputs::new(store, scope), None, on_progress)).await;
    (report, result.map(|finished| finished.table_hash))
}

/// Like [`check`] for all tables, but continues from the resume points that an `earlier` audit saved. Returns the new
/// resume points, unless there is a finding about the log's hashes. The resume points move past any other damage, so
/// the caller must keep the findings until the next full audit.
///
/// Adds each replayed transfer and hand to `books`, which are complete only after a full audit of all tables.
pub async fn check_since(
    store: &dyn Store,
    scope: &Scope,
    earlier: Option<&Baselines>,
    extent: Extent,
    books: Option<&ReplayedBooks>,
    on_progress: &mut (dyn FnMut(Progress) + Send),
) -> (Report, Result<Option<Baselines>, StoreError>) {
    let inputs = Inputs { earlier, extent, ..Inputs::new(store, scope) };
    let (report, result) = Box::pin(run_audit(inputs, books, on_progress)).await;
    (report, result.map(|finished| finished.baselines))
}

/// Checks only the schema. The report is empty if the store fails.
pub(crate) async fn check_only_schema(store: &dyn Store) -> Report {
    let mut findings = Findings::default();
    _ = checks::schema::compare_schema(&Inputs::new(store, &Scope::default()), &mut findings).await;
    findings.finish()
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
    Found(#[from] Box<Finding>),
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
        Some(finding) => Err(Box::new(finding).into()),
        None => Ok(IntactTable { records: progress.records, hands: progress.hands, hash }),
    }
}
