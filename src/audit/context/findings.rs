//! Collects the findings, warnings and statistics of an audit, or of one of its jobs.

use std::fmt::Display;

use crate::audit::data::{AuditWarning, Coverage, Finding, FindingLocation, LogFinding, Report, WarningKind, Witness};
use crate::record::{ChainedRecord, Stream, Tip};
use crate::replay::InvalidRecord;
use crate::store::StoreError;

/// The maximum number of log differences listed per table or wallet. There is a limit because one modified record
/// changes all later hashes.
const MAX_LOG_FINDINGS: u64 = 100;

/// How the finding about a table's record with a lower number than 1 ends.
pub const BEFORE_FIRST_RECORD: &str = "but the first one should be 1";

#[derive(Default)]
pub struct Findings {
    report: Report,
    /// The number of log differences that this job has found.
    log_count: u64,
    /// The number of other findings that this job has added, including repeated ones.
    other_count: u64,
}

impl Findings {
    /// Merges the results of a finished job into this audit.
    pub fn merge(&mut self, part: Findings) {
        self.report.merge(part.finish());
    }

    pub fn finish(mut self) -> Report {
        if self.log_count > MAX_LOG_FINDINGS {
            let last = self.report.log.iter().rfind(|last| last.at != FindingLocation::default());
            let at = last.map_or_default(|last| FindingLocation { hand: None, seq: None, ..last.at.clone() });
            let what = format!(
                "further differences from the log, which are not listed: {}",
                self.log_count - MAX_LOG_FINDINGS
            );
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
        self.report
    }

    pub fn is_empty(&self) -> bool {
        self.report.records.findings.is_empty() && self.report.log.is_empty()
    }

    /// Whether there are neither findings nor warnings, so that the order of a merge does not matter.
    pub fn is_silent(&self) -> bool {
        self.is_empty() && self.report.coverage.warnings == 0
    }

    /// Whether a reader of the signed log may get other records than the replays did. That is so if the log has a
    /// finding, or if a table or wallet has a record before its first, from which that reader would take the previous
    /// hash.
    pub fn may_log_differ_from_replays(&self) -> bool {
        let is_before_first = |finding: &Finding| match finding {
            Finding::Stray(orphan) => orphan.missing == "chain",
            Finding::Record { what, .. } => what.ends_with(BEFORE_FIRST_RECORD),
            _ => false,
        };
        !self.report.log.is_empty() || self.report.records.findings.iter().any(is_before_first)
    }

    /// Returns a number that grows with each finding that this job adds.
    pub const fn count(&self) -> u64 {
        self.log_count + self.other_count
    }

    /// Adds the findings that a check has kept back until their place in the order was reached.
    pub fn add_deferred(&mut self, deferred: &mut Findings) {
        std::mem::take(deferred).report.records.findings.into_iter().for_each(|finding| self.add(finding));
    }

    /// Whether any finding concerns a record or its chips, as opposed to the schema or the reports.
    pub fn has_any_about_records(&self) -> bool {
        let is_general =
            |finding: &Finding| matches!(finding, Finding::Record { at, .. } if *at == FindingLocation::default());
        !self.report.log.is_empty() || !self.report.records.findings.iter().all(is_general)
    }

    pub const fn coverage(&mut self) -> &mut Coverage {
        &mut self.report.coverage
    }

    pub fn add_chips(&mut self, currency: &str, chips: i128) {
        self.report.add_chips(currency, chips);
    }

    pub const fn note_intact_deck(&mut self) {
        self.report.has_intact_deck = true;
    }

    /// Removes the findings that later evidence has excused.
    pub fn withdraw(&mut self, is_excused: impl Fn(&Finding) -> bool) {
        self.report.records.findings.retain(|finding| !is_excused(finding));
    }

    pub fn add(&mut self, finding: Finding) {
        self.other_count += 1;
        let findings = &mut self.report.records.findings;
        // Skip a duplicate finding, because an unreadable row can be read twice in a row.
        if findings.last() != Some(&finding) {
            findings.push(finding);
        }
    }

    /// Adds a finding that an earlier release reports as `former`, so that its acknowledgement still applies.
    pub fn add_reworded(&mut self, finding: Finding, former: &Finding) {
        if finding != *former {
            self.report.reworded_findings.insert(former.to_string(), finding.to_string());
        }
        self.add(finding);
    }

    /// Adds a warning about an anomaly that may be fraud but may also be harmless.
    pub fn warn(&mut self, kind: WarningKind, at: &impl Display, what: &str) {
        self.report.count_warnings(kind, 1);
        self.report.add_warnings([AuditWarning { kind, text: format!("{at}: {what}") }]);
    }

    /// Adds a warning that is always listed.
    pub fn warn_without_limit(&mut self, kind: WarningKind, warning: String) {
        self.report.count_warnings(kind, 1);
        self.report.uncapped_warnings.push(AuditWarning { kind, text: warning });
    }

    pub fn warn_of_late_record(&mut self, kind: WarningKind, warning: String) {
        self.report.count_warnings(kind, 1);
        self.report.add_late_record_warnings([AuditWarning { kind, text: warning }]);
    }

    /// Reports that the log contradicts a tree head. Such a finding is always listed.
    pub fn add_head_finding(&mut self, witness: Witness, what: String) {
        self.report.log.push(LogFinding { witness, at: FindingLocation::default(), what });
    }

    /// Reports that the log contradicts the rest of the database.
    pub fn add_log_finding(&mut self, at: FindingLocation, what: String) {
        self.log_count += 1;
        if self.log_count <= MAX_LOG_FINDINGS {
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
    }

    /// Turns damage into a finding and returns `None`. Returns any other error, which ends the audit.
    pub fn report_if_corrupt<T>(
        &mut self,
        at: &FindingLocation,
        result: Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let what = match result {
            Ok(result) => return Ok(Some(result)),
            Err(StoreError::Corrupt(what)) => what,
            Err(StoreError::MissingMonth(month)) => StoreError::describe_missing_month(&month),
            Err(error) => return Err(error),
        };
        self.add(Finding::Record { at: at.clone(), what });
        Ok(None)
    }

    /// Reports a record that failed to replay. If its hash chain is intact, the record was already invalid when it was
    /// written, and the finding is `Replay`. Otherwise the finding is `Record`.
    pub fn report_invalid_record(
        &mut self,
        at: &FindingLocation,
        stream: &Stream,
        before: Tip,
        sealed: &ChainedRecord,
        wrong: InvalidRecord,
    ) {
        let at = at.record(wrong.seq);
        let what = wrong.what;
        let is_chained = sealed.follows(stream, before);
        self.add(if is_chained { Finding::Replay { at, what } } else { Finding::Record { at, what } });
    }

    /// Reports a finding if a stored value differs from the value computed from the records.
    pub fn compare_stored_value<T: Display + PartialEq>(
        &mut self,
        at: &FindingLocation,
        label: &str,
        found: &T,
        expected: &T,
    ) {
        if found != expected {
            let what = format!("{label} is {found}, replay gives {expected}");
            self.add(Finding::Record { at: at.clone(), what });
        }
    }

    /// Reports a finding if a stream's stored tip (its last sequence number and hash) differs from the replayed tip.
    pub fn compare_tip(&mut self, at: &FindingLocation, found: Tip, expected: Tip) {
        let describe = |tip: Tip| format!("{} with the hash {}", tip.seq.0, tip.hash);
        self.compare_stored_value(at, "the last record", &describe(found), &describe(expected));
    }

    /// Reports a finding if a stored balance differs from the replayed one.
    pub fn compare_balance(&mut self, at: &FindingLocation, label: &str, found: i64, expected: i64) {
        if found != expected {
            self.add(Finding::Balance { at: at.clone(), of: label.to_owned(), found, expected });
        }
    }
}

/// Joins `items` with commas, or returns "nothing" if there are none.
pub fn format_list<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "nothing".to_owned() } else { items.join(", ") }
}

/// Returns the words that name a currency after a figure. The default currency needs none.
pub fn in_currency(name: &str) -> String {
    if name.is_empty() { String::new() } else { format!(" in {name:?}") }
}
