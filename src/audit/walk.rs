//! An audit that is running, and the checks that all records have in common.

use std::fmt::Display;

use parking_lot::Mutex;

use super::log::{Fingerprint, Log};
use super::reports::Comparison;
use super::rows::{PAGE, Rows};
use super::seeds::RecentSeeds;
use super::since::Since;
use super::{Finding, LogFinding, Place, Progress, Report, Scope, Witness};
use crate::record::{Origin, Sealed, Stream, Tip};
use crate::replay::Wrong;
use crate::store::{LogAudit, Store, StoreError, StoredRecord};

/// How many differences from the log are named for one table or wallet. One changed record changes all later hashes.
const LOG_FINDINGS: u64 = 100;

/// After so many hands, other tasks get the thread.
const HANDS_PER_TURN: u32 = 4;

/// An audit, or a part of it.
pub(super) struct Audit<'a> {
    pub store: &'a dyn Store,
    pub scope: &'a Scope,
    /// `None` if this kind of store has no log.
    pub reads: Option<&'a dyn LogAudit>,
    /// Also `None` if the head of the log cannot be read.
    pub log: Option<Log<'a>>,
    /// `None` if it leaves no marks.
    pub since: Option<&'a Since<'a>>,
    /// What all parts count for the check of the reports.
    pub comparison: Option<&'a Mutex<Option<Comparison>>>,
    /// Adds to the progress of the whole audit.
    add_progress: &'a (dyn Fn(Progress) + Sync),
    /// What was checked since that was called.
    pub untold: Progress,
    /// Without the progress.
    pub report: Report,
    /// The leaves that were hashed.
    pub hashed: Fingerprint,
    /// The leaves that were compared with the records.
    pub compared: Fingerprint,
    pub seeds: RecentSeeds,
    /// How many differences from the log this part has met.
    log_findings: u64,
    /// How many hands were checked since other tasks had the thread.
    busy_for: u32,
}

impl<'a> Audit<'a> {
    pub fn new(store: &'a dyn Store, scope: &'a Scope, add_progress: &'a (dyn Fn(Progress) + Sync)) -> Audit<'a> {
        let (untold, report, hashed, compared) = Default::default();
        let reads = store.parts().log_audit;
        Audit {
            store,
            scope,
            reads,
            log: None,
            since: None,
            comparison: None,
            add_progress,
            untold,
            report,
            hashed,
            compared,
            seeds: RecentSeeds::default(),
            log_findings: 0,
            busy_for: 0,
        }
    }

    /// A new part of this audit, which has checked nothing yet.
    pub fn part(&self) -> Audit<'a> {
        let Audit { log, since, comparison, .. } = *self;
        Audit { log, since, comparison, ..Audit::new(self.store, self.scope, self.add_progress) }
    }

    /// Whether this audit is neither incremental nor limited to one table.
    pub fn reads_all_hands(&self) -> bool {
        self.scope.only.is_none() && self.start().is_none()
    }

    /// Takes over the results of a part.
    pub fn merge(&mut self, part: Audit<'_>) {
        self.hashed.merge(part.hashed);
        self.compared.merge(part.compared);
        self.report.merge(part.finish());
    }

    pub fn finish(mut self) -> Report {
        self.tell();
        if self.log_findings > LOG_FINDINGS {
            let last = self.report.log.iter().rfind(|last| last.at != Place::default());
            let at = last.map(|last| Place { hand: None, seq: None, ..last.at.clone() }).unwrap_or_default();
            let what =
                format!("further differences from the log, which are not listed: {}", self.log_findings - LOG_FINDINGS);
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
        self.report
    }

    /// Reports the progress.
    pub fn tell(&mut self) {
        (self.add_progress)(std::mem::take(&mut self.untold));
    }

    /// Call it for each hand. Other jobs must send their next reads, and a dealer's calls must not wait for a page.
    pub async fn share_thread(&mut self) {
        self.busy_for = (self.busy_for + 1) % HANDS_PER_TURN;
        if self.busy_for == 0 {
            tokio::task::yield_now().await;
        }
    }

    pub fn find(&mut self, finding: Finding) {
        let findings = &mut self.report.records.findings;
        // An unreadable row can come twice in succession.
        if findings.last() != Some(&finding) {
            findings.push(finding);
        }
    }

    /// Something can be fraud, and can have an innocent cause.
    pub fn warn(&mut self, at: &Place, what: &str) {
        self.report.coverage.warnings += 1;
        self.report.list_warnings([format!("{at}: {what}")]);
    }

    /// The log contradicts the rest of the database.
    pub fn add_log_finding(&mut self, at: Place, what: String) {
        self.log_findings += 1;
        if self.log_findings <= LOG_FINDINGS {
            self.report.log.push(LogFinding { witness: Witness::Database, at, what });
        }
    }

    /// Damage is a finding, and then there is no answer. All other errors end the audit.
    pub fn readable<T>(&mut self, at: &Place, answer: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
        match answer {
            Ok(answer) => Ok(Some(answer)),
            Err(StoreError::Corrupt(what)) => {
                self.find(Finding::Record { at: at.clone(), what });
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// The next row, if it fulfils the condition. Rows that cannot be read are findings.
    pub async fn next<T: Send>(
        &mut self,
        at: &Place,
        rows: &mut Rows<'_, T>,
        condition: impl Fn(&T) -> bool + Send + Sync,
    ) -> Result<Option<T>, StoreError> {
        loop {
            let next = rows.next_if(&condition).await;
            if let Some(next) = self.readable(at, next)? {
                return Ok(next);
            }
        }
    }

    /// The highest number that was read. Rows that cannot be read are findings.
    pub async fn highest<T: Send>(&mut self, at: &Place, rows: &mut Rows<'_, T>) -> Result<u64, StoreError> {
        let highest = rows.highest().await;
        Ok(self.readable(at, highest)?.unwrap_or_default())
    }

    /// A record that does not follow. If it is chained to the record before, it was stored like this.
    pub fn wrong(&mut self, at: &Place, stream: &Stream, before: Tip, sealed: &Sealed, wrong: Wrong) {
        let (at, what) = (at.record(wrong.seq), wrong.what);
        let is_chained = sealed.follows(stream, before);
        self.find(if is_chained { Finding::Replay { at, what } } else { Finding::Record { at, what } });
    }

    /// Compares what is stored beside records with what the records say.
    pub fn compare<T: Display + PartialEq>(&mut self, at: &Place, of: &str, found: &T, expected: &T) {
        if found != expected {
            let what = format!("{of} is {found}, replay gives {expected}");
            self.find(Finding::Record { at: at.clone(), what });
        }
    }

    /// Compares the end of a stream.
    pub fn compare_tip(&mut self, at: &Place, found: Tip, expected: Tip) {
        let in_words = |tip: Tip| format!("{} with the hash {}", tip.seq.0, tip.hash);
        self.compare(at, "the last record", &in_words(found), &in_words(expected));
    }

    /// Compares a balance.
    pub fn compare_balance(&mut self, at: &Place, of: &str, found: i64, expected: i64) {
        if found != expected {
            self.find(Finding::Balance { at: at.clone(), of: of.to_owned(), found, expected });
        }
    }

    /// Compares a record with its time and its request as the database has them.
    pub fn compare_origin(&mut self, at: &Place, origin: &Origin, stored: &StoredRecord) {
        self.compare_time(at, origin.at, stored.stored_at);
        if let Some(request) = &stored.request {
            self.compare(at, "the actor in its row", &request.actor, &origin.actor);
            self.compare(at, "the request id in its row", &request.id, &origin.request_id);
        }
    }

    /// Counts a record.
    pub fn count_record(&mut self) {
        self.untold.records += 1;
        if self.untold.records >= PAGE.into() {
            self.tell();
        }
    }
}

/// A list as people read it.
pub(super) fn in_words<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    if items.is_empty() { "nothing".to_owned() } else { items.join(", ") }
}
