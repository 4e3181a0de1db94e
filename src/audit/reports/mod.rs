//! Compares the stored reports with the records.
//!
//! The table checks replay every hand anyway, so they also compute the expected report totals. If those totals match
//! the reports and no other check has a finding, the reports are confirmed. Otherwise a second pass recomputes the
//! totals from the signed log, entry by entry, as a dealer would. Only that second pass produces findings.

mod comparison;
mod days;

pub(super) use self::comparison::Comparison;
use super::context::Audit;
use super::rows::PAGE;
use super::{Finding, FindingLocation};
use crate::evidence::Frontier;
use crate::reports::count;
use crate::store::StoreError;
use crate::store::reports::audit::ReportAudit;
use crate::store::reports::{Batch, ReportStore};
use crate::tlog::feed;
use crate::tlog::{LogError, RecentTiles, Tiles};

/// The advice that ends every finding about the reports.
pub(crate) const REBUILD_REPORTS: &str = "Find out why, and then run `razz-dealer report rebuild`";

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

impl Audit<'_> {
    /// Starts comparing the reports, so that the table checks can add the expected totals. Call this before reading the
    /// log's state, so that the audit covers every entry in the reports. If starting fails, [`Audit::check_reports`]
    /// tries again.
    pub(super) async fn begin_report_comparison(&self) -> Option<Comparison> {
        let parts = self.store.parts();
        let (store, reads) = parts.reports.zip(parts.report_audit).filter(|_| self.reads_all_hands())?;
        Comparison::begin(store, reads, self.scope.salt).await.ok()?
    }

    /// Adds the log entry at `index` to the expected report totals. Does nothing if `index` is `None`, as for an entry
    /// that is still queued.
    pub(super) fn add_to_expected_reports(&self, index: Option<u64>, add: impl FnOnce(&mut Batch, u64)) {
        if let Some((comparison, index)) = self.comparison.zip(index)
            && let Some(comparison) = &mut *comparison.lock()
        {
            comparison.add_log_entry(index, |batch| add(batch, index));
        }
    }

    /// Compares the stored reports with the records. Call this last, because it needs to know whether any other check
    /// has a finding.
    pub(super) async fn check_reports(&mut self) -> Result<(), StoreError> {
        let parts = self.store.parts();
        let (Some(store), Some(reads)) = (parts.reports, parts.report_audit) else { return Ok(()) };

        // Fast path: there are no findings, and the reports match the totals from the table checks.
        if let Some(entry_count) = self.verified_entry_count(store, reads).await {
            self.report.coverage.report_leaves = Some(entry_count);
            return Ok(());
        }

        let skip_warning = |why: &str| format!("the reports were not compared with the records: {why}");
        let differences_or_warning = match self.compare_reports(store, reads).await {
            Ok((entry_count, differences)) => {
                self.report.coverage.report_leaves = Some(entry_count);
                Ok(differences)
            }
            Err(SkipReason::Store(StoreError::Corrupt(why))) => Ok(vec![format!("the reports cannot be read: {why}")]),
            Err(SkipReason::Store(StoreError::Unusable(why))) => Err(skip_warning(&why)),
            Err(SkipReason::Store(error)) => return Err(error),
            Err(SkipReason::Other(why)) => Err(skip_warning(why)),
        };
        let differences =
            differences_or_warning.inspect_err(|why| self.warn(&FindingLocation::default(), why)).unwrap_or_default();

        self.add_findings_for_differences(differences);
        Ok(())
    }

    fn add_findings_for_differences(&mut self, differences: Vec<String>) {
        let unlisted = differences.len().saturating_sub(MAX_LISTED);
        let unlisted_note =
            (unlisted > 0).then(|| format!("further differences in the reports, which are not listed: {unlisted}"));
        for what in differences.into_iter().take(MAX_LISTED).chain(unlisted_note) {
            self.add_finding(Finding::Record {
                at: FindingLocation::default(),
                what: format!("{what}. {REBUILD_REPORTS}"),
            });
        }
    }

    /// Returns the number of log entries that the reports include, if the reports match the totals from the table
    /// checks and the audit has no findings.
    async fn verified_entry_count(&self, store: &dyn ReportStore, reads: &dyn ReportAudit) -> Option<u64> {
        let (comparison, log) = (self.comparison?.lock().take()?, self.log?);
        let head = comparison.head;
        // If there are no findings, each leaf was counted exactly once with the right records, and the stored hashes
        // are correct.
        let is_sound = self.report.records.findings.is_empty() && self.report.log.is_empty();
        if !is_sound
            || head.size > log.state.head.size
            || Tiles::new(log.store, head.size, &RecentTiles::default()).frontier().await.ok()?.head() != head
        {
            return None;
        }
        comparison.finish(store, reads).await.ok()??.is_empty().then_some(head.size)
    }

    /// Recomputes the reports from the log. Returns the number of entries that the stored reports include, and the
    /// differences.
    async fn compare_reports(
        &self,
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
    ) -> Result<(u64, Vec<String>), SkipReason> {
        for _ in 0..MAX_ATTEMPTS {
            let comparison = Comparison::begin(store, reads, self.scope.salt).await?;
            let mut comparison = comparison.ok_or(SkipReason::Other("another version of the dealer wrote them"))?;
            self.add_log_to_comparison(&mut comparison).await?;
            let size = comparison.head.size;
            if let Some(differences) = comparison.finish(store, reads).await? {
                return Ok((size, differences));
            }
        }
        Err(SkipReason::Other("they were rebuilt during each attempt"))
    }

    /// Adds the log's entries to `comparison`, up to the reports' cursor.
    async fn add_log_to_comparison(&self, comparison: &mut Comparison) -> Result<(), SkipReason> {
        let head = comparison.head;
        let mut tree = Frontier::default();

        while tree.size() < head.size {
            let Some(log) = self.reads else { break };
            let leaves = log.first_leaves_in_range(tree.size()..head.size, PAGE).await?;
            let leaves: Vec<Vec<u8>> = leaves.into_iter().map(|leaf| leaf.bytes).collect();
            if leaves.is_empty() {
                break;
            }

            for page in leaves.chunks(feed::PAGE) {
                let contents = match feed::read_leaf_contents(self.store, page).await {
                    Ok(contents) if contents.len() == page.len() => contents,
                    Err(LogError::Store(error)) => return Err(error.into()),
                    _ => return Err(SkipReason::Other("they count records of a newer format")),
                };
                for (leaf, content) in page.iter().zip(&contents) {
                    let index = tree.size();
                    comparison.add_log_entry(index, |batch| count::add_log_entry(batch, index, content));
                    tree.push(leaf);
                }
            }
        }

        if tree.head() == head {
            Ok(())
        } else {
            Err(SkipReason::Other("they were counted from a different signed log"))
        }
    }
}
