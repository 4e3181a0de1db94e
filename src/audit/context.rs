//! Holds the state of a running audit, and the checks that are common to all records.

use std::fmt::Display;

use parking_lot::Mutex;

use super::clock_steps::{ClockEvidence, ClockStep};
use super::exclusions::PlayerRecord;
use super::incremental::IncrementalAudit;
use super::log::{Fingerprint, LogSnapshot};
use super::lost_decks::LostDecks;
use super::reports::Comparison;
use super::rows::{PAGE, Rows};
use super::seeds::RecentSeeds;
use super::staff::StaffHistory;
use super::stops::{DealsInStops, Stop};
use super::times::MisdatedRecord;
use super::{Finding, FindingLocation, LogFinding, Progress, Report, Scope, Witness};
use crate::record::{ChainedRecord, Origin, Stream, Tip};
use crate::replay::InvalidRecord;
use crate::store::{LogAudit, Store, StoreError, StoredRecord};

/// The maximum number of log differences listed per table or wallet. There is a limit because one modified record
/// changes all later hashes.
const MAX_LOG_FINDINGS: u64 = 100;

/// The number of hands that an audit checks before it yields to other tasks.
const HANDS_PER_YIELD: u32 = 4;

/// The state of a running audit, or of one of its jobs.
pub(super) struct Audit<'a> {
    pub store: &'a dyn Store,
    pub scope: &'a Scope,
    /// The store's audit queries for leaves, decks, totals and columns. `None` if this kind of store has no log.
    pub reads: Option<&'a dyn LogAudit>,
    /// The signed log. `None` if the store has no log, or its head cannot be read.
    pub log: Option<LogSnapshot<'a>>,
    /// The resume points that the earlier audit saved, and the new ones. `None` if this audit saves no resume points.
    pub incremental: Option<&'a IncrementalAudit<'a>>,
    /// The comparison with the stored reports. All jobs add their expected totals to it.
    pub comparison: Option<&'a Mutex<Option<Comparison>>>,
    /// The staff records. `None` if they cannot be read.
    pub staff: Option<&'a StaffHistory>,
    /// The stops of play. Empty if the staff records cannot be read.
    pub stops: &'a [Stop],
    /// A callback that adds to the progress of the whole audit.
    add_progress: &'a (dyn Fn(Progress) + Sync),
    /// The progress made since the last call to `add_progress`.
    pub unreported: Progress,
    /// The results so far, except for the progress counts.
    pub report: Report,
    /// The fingerprint of the leaves that were hashed into the tree.
    pub hashed: Fingerprint,
    /// The fingerprint of the leaves that were compared with records.
    pub compared: Fingerprint,
    pub seeds: RecentSeeds,
    /// The current table's decks that do not open, and that an earlier audit may have opened.
    pub possibly_lost_decks: LostDecks,
    /// The current table's hands that were dealt while play was stopped.
    pub deals_in_stops: DealsInStops,
    pub deferred: DeferredChecks,
    /// The number of log differences that this job has found.
    log_findings: u64,
    /// The number of hands checked since the audit last yielded to other tasks.
    hands_since_yield: u32,
}

/// The records that can be judged only after the whole replay, and the evidence that may excuse them.
#[derive(Default)]
pub(super) struct DeferredChecks {
    pub lost_decks: LostDecks,
    /// The records that lie inside a suspension.
    pub suspended: Vec<PlayerRecord>,
    pub misdated: Vec<MisdatedRecord>,
    pub clock: ClockEvidence,
    /// The confirmed steps of the clock, which `excuse_clock_steps` derives from `clock`.
    pub clock_steps: Vec<ClockStep>,
}

impl<'a> Audit<'a> {
    pub fn new(store: &'a dyn Store, scope: &'a Scope, add_progress: &'a (dyn Fn(Progress) + Sync)) -> Audit<'a> {
        let (unreported, report, hashed, compared) = Default::default();
        let reads = store.parts().log_audit;
        Audit {
            store,
            scope,
            reads,
            log: None,
            incremental: None,
            comparison: None,
            staff: None,
            stops: &[],
            add_progress,
            unreported,
            report,
            hashed,
            compared,
            seeds: RecentSeeds::default(),
            possibly_lost_decks: LostDecks::default(),
            deals_in_stops: DealsInStops::default(),
            deferred: DeferredChecks::default(),
            log_findings: 0,
            hands_since_yield: 0,
        }
    }

    /// Creates the state for a new job, with the same inputs as this audit and no results.
    pub fn new_job_state(&self) -> Audit<'a> {
        let Audit { log, incremental, comparison, staff, stops, .. } = *self;
        Audit { log, incremental, comparison, staff, stops, ..Audit::new(self.store, self.scope, self.add_progress) }
    }

    /// Whether this audit is neither incremental nor limited to one table.
    pub fn reads_all_hands(&self) -> bool {
        self.scope.only.is_none() && self.starting_baselines().is_none()
    }

    /// Merges the results of a finished job into this audit.
    pub fn merge(&mut self, mut part: Audit<'_>) {
        self.deferred.lost_decks.merge(std::mem::take(&mut part.deferred.lost_decks));
        self.deferred.suspended.append(&mut part.deferred.suspended);
        self.deferred.misdated.append(&mut part.deferred.misdated);
        self.deferred.clock.append(&mut part.deferred.clock);
        self.hashed.merge(part.hashed);
        self.compared.merge(part.compared);
        self.report.merge(part.finish());
    }

    pub fn finish(mut self) -> Report {
        self.report_progress();
        if self.log_findings > MAX_LOG_FINDINGS {
            let last = self.report.log.iter().rfind(|last| last.at != FindingLocation::default());
            let at = last.map(|last| FindingLocation { hand: None, seq: None, ..last.at.clone() }).unwrap_or_default();
            let what = format!(
                "further differences from the log, which are not listed: {}",
                self.log_findings - MAX_LOG_FINDINGS
            );
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
        self.report
    }

    /// Reports the progress made since the last call.
    pub fn report_progress(&mut self) {
        (self.add_progress)(std::mem::take(&mut self.unreported));
    }

    /// Yields to other tasks every few hands, so that other jobs can send their next reads, and so that calls to a
    /// dealer need not wait until a whole page is checked. Call this once per hand.
    pub async fn yield_periodically(&mut self) {
        self.hands_since_yield = (self.hands_since_yield + 1) % HANDS_PER_YIELD;
        if self.hands_since_yield == 0 {
            tokio::task::yield_now().await;
        }
    }

    pub fn add_finding(&mut self, finding: Finding) {
        let findings = &mut self.report.records.findings;
        // Skip a duplicate finding, because an unreadable row can be read twice in a row.
        if findings.last() != Some(&finding) {
            findings.push(finding);
        }
    }

    /// Adds a warning about an anomaly that may be fraud but may also be harmless.
    pub fn warn(&mut self, at: &impl Display, what: &str) {
        self.report.coverage.warnings += 1;
        self.report.add_warnings([format!("{at}: {what}")]);
    }

    /// Reports that the log contradicts the rest of the database.
    pub fn add_log_finding(&mut self, at: FindingLocation, what: String) {
        self.log_findings += 1;
        if self.log_findings <= MAX_LOG_FINDINGS {
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
    }

    /// Turns a `Corrupt` error into a finding and returns `None`. Returns any other error, which ends the audit.
    pub fn report_if_corrupt<T>(
        &mut self,
        at: &FindingLocation,
        result: Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        match result {
            Ok(result) => Ok(Some(result)),
            Err(StoreError::Corrupt(what)) => {
                self.add_finding(Finding::Record { at: at.clone(), what });
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns the next row if it satisfies `condition`. Unreadable rows are reported and skipped.
    pub async fn next_row<T: Send>(
        &mut self,
        at: &FindingLocation,
        rows: &mut Rows<'_, T>,
        condition: impl Fn(&T) -> bool + Send + Sync,
    ) -> Result<Option<T>, StoreError> {
        loop {
            let next = rows.next_if(&condition).await;
            if let Some(next) = self.report_if_corrupt(at, next)? {
                return Ok(next);
            }
        }
    }

    /// Returns the highest row number fetched so far. An unreadable row is reported as a finding.
    pub async fn highest_row_number<T: Send>(
        &mut self,
        at: &FindingLocation,
        rows: &mut Rows<'_, T>,
    ) -> Result<u64, StoreError> {
        let highest = rows.highest_number().await;
        Ok(self.report_if_corrupt(at, highest)?.unwrap_or_default())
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
        self.add_finding(if is_chained { Finding::Replay { at, what } } else { Finding::Record { at, what } });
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
            self.add_finding(Finding::Record { at: at.clone(), what });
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
            self.add_finding(Finding::Balance { at: at.clone(), of: label.to_owned(), found, expected });
        }
    }

    /// Compares a record's timestamp, actor and request ID with the columns of its row.
    pub fn compare_origin(&mut self, at: &FindingLocation, origin: &Origin, stored: &StoredRecord) {
        self.compare_time(at, origin.at, stored.stored_at);
        if let Some(request) = &stored.request {
            self.compare_stored_value(at, "the actor in its row", &request.actor, &origin.actor);
            self.compare_stored_value(at, "the request id in its row", &request.id, &origin.request_id);
        }
    }

    /// Adds one record to the progress, and reports the progress after each page of records.
    pub fn count_record(&mut self) {
        self.unreported.records += 1;
        if self.unreported.records >= PAGE.into() {
            self.report_progress();
        }
    }
}

/// Joins `items` with commas, or returns "nothing" if there are none.
pub(super) fn format_list<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "nothing".to_owned() } else { items.join(", ") }
}
