//! Compares the stored reports with the records.
//!
//! The replays read every record anyway, so they also compute the expected report totals. An entry in which they find
//! anything is read from the signed log instead, as a dealer would. If the totals match the reports and the log has no
//! finding, the reports are confirmed. Otherwise a second pass reads every entry from the log. Only that second pass
//! produces findings.

mod comparison;
mod days;

use comparison::{Comparison, Differences, Tally};
use parking_lot::Mutex;

use super::log::sequence::LeafPosition;
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::evidence::{Frontier, Subject};
use crate::reports::count;
use crate::store::StoreError;
use crate::store::reports::Batch;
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

/// The most entries that one thread's replays leave to be read singly. With more, the second pass is made.
const MAX_SKIPPED: usize = 10_000;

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
pub struct ExpectedReports {
    comparison: Option<Comparison>,
    /// One for each thread, so that no thread waits for another.
    shares: Vec<Mutex<ThreadShare>>,
}

struct ThreadShare {
    tally: Tally,
    /// The indexes of the entries that the replays did not add.
    skipped: Vec<u64>,
}

impl ExpectedReports {
    /// Starts comparing the reports, so that the replays can add the expected totals. Call this before reading the
    /// log's state, so that the audit covers every entry in the reports. If starting fails, `check_reports` retries.
    pub async fn begin(inputs: &Inputs<'_>) -> ExpectedReports {
        let comparison = if inputs.reads_all_hands() { Comparison::begin(inputs).await.ok().flatten() } else { None };
        let new_share = |it: &Comparison| Mutex::new(ThreadShare { tally: it.new_tally(), skipped: Vec::new() });
        let shares = (0..inputs.scope.pace.threads).filter_map(|_| comparison.as_ref().map(new_share)).collect();
        ExpectedReports { comparison, shares }
    }

    /// Adds a log entry to the expected report totals. `add` must be `None` if the entry has a finding. Does nothing
    /// for an entry that is still queued.
    pub fn add_log_entry(&self, thread: usize, position: LeafPosition, add: Option<impl FnOnce(&mut Batch, u64)>) {
        let (Some(comparison), LeafPosition::Logged(index)) = (&self.comparison, position) else { return };
        let ThreadShare { tally, skipped } = &mut *self.shares[thread].lock();
        match add {
            Some(add) => comparison.add_log_entry(tally, index, |batch| add(batch, index)),
            None if index < comparison.head.size && skipped.len() < MAX_SKIPPED => skipped.push(index),
            None => {}
        }
    }

    /// Compares the stored reports with the records. Call this last, because it needs to know whether the log has a
    /// finding. Returns whether they were compared and are right.
    pub async fn check_reports(&self, inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
        let compared = match self.confirm_from_replays(inputs, findings).await {
            Some(confirmed) => Ok(confirmed),
            None => compare_reports(inputs).await,
        };

        let skip_warning = |why: &str| format!("the reports were not compared with the records: {why}");
        let differences_or_warning = match compared {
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

    /// Returns what `compare_reports` would, if the reports match the totals from the replays.
    async fn confirm_from_replays(&self, inputs: &Inputs<'_>, findings: &Findings) -> Option<(u64, Differences)> {
        let (comparison, log) = (self.comparison.as_ref()?, inputs.log?);
        let head = comparison.head;
        // If the log has no finding, each leaf was compared exactly once with the right records, and the stored hashes
        // are correct.
        if findings.may_log_differ_from_replays()
            || inputs.scope.pace.reads_log_again && !findings.is_empty()
            || head.size > log.state.head.size
            || Tiles::new(log.store, head.size, &RecentTiles::default()).frontier().await.ok()?.head() != head
        {
            return None;
        }

        let (mut tally, mut skipped) = (comparison.new_tally(), Vec::new());
        for share in &self.shares {
            let share = &mut *share.lock();
            comparison.merge(&mut tally, std::mem::replace(&mut share.tally, comparison.new_tally()));
            skipped.append(&mut share.skipped);
        }
        if tally.entries + skipped.len() as u64 != head.size {
            return None;
        }
        for index in skipped {
            let leaf = log.reads.first_leaves_in_range(index..index + 1, 1).await.ok()?.pop()?;
            add_leaves(inputs, comparison, &mut tally, index, &[leaf.bytes]).await.ok()?;
        }

        let differences = comparison.finish(inputs, tally).await.ok()??;
        differences.descriptions.is_empty().then_some((head.size, differences))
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
async fn compare_reports(inputs: &Inputs<'_>) -> Result<(u64, Differences), SkipReason> {
    for _ in 0..MAX_ATTEMPTS {
        let comparison = Comparison::begin(inputs).await?;
        let comparison = comparison.ok_or(SkipReason::Other("another version of the dealer wrote them"))?;
        let tally = count_log(inputs, &comparison).await?;
        if let Some(differences) = comparison.finish(inputs, tally).await? {
            return Ok((comparison.head.size, differences));
        }
    }
    Err(SkipReason::Other("they were rebuilt during each attempt"))
}

/// Counts the log's entries up to the reports' cursor.
async fn count_log(inputs: &Inputs<'_>, comparison: &Comparison) -> Result<Tally, SkipReason> {
    let head = comparison.head;
    let (mut tree, mut tally) = (Frontier::default(), comparison.new_tally());

    while tree.size() < head.size {
        let log = inputs.store.parts().log_audit;
        let leaves = log.first_leaves_in_range(tree.size()..head.size, PAGE).await?;
        let leaves: Vec<Vec<u8>> = leaves.into_iter().map(|leaf| leaf.bytes).collect();
        if leaves.is_empty() {
            break;
        }

        for page in leaves.chunks(feed::PAGE) {
            add_leaves(inputs, comparison, &mut tally, tree.size(), page).await?;
            for leaf in page {
                tree.push(leaf);
            }
        }
    }

    if tree.head() == head {
        Ok(tally)
    } else {
        Err(SkipReason::Other("they were counted from a different signed log"))
    }
}

/// Reads the records of consecutive leaves, from the index `first` on, and adds them to `tally`.
async fn add_leaves(
    inputs: &Inputs<'_>,
    comparison: &Comparison,
    tally: &mut Tally,
    first: u64,
    leaves: &[Vec<u8>],
) -> Result<(), SkipReason> {
    let contents = match feed::read_leaf_contents(inputs.store, leaves).await {
        Ok(contents) if contents.len() == leaves.len() => contents,
        Err(LogError::Store(error)) => return Err(error.into()),
        _ => return Err(SkipReason::Other("they count records of a newer format")),
    };
    for (index, content) in (first..).zip(&contents) {
        tally.has_damaged_transfer |=
            matches!(content, Content::Unreadable { subject: None | Some(Subject::Wallet { .. }), .. });
        comparison.add_log_entry(tally, index, |batch| count::add_log_entry(batch, index, content));
    }
    Ok(())
}
