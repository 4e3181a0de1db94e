//! Defines the results of an audit.

use std::collections::BTreeMap;
use std::fmt;

use super::finding::{AuditWarning, Finding, FindingLocation, WarningKind};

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
    pub(in crate::audit) const fn add(&mut self, delta: Progress) {
        self.records += delta.records;
        self.tables += delta.tables;
        self.hands += delta.hands;
        self.wallets += delta.wallets;
        self.streams = self.streams.saturating_add(delta.streams);
    }

    /// Estimates the total number of records, assuming that unchecked streams have the same average length as checked
    /// ones. The first few streams say little about a large room, so a sample of typical hands counts as checked too.
    pub fn records_total(&self) -> u64 {
        const RECORDS_PER_HAND: u64 = 19;
        let sample = (self.streams / 100).min(100);
        let checked = self.tables + self.hands + self.wallets;
        let left = u128::from(self.streams.saturating_sub(checked));
        let delta = left * u128::from((self.records + sample * RECORDS_PER_HAND).max(1))
            / u128::from((checked + sample).max(1));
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

/// The maximum number of listed warnings. There is a limit because setting the clock back once causes a warning at
/// every busy table.
const MAX_WARNINGS: usize = 1_000;

/// The full results of an audit, including the checks of the signed log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Report {
    /// The results of checking the records and chips.
    pub records: AuditResult,
    /// The total chips of each currency other than the default, keyed by currency name.
    pub currencies: BTreeMap<String, i128>,
    /// The differences between the log and the records or a checkpoint, and inconsistencies within the log.
    pub log: Vec<LogFinding>,
    /// Anomalies that may be fraud but may also be harmless. The list is capped, but warnings about late transfers,
    /// suspensions and stops are always included.
    pub warnings: Vec<AuditWarning>,
    /// The number of warnings of each kind that occurred, including those that the report does not list.
    pub(crate) warning_counts: BTreeMap<WarningKind, u64>,
    /// Warnings about records that were stored late. They are added to `warnings` last, so that a single stall cannot
    /// crowd out other warnings.
    pub(in crate::audit) late_records: Vec<AuditWarning>,
    /// The warnings that are always listed: about records inside a suspension or a stop, and about late transfers,
    /// because the time at which a transfer was stored determines its day in the books.
    pub(in crate::audit) uncapped_warnings: Vec<AuditWarning>,
    /// Whether any deck was decrypted and found intact. `coverage` also counts damaged decks as opened.
    pub(crate) has_intact_deck: bool,
    /// The present text of each finding that an earlier release words differently, keyed by that release's text.
    pub(crate) reworded_findings: BTreeMap<String, String>,
    /// Statistics on how much the audit could verify.
    pub coverage: Coverage,
}

/// Statistics on how much an audit could verify.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Coverage {
    /// The size of the log when the audit began.
    pub leaves: u64,
    /// Whether the log's root was computed from all `leaves`.
    pub is_hashed: bool,
    /// The number of external checkpoints that were compared.
    pub checkpoints: u64,
    /// The number of checkpoints from `fork` alarms that were compared. They do not count in `checkpoints`.
    pub fork_checkpoints: u64,
    /// The size of the largest external checkpoint that matches the log.
    pub covered_leaves: u64,
    /// The number of records whose leaves were still in the queue.
    pub queued: u64,
    /// The number of hands that were still open, and so had no leaf.
    pub open_hands: u64,
    /// The total number of warnings, including those that the report does not list.
    pub warnings: u64,
    /// The number of decks that were decrypted and checked.
    pub opened_decks: u64,
    /// The number of hands whose first record says that the deck was scripted.
    pub scripted_hands: u64,
    /// The number of log entries that the stored reports include. `None` if the reports were not checked.
    pub report_leaves: Option<u64>,
    /// Whether the reports gave no books or balances to compare, for at least one currency.
    pub lacks_answers: bool,
    /// The minimum number of earlier deck seeds with which each seed was compared to detect reuse.
    pub seed_window: u64,
}

/// A problem that an audit found in the signed log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogFinding {
    /// The source that contradicts the log's leaves.
    pub witness: Witness,
    /// The affected hand or record. Empty if the finding is about the log itself.
    pub at: FindingLocation,
    /// A description of the problem.
    pub what: String,
}

/// A source of data that the log's leaves are compared with.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Witness {
    /// The rest of the database.
    Database,
    /// A checkpoint that was kept outside the database, or the tree head that an earlier audit saved.
    Checkpoint,
}

impl Report {
    pub(in crate::audit) fn count_warnings(&mut self, kind: WarningKind, count: u64) {
        self.coverage.warnings += count;
        *self.warning_counts.entry(kind).or_default() += count;
    }

    pub(in crate::audit) fn add_warnings(&mut self, more: impl IntoIterator<Item = AuditWarning>) {
        self.warnings.extend(more.into_iter().take(MAX_WARNINGS - self.warnings.len()));
    }

    pub(in crate::audit) fn add_late_record_warnings(&mut self, more: impl IntoIterator<Item = AuditWarning>) {
        self.late_records.extend(more.into_iter().take(MAX_WARNINGS - self.late_records.len()));
    }

    /// Moves `late_records` and `uncapped_warnings` into `warnings`. Call this once, at the end of the audit.
    pub(in crate::audit) fn flush_late_record_warnings(&mut self) {
        let late_records = std::mem::take(&mut self.late_records);
        self.add_warnings(late_records);
        self.warnings.append(&mut self.uncapped_warnings);
    }

    /// Adds `chips` to the total of a currency.
    pub(in crate::audit) fn add_chips(&mut self, currency: &str, chips: i128) {
        match currency {
            "" => self.records.chips += chips,
            other => *self.currencies.entry(other.to_owned()).or_default() += chips,
        }
    }

    /// Merges the report of one job into this report, except for its progress counts.
    pub(in crate::audit) fn merge(&mut self, part: Report) {
        let Report {
            records,
            currencies,
            log,
            warnings,
            warning_counts,
            late_records,
            uncapped_warnings,
            has_intact_deck,
            reworded_findings,
            coverage,
        } = part;

        self.records.chips += records.chips;
        for (currency, chips) in currencies {
            self.add_chips(&currency, chips);
        }

        self.records.findings.extend(records.findings);
        self.log.extend(log);
        for (kind, count) in warning_counts {
            self.count_warnings(kind, count);
        }
        self.add_warnings(warnings);
        self.add_late_record_warnings(late_records);
        self.uncapped_warnings.extend(uncapped_warnings);
        self.has_intact_deck |= has_intact_deck;
        self.reworded_findings.extend(reworded_findings);

        let sum = &mut self.coverage;
        sum.is_hashed |= coverage.is_hashed;
        sum.checkpoints += coverage.checkpoints;
        sum.fork_checkpoints += coverage.fork_checkpoints;
        sum.covered_leaves += coverage.covered_leaves;
        sum.report_leaves = sum.report_leaves.or(coverage.report_leaves);
        sum.lacks_answers |= coverage.lacks_answers;
        sum.queued += coverage.queued;
        sum.open_hands += coverage.open_hands;
        sum.opened_decks += coverage.opened_decks;
        sum.scripted_hands += coverage.scripted_hands;
    }
}

impl fmt::Display for LogFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LogFinding { at, what, .. } = self;
        if *at == FindingLocation::default() { write!(f, "log: {what}") } else { write!(f, "{at}: {what}") }
    }
}

impl From<Report> for AuditResult {
    fn from(Report { mut records, log, .. }: Report) -> AuditResult {
        records.findings.extend(log.into_iter().map(|LogFinding { at, what, .. }| Finding::Record { at, what }));
        records
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn total_is_plausible_from_the_start_and_exact_at_the_end() {
        let start = Progress { streams: 4_000, ..Progress::default() };
        let after_one_table = Progress { records: 1, tables: 1, ..start };

        assert!([start, after_one_table].iter().all(|it| (70_000..80_000).contains(&it.records_total())));
        assert_eq!(Progress { records: 9_000, hands: 3_999, ..after_one_table }.records_total(), 9_000);
    }
}
