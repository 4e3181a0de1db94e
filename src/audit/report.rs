//! What an audit is asked to check, and what it reports.

use std::collections::BTreeMap;
use std::fmt;

use super::{Finding, Place, Reconciled};
use crate::evidence::Head;
use crate::fairness::SealingKeys;
use crate::ledger::TableId;

/// One step back of the clock gives a warning at every busy table.
const MAX_WARNINGS: usize = 1_000;

/// What an audit checks.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// Only this table and its hands.
    pub only: Option<TableId>,
    /// The heads of checkpoints that were kept outside. The caller has verified their signatures.
    pub checkpoints: Vec<Head>,
    /// The keys with which to open the decks.
    pub keys: Option<SealingKeys>,
    /// Bytes that the database cannot guess. They key the fingerprint of the leaves.
    pub salt: [u8; 16],
    /// A dealer serves from the same store, so the audit reads less at a time.
    pub shares_store: bool,
}

/// What an audit has checked and found, the log included.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Report {
    /// The records and the chips.
    pub records: Reconciled,
    /// The chips of each currency but the default one, by its name.
    pub currencies: BTreeMap<String, i128>,
    /// Where the log differs from the records, from itself, or from a checkpoint.
    pub log: Vec<LogFinding>,
    /// Facts that can be fraud, and can have an innocent cause: the first ones, and then all late transfers.
    pub warnings: Vec<String>,
    /// Kept apart until the end, so that one stall does not displace the other warnings.
    pub(super) late_records: Vec<String>,
    /// These have no limit, because the time at which a transfer was stored decides its day in the books.
    pub(super) late_transfers: Vec<String>,
    /// How far the checks reach.
    pub coverage: Coverage,
}

/// How far the checks of an audit reach.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Coverage {
    /// The size of the log when the audit began.
    pub leaves: u64,
    /// Whether the root was computed from all those leaves.
    pub is_hashed: bool,
    /// How many checkpoints from outside were compared.
    pub checkpoints: u64,
    /// The size of the largest one that matches.
    pub covered_leaves: u64,
    /// The records whose leaves were still in the queue.
    pub queued: u64,
    /// The hands that had not ended, and so had no leaf.
    pub open_hands: u64,
    /// All warnings, also those that the report does not list.
    pub warnings: u64,
    /// The decks that were checked with their key.
    pub opened_decks: u64,
    /// The hands whose first record says that the deck was scripted.
    pub scripted_hands: u64,
    /// How many entries of the log the reports count. `None` if they were not compared.
    pub report_leaves: Option<u64>,
    /// How many earlier seeds each seed was compared with, at least.
    pub seed_window: u64,
}

/// Something that is wrong with the log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogFinding {
    /// What contradicts the leaves.
    pub witness: Witness,
    /// The hand or record. Empty if the finding is about the log itself.
    pub at: Place,
    /// What is wrong.
    pub what: String,
}

/// What the leaves of the log are compared with.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Witness {
    /// The rest of the database.
    Database,
    /// A checkpoint that was kept outside.
    Checkpoint,
}

impl Report {
    pub(super) fn list_warnings(&mut self, more: impl IntoIterator<Item = String>) {
        self.warnings.extend(more.into_iter().take(MAX_WARNINGS - self.warnings.len()));
    }

    pub(super) fn list_late_records(&mut self, more: impl IntoIterator<Item = String>) {
        self.late_records.extend(more.into_iter().take(MAX_WARNINGS - self.late_records.len()));
    }

    /// Moves all warnings into one list. Call it last.
    pub(super) fn join_warnings(&mut self) {
        let late_records = std::mem::take(&mut self.late_records);
        self.list_warnings(late_records);
        self.warnings.append(&mut self.late_transfers);
    }

    /// Counts chips of a currency.
    pub(super) fn add_chips(&mut self, currency: &str, chips: i128) {
        match currency {
            "" => self.records.chips += chips,
            other => *self.currencies.entry(other.to_owned()).or_default() += chips,
        }
    }

    /// Adds the report of another part of the audit, without its progress.
    pub(super) fn merge(&mut self, part: Report) {
        let Report { records, currencies, log, warnings, late_records, late_transfers, coverage } = part;
        self.records.chips += records.chips;
        for (currency, chips) in currencies {
            self.add_chips(&currency, chips);
        }
        self.records.findings.extend(records.findings);
        self.log.extend(log);
        self.list_warnings(warnings);
        self.list_late_records(late_records);
        self.late_transfers.extend(late_transfers);
        let sum = &mut self.coverage;
        sum.is_hashed |= coverage.is_hashed;
        sum.checkpoints += coverage.checkpoints;
        sum.covered_leaves += coverage.covered_leaves;
        sum.warnings += coverage.warnings;
        sum.report_leaves = sum.report_leaves.or(coverage.report_leaves);
        sum.queued += coverage.queued;
        sum.open_hands += coverage.open_hands;
        sum.opened_decks += coverage.opened_decks;
        sum.scripted_hands += coverage.scripted_hands;
    }
}

impl fmt::Display for LogFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LogFinding { at, what, .. } = self;
        if *at == Place::default() { write!(f, "log: {what}") } else { write!(f, "{at}: {what}") }
    }
}

impl From<Report> for Reconciled {
    fn from(Report { mut records, log, .. }: Report) -> Reconciled {
        records.findings.extend(log.into_iter().map(|LogFinding { at, what, .. }| Finding::Record { at, what }));
        records
    }
}
