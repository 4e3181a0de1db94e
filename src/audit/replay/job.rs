//! The inputs and results of the replay of one table or wallet.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::prefetch::Prefetched;
use crate::audit::checks::answers::DealerAnswers;
use crate::audit::checks::books::{BooksEntry, ClosedBooksCheck, ReplayedBooks};
use crate::audit::checks::decks::lost::LostDecks;
use crate::audit::checks::log::leaves::{ComparedLeaves, LeafPosition};
use crate::audit::checks::reports::ExpectedReports;
use crate::audit::checks::staff::exclusions::Exclusions;
use crate::audit::checks::staff::records::StaffHistory;
use crate::audit::checks::staff::seizures::Withdrawals;
use crate::audit::checks::staff::stops::Stop;
use crate::audit::checks::times::TimeCheck;
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{FindingLocation, Pins, Progress, TableBaseline, WalletBaseline};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::store::reports::Batch;

/// The data that `run` prepares once for all replays.
pub struct Shared<'a> {
    /// The staff records. `None` if they cannot be read.
    pub staff: Option<&'a StaffHistory>,
    pub stops: &'a [Stop],
    pub reports: &'a ExpectedReports,
    pub answers: &'a DealerAnswers,
    /// The books that the auditor has asked for, if any.
    pub books: Option<&'a ReplayedBooks>,
    /// A callback that adds to the progress of the whole audit.
    pub add_progress: &'a (dyn Fn(Progress) + Sync),
}

/// The state of the checks that finish after all replays. `run` merges it, and gives each check its own part.
#[derive(Default)]
pub struct Notes {
    pub times: TimeCheck,
    pub leaves: ComparedLeaves,
    pub exclusions: Exclusions,
    pub seizures: Withdrawals,
    pub lost_decks: LostDecks,
    pub closed_books: ClosedBooksCheck,
    /// The pins that this audit has added or extended.
    pub pins: Pins,
    /// The lowest value of the column `ended` among the hands after the earlier audit's resume points.
    pub first_end: Option<i64>,
    /// The lowest ID among the finished hands that were replayed.
    pub first_hand: Option<HandId>,
    /// The resume points for the next audit. Empty if this audit saves none.
    pub tables: BTreeMap<TableId, Arc<TableBaseline>>,
    pub wallets: BTreeMap<WalletKey, WalletBaseline>,
}

impl Notes {
    /// Whether merging these notes gives the same result at any place in the order of the tables.
    pub fn can_merge_in_any_order(&self) -> bool {
        self.times.is_empty() && self.exclusions.is_empty() && self.seizures.is_empty() && !self.lost_decks.has_any()
    }

    pub fn merge(&mut self, other: Notes) {
        let Notes {
            times,
            leaves,
            exclusions,
            seizures,
            lost_decks,
            closed_books,
            pins,
            first_end,
            first_hand,
            tables,
            wallets,
        } = other;
        self.times.merge(times);
        self.leaves.merge(leaves);
        self.exclusions.merge(exclusions);
        self.seizures.extend(seizures);
        self.lost_decks.merge(lost_decks);
        self.closed_books.merge(&closed_books);
        self.pins.extend(pins);
        self.first_end = self.first_end.into_iter().chain(first_end).min();
        self.first_hand = self.first_hand.into_iter().chain(first_hand).min();
        self.tables.extend(tables);
        self.wallets.extend(wallets);
    }
}

/// The arguments that a replay passes on to its checks. No check gets the whole struct.
pub struct ReplayJob<'a> {
    pub inputs: &'a Inputs<'a>,
    pub shared: &'a Shared<'a>,
    /// The number of the thread that runs this replay.
    pub thread: usize,
    pub findings: &'a mut Findings,
    pub notes: &'a mut Notes,
    /// The rows that have been read already, together with those of other tables or wallets.
    pub prefetched: Prefetched,
    /// The progress made since the last call to `report_progress`.
    pub unreported: Progress,
}

impl ReplayJob<'_> {
    /// Adds one record to the progress, and reports the progress after each page of records.
    pub fn count_record(&mut self) {
        self.unreported.records += 1;
        if self.unreported.records >= PAGE.into() {
            self.report_progress();
        }
    }

    /// Adds a hand or a record to the expected reports. `add` is `None` if it cannot be replayed. `findings_before` is
    /// the count of findings before its replay, because a dealer may have counted an entry with a finding differently.
    pub fn add_report_entry(
        &self,
        position: LeafPosition,
        findings_before: u64,
        add: Option<impl FnOnce(&mut Batch, u64)>,
    ) {
        let is_intact = self.findings.count() == findings_before;
        self.shared.reports.add_log_entry(self.thread, position, add.filter(|_| is_intact));
    }

    pub fn add_books_entry(&mut self, at: &FindingLocation, entry: BooksEntry<'_>, position: LeafPosition) {
        self.notes.closed_books.note_entry(self.inputs, at, entry, position);
        self.shared.answers.add_entry(entry, position);
        if let Some(books) = self.shared.books {
            books.add_entry(entry);
        }
    }

    /// Notes that a hand or transfer cannot be replayed, so that the books may lack it.
    pub fn add_unreadable_entry(&self) {
        if let Some(books) = self.shared.books {
            books.add_unreadable_entry();
        }
    }

    pub fn report_progress(&mut self) {
        (self.shared.add_progress)(std::mem::take(&mut self.unreported));
    }
}
