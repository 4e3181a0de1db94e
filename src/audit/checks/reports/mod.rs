//! Compares the stored reports with the records.
//!
//! The replays read every record anyway, so they also compute the expected report totals. If those totals match
//! the reports and no other check has a finding, the reports are confirmed. Otherwise a second pass recomputes the
//! totals from the signed log, entry by entry, as a dealer would. Only that second pass produces findings.

mod comparison;
mod days;

use comparison::{Comparison, Differences};
use parking_lot::Mutex;

use super::log::sequence::LeafPosition;
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::evidence::{Frontier, Subject};
use crate::reports::count;
use crate::store::audit::reports::ReportAudit;
use crate::store::reports::{Batch, ReportStore};
use crate::store::{Parts, StoreError};
use crate::tlog::feed::Content;
use crate::tlog::{LogError, RecentTiles, Tiles, feed};

/// The advice that ends every finding about the reports.
pub(crate) const REBUILD_REPORTS: &str = "Find out why, and then run `razz-dealer report rebuild`";

const UNCHECKED_TOTALS: &str = "the reports' totals of transfers were not compared with the records, because they \
                                count a transfer that is damaged now. Restore that transfer from a backup";

/// The maximum number of attempts to compare the reports. A rebuild of the reports makes the current attempt fail.
const MAX_ATTEMPTS: usize = 5;

/// The maximum number of differences listed. Any further ones are only counted.
const MAX_LISTED: usize = 100;

/// The reason why the reports were not compared.
enum SkipReason {
    Other(&'static str),
    Store(StoreError),
}

impl From<StoreError> for SkipReason {
    fn from(error: StoreError) -> SkipReason {
        SkipReason::Store(error)
    }
}

/// The totals that the stored reports should have. The replays of all tables and wallets add to them.
pub struct ExpectedReports(Mutex<Option<Comparison>>);

impl ExpectedReports {
    /// Starts comparing the reports, so that the replays can add the expected totals. Call this before reading the
    /// log's state, so that the audit covers every entry in the reports. If starting fails, `check_reports` retries.
    pub async fn begin(inputs: &Inputs<'_>) -> ExpectedReports {
        let parts = inputs.store.parts();
        let begin = Comparison::begin(parts.reports, parts.report_audit, inputs.scope.salt);
        let comparison = if inputs.reads_all_hands() { begin.await.ok().flatten() } else { None };
        ExpectedReports(Mutex::new(comparison))
    }

    /// Adds a log entry to the expected report totals. Does nothing for an entry that is still queued.
    pub fn add_log_entry(&self, position: LeafPosition, add: impl FnOnce(&mut Batch, u64)) {
        if let LeafPosition::Logged(index) = position
            && let Some(comparison) = &mut *self.0.lock()
        {
            comparison.add_log_entry(index, |batch| add(batch, index));
        }
    }

    /// Compares the stored reports with the records. Call this last, because it needs to know whether any other check
    /// has a finding. Returns whether they were compared and are right.
    pub async fn check_reports(&self, inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
        let Parts { reports: store, report_audit: reads, .. } = inputs.store.parts();

        // Fast path: there are no findings, and the reports match the totals from the table replays.
        if let Some(entry_count) = self.verified_entry_count(inputs, findings, store, reads).await {
            findings.coverage().report_leaves = Some(entry_count);
            return Ok(true);
        }

        let skip_warning = |why: &str| format!("the reports were not compared with the records: {why}");
        let differences_or_warning = match compare_reports(inputs, store, reads).await {
            Ok((entry_count, differences)) => {
                findings.coverage().report_leaves = Some(entry_count);
                if differences.has_unchecked_totals {
                    findings.warn(WarningKind::ReportsNotChecked, &FindingLocation::default(), UNCHECKED_TOTALS);
                }
                Ok(differences.descriptions)
            }
            Err(SkipReason::Store(StoreError::Corrupt(why))) => Ok(vec![format!("the reports cannot be read: {why}")]),
            Err(SkipReason::Store(StoreError::Unusable(why))) => Err(skip_warning(&why)),
            Err(SkipReason::Store(error)) => return Err(error),
            Err(SkipReason::Other(why)) => Err(skip_warning(why)),
        };
        let differences = differences_or_warning
            .inspect_err(|why| findings.warn(WarningKind::ReportsNotChecked, &FindingLocation::default(), why))
            .unwrap_or_default();

        let are_right = differences.is_empty() && findings.coverage().report_leaves.is_some();
        add_findings_for_differences(findings, differences);
        Ok(are_right)
    }

    /// Returns the number of log entries that the reports include, if the reports match the totals from the table
    /// checks and the audit has no findings.
    async fn verified_entry_count(
        &self,
        inputs: &Inputs<'_>,
        findings: &Findings,
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
    ) -> Option<u64> {
        let (comparison, log) = (self.0.lock().take()?, inputs.log?);
        let head = comparison.head;
        // If there are no findings, each leaf was counted exactly once with the right records, and the stored hashes
        // are correct.
        if !findings.is_empty()
            || head.size > log.state.head.size
            || Tiles::new(log.store, head.size, &RecentTiles::default()).frontier().await.ok()?.head() != head
        {
            return None;
        }
        comparison.finish(store, reads).await.ok()??.descriptions.is_empty().then_some(head.size)
    }
}

fn add_findings_for_differences(findings: &mut Findings, differences: Vec<String>) {
    let unlisted = differences.len().saturating_sub(MAX_LISTED);
    let unlisted_note =
        (unlisted > 0).then(|| format!("further differences in the reports, which are not listed: {unlisted}"));
    for what in differences.into_iter().take(MAX_LISTED).chain(unlisted_note) {
        findings.add(Finding::Record { at: FindingLocation::default(), what: format!("{what}. {REBUILD_REPORTS}") });
    }
}

/// Recomputes the reports from the log. Returns the number of entries that the stored reports include, and the
/// differences.
async fn compare_reports(
    inputs: &Inputs<'_>,
    store: &dyn ReportStore,
    reads: &dyn ReportAudit,
) -> Result<(u64, Differences), SkipReason> {
    for _ in 0..MAX_ATTEMPTS {
        let comparison = Comparison::begin(store, reads, inputs.scope.salt).await?;
        let mut comparison = comparison.ok_or(SkipReason::Other("another version of the dealer wrote them"))?;
        add_log_to_comparison(inputs, &mut comparison).await?;
        let size = comparison.head.size;
        if let Some(differences) = comparison.finish(store, reads).await? {
            return Ok((size, differences));
        }
    }
    Err(SkipReason::Other("they were rebuilt during each attempt"))
}

/// Adds the log's entries to `comparison`, up to the reports' cursor.
async fn add_log_to_comparison(inputs: &Inputs<'_>, comparison: &mut Comparison) -> Result<(), SkipReason> {
    let head = comparison.head;
    let mut tree = Frontier::default();

    while tree.size() < head.size {
        let log = inputs.store.parts().log_audit;
        let leaves = log.first_leaves_in_range(tree.size()..head.size, PAGE).await?;
        let leaves: Vec<Vec<u8>> = leaves.into_iter().map(|leaf| leaf.bytes).collect();
        if leaves.is_empty() {
            break;
        }

        for page in leaves.chunks(feed::PAGE) {
            let contents = match feed::read_leaf_contents(inputs.store, page).await {
                Ok(contents) if contents.len() == page.len() => contents,
                Err(LogError::Store(error)) => return Err(error.into()),
                _ => return Err(SkipReason::Other("they count records of a newer format")),
            };
            for (leaf, content) in page.iter().zip(&contents) {
                let index = tree.size();
                comparison.has_damaged_transfer |=
                    matches!(content, Content::Unreadable { subject: None | Some(Subject::Wallet { .. }), .. });
                comparison.add_log_entry(index, |batch| count::add_log_entry(batch, index, content));
                tree.push(leaf);
            }
        }
    }

    if tree.head() == head { Ok(()) } else { Err(SkipReason::Other("they were counted from a different signed log")) }
}
