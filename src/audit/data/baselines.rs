//! Defines the state that an audit saves, so that the next audit needs to check only new data.
//!
//! The *boundary* is the size of the log's stored tree head. Resume points never pass it, because a failover can lose
//! later leaves. A *baseline* is the resume point of a table or wallet. It holds the state of the replay just before
//! the first record or hand that has no leaf below the boundary. Neither the boundary nor a baseline is copied from the
//! row of a table or wallet.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::engine::Seat;
use crate::evidence::Frontier;
use crate::ledger::{TableId, WalletKey};
use crate::record::{Hash, Seq, Tip};
use crate::sha256::sha256;

/// The version of the audit's checks. Increment it whenever a check of the records is added or the format of a
/// baseline changes. An older program then needs a full audit before it can continue.
pub(crate) const CHECKS_VERSION: u32 = 6;

/// The oldest version of the checks whose baselines an incremental audit accepts. Raising it makes every nightly job
/// fail until a full audit is run.
pub(crate) const MIN_CHECKS_VERSION: u32 = 1;

/// The position at which the next incremental audit resumes. The default value starts from the beginning.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Baselines {
    /// The frontier of the log's Merkle tree at the resume point.
    pub(crate) log: Frontier,
    /// Most tables of an old room are closed. The next audit shares their baselines, instead of copying them.
    pub(crate) tables: BTreeMap<TableId, Arc<TableBaseline>>,
    pub(crate) wallets: BTreeMap<WalletKey, WalletBaseline>,
    /// The versions of each staff record that audits have seen, oldest first. An unchanged record has exactly one
    /// version.
    pub(crate) staff: BTreeMap<u64, Vec<StaffRecordVersion>>,
    /// The decks that any audit has opened, even beyond the boundary. An audit without their keys keeps them here.
    pub(crate) opened_decks: BTreeMap<TableId, OpenedDecks>,
    pub(crate) pins: Pins,
    pub(crate) closed_books: ClosedBooks,
    /// The size of the largest stored checkpoint that an audit has seen.
    pub(crate) signed_size: Option<u64>,
    /// Whether any audit has compared the schema.
    pub(crate) has_checked_schema: bool,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StaffRecordVersion {
    /// A description of the record, which is shown to the auditor if the record is deleted.
    pub summary: String,
    #[serde(with = "hex")]
    pub hash: [u8; 32],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TableBaseline {
    pub record: ChainLink,
    /// The number of the last hand, and the hash of its last record.
    pub hand: ChainLink,
    #[serde(with = "hex")]
    pub hand_id: [u8; 16],
    pub stacks: [i64; Seat::COUNT],
    pub rake: i64,
    pub conduct: ConductBaseline,
    pub opened_decks: u64,
    /// The last table record whose leaf was checked. It can be later than `record`, because a table record written
    /// during a hand is logged before the hand but replayed after it.
    pub logged_record: LoggedEntry,
    pub logged_hand: LoggedEntry,
}

/// The facts about a table's last hand that the next audit needs in order to check deals, missed turns and timestamps.
/// Times are in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ConductBaseline {
    pub moved_at: Option<i64>,
    pub pause_ms: Option<u32>,
    /// A bit mask of the seats that have missed two turns in a row. Bit `n` represents seat `n`.
    pub missed_turns: u16,
    pub hands_time: Option<i64>,
    pub table_time: Option<i64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct WalletBaseline {
    pub logged: LoggedEntry,
    pub balance: i64,
    pub time: Option<i64>,
}

/// The last record or hand of a series whose leaf is below the boundary, and the log index of that leaf.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LoggedEntry {
    pub link: ChainLink,
    pub leaf: Option<u64>,
}

impl Baselines {
    /// Returns the number of hands that earlier audits have already checked.
    pub fn hand_count(&self) -> u64 {
        self.tables.values().map(|baseline| baseline.hand.number).fold(0, u64::saturating_add)
    }

    /// Adds the decks that another audit has opened.
    pub(crate) fn add_opened_decks(&mut self, other: &Baselines) {
        for (table, opened) in &other.opened_decks {
            self.opened_decks.entry(*table).or_default().add_opened(opened);
        }
        for (table, own) in &mut self.tables {
            let Some(other) = other.tables.get(table) else { continue };
            // The other audit may have gone further, and those hands must not count.
            let opened = other.opened_decks.saturating_sub(other.hand.number.saturating_sub(own.hand.number));
            if opened > own.opened_decks {
                Arc::make_mut(own).opened_decks = opened;
            }
        }
    }

    /// Whether a wallet or table has audited values without a pin, as in a state file of an older version.
    pub(crate) fn lacks_pins(&self) -> bool {
        let mut played_tables = self.tables.iter().filter(|(_, baseline)| baseline.hand.number > 0);
        self.wallets.keys().any(|wallet| !self.pins.transfer_times.contains_key(wallet))
            || played_tables.any(|(table, _)| !self.pins.end_numbers.contains_key(table))
    }

    /// Returns the number of audited hands whose decks were not decrypted.
    pub(crate) fn unopened_deck_count(&self) -> u64 {
        self.tables.values().map(|baseline| baseline.opened_decks).fold(self.hand_count(), u64::saturating_sub)
    }
}

/// The number and hash of a record or hand, which identify a position in a hash chain. Number 0 means an empty chain.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ChainLink {
    pub number: u64,
    #[serde(with = "hex")]
    pub hash: [u8; 32],
}

impl ChainLink {
    pub const fn from_tip(tip: Tip) -> ChainLink {
        ChainLink { number: tip.seq.0, hash: tip.hash.0 }
    }

    pub const fn tip(self) -> Tip {
        Tip { seq: Seq(self.number), hash: Hash(self.hash) }
    }
}

/// The time up to which the books are audited, and what has been added to that time since.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClosedBooks {
    /// The time before which no new transfer or settlement may count, in microseconds. It never moves back.
    pub until: Option<i64>,
    /// The logged entries that did count before it. They are kept because a later audit no longer sees them as new.
    pub additions: Additions,
}

/// The entries that were added to closed books, by currency and by the number of their day since 1970 in UTC.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Additions(pub BTreeMap<String, BTreeMap<i64, Addition>>);

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Addition {
    /// The location of one entry. It is the first in alphabetical order, so the order of the replays does not matter.
    pub example: String,
    pub transfers: u64,
    pub into_wallets: i64,
    pub out_of_wallets: i64,
    pub hands: u64,
    pub rake: i64,
}

impl Additions {
    pub fn add(&mut self, currency: &str, day: i64, more: &Addition) {
        let sum = self.0.entry(currency.to_owned()).or_default().entry(day).or_default();
        if sum.example.is_empty() || more.example < sum.example {
            sum.example.clone_from(&more.example);
        }

        sum.transfers += more.transfers;
        sum.into_wallets = sum.into_wallets.saturating_add(more.into_wallets);
        sum.out_of_wallets = sum.out_of_wallets.saturating_add(more.out_of_wallets);
        sum.hands += more.hands;
        sum.rake = sum.rake.saturating_add(more.rake);
    }

    pub fn merge(&mut self, other: &Additions) {
        for (currency, day, more) in other.days() {
            self.add(currency, day, more);
        }
    }

    pub fn days(&self) -> impl Iterator<Item = (&str, i64, &Addition)> {
        self.0.iter().flat_map(|(currency, days)| days.iter().map(move |(day, sum)| (currency.as_str(), *day, sum)))
    }
}

// Remembers which decks audits have opened, so that a later audit notices if one is destroyed.

/// The decks of one table that any audit has opened, or has reported as unchecked.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenedDecks {
    /// The first and last number of each run of consecutive hands.
    hands: BTreeMap<u64, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted: Option<CountedDecks>,
    /// The number of the last hand in each batch of unchecked decks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub batches: BTreeMap<DeckBatch, u64>,
}

/// Identifies the audit that first reported some decks as unchecked, by the size of the log in its state file. A full
/// audit groups decks by their batch, so that it repeats the findings that were acknowledged after incremental ones.
pub type DeckBatch = u64;

/// All but `unopened` of the decks up to `last_hand` were opened, but the state file did not say which.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CountedDecks {
    pub last_hand: u64,
    pub unopened: u64,
}

impl OpenedDecks {
    /// Converts the count of opened decks, which is all that state files up to version 0.4.0 have.
    pub fn from_count(last_hand: u64, opened: u64) -> Option<OpenedDecks> {
        (opened > 0).then(|| match last_hand.saturating_sub(opened) {
            0 => OpenedDecks { hands: [(1, last_hand)].into(), ..OpenedDecks::default() },
            unopened => OpenedDecks { counted: Some(CountedDecks { last_hand, unopened }), ..OpenedDecks::default() },
        })
    }

    /// Returns the first number of the run that contains the hand `number`.
    pub fn find_run(&self, number: u64) -> Option<u64> {
        let (first, last) = self.hands.range(..=number).next_back()?;
        (number <= *last).then_some(*first)
    }

    pub fn find_batch(&self, number: u64) -> Option<DeckBatch> {
        self.batches.iter().find(|(_, last)| number <= **last).map(|(batch, _)| *batch)
    }

    /// Adds the decks that `other` lists as opened.
    fn add_opened(&mut self, other: &OpenedDecks) {
        let mut runs: Vec<_> = std::mem::take(&mut self.hands).into_iter().chain(other.hands.clone()).collect();
        runs.sort_unstable();
        for (first, last) in runs {
            match self.hands.values_mut().next_back().filter(|end| first <= end.saturating_add(1)) {
                Some(end) => *end = last.max(*end),
                None => _ = self.hands.insert(first, last),
            }
        }
    }

    pub fn insert(&mut self, number: u64) {
        if self.find_run(number).is_none() {
            let first = self.find_run(number.saturating_sub(1)).unwrap_or(number);
            let last = self.hands.remove(&number.saturating_add(1)).unwrap_or(number);
            self.hands.insert(first, last);
        }
    }
}

// Defines the hashes with which a state file remembers the values that no signature covers, but that answers depend
// on. Nothing honest changes such a value once its record is in the log, so the comparison needs no tolerance.

/// The unsigned values that audits have seen. They are kept apart from the baselines, so that they survive an audit in
/// which their table or wallet is missing.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Pins {
    /// The `stored_at` of each wallet's transfers, which decides their period in the books.
    pub transfer_times: BTreeMap<WalletKey, Segments>,
    /// The `ended` of each table's hands, which decides their order in exports.
    pub end_numbers: BTreeMap<TableId, Segments>,
    /// The `created_at` of each table, in microseconds.
    pub creation_times: BTreeMap<TableId, i64>,
}

impl Pins {
    pub fn extend(&mut self, newer: Pins) {
        self.transfer_times.extend(newer.transfer_times);
        self.end_numbers.extend(newer.end_numbers);
        self.creation_times.extend(newer.creation_times);
    }
}

/// The hashes of consecutive ranges of a numbered series of values, each with the number of its last value.
///
/// An unchanged series has one segment. A segment that has changed keeps its original hash and stops growing, and a new
/// one begins. So the change is reported in the same words until it is undone, and later values are still protected.
pub(crate) type Segments = Vec<ChainLink>;

/// A segment whose values no longer give its saved hash.
#[derive(PartialEq, Eq, Debug)]
pub struct ChangedSegment {
    pub numbers: RangeInclusive<u64>,
    /// The hash of the values that are stored now.
    pub hash: [u8; 32],
}

/// Compares a series of values with its saved segments, and extends the last segment with new values.
pub struct SegmentHasher {
    closed: Segments,
    /// The saved segments whose last value has not been reached yet.
    unverified: VecDeque<ChainLink>,
    /// The hash of the current segment up to the latest value.
    running: ChainLink,
    /// The hash of the current segment up to the latest value that may be saved.
    open: ChainLink,
    /// Whether a value of the current segment is missing. Other checks report that.
    has_gap: bool,
}

impl SegmentHasher {
    /// Starts after the value with the number `start`. Returns `None` if `saved` cannot be continued from there.
    pub fn new(saved: &[ChainLink], start: u64) -> Option<SegmentHasher> {
        let mut closed = saved.to_vec();
        if start > 0 {
            let last = closed.pop_if(|last| last.number == start)?;
            return Some(SegmentHasher {
                closed,
                unverified: VecDeque::new(),
                running: last,
                open: last,
                has_gap: false,
            });
        }

        // Leave out an empty last segment, so that the one before it grows again if its change has been undone.
        closed.dedup_by_key(|segment| segment.number);
        let empty = ChainLink::default();
        Some(SegmentHasher {
            closed: Vec::new(),
            unverified: closed.into(),
            running: empty,
            open: empty,
            has_gap: false,
        })
    }

    /// Adds the next value, and returns the segment that it completes if that has changed. A new value is saved only if
    /// `is_logged`, because a failover can lose later ones.
    pub fn add_value(&mut self, number: u64, value: i64, is_logged: bool) -> Option<ChangedSegment> {
        while let Some(skipped) = self.unverified.pop_front_if(|saved| saved.number < number) {
            self.close_segment(skipped);
        }

        self.has_gap |= number.checked_sub(1) != Some(self.running.number);
        self.running = ChainLink { number, hash: sha256(&[&self.running.hash, &value.to_be_bytes()]) };

        let Some(saved) = self.unverified.pop_front_if(|saved| saved.number == number) else {
            if is_logged && !self.has_gap {
                self.open = self.running;
            }
            return None;
        };
        if saved == self.running && self.unverified.is_empty() {
            self.open = saved;
            return None;
        }

        let first = self.closed.last().map_or(1, |previous| previous.number + 1);
        let has_changed = saved != self.running && !self.has_gap;
        let changed = has_changed.then_some(ChangedSegment { numbers: first..=number, hash: self.running.hash });
        self.close_segment(saved);
        changed
    }

    fn close_segment(&mut self, saved: ChainLink) {
        self.closed.push(saved);
        self.running = ChainLink { number: saved.number, ..ChainLink::default() };
        self.open = self.running;
        self.has_gap = false;
    }

    /// Returns the segments to save.
    pub fn finish(mut self) -> Segments {
        if self.unverified.is_empty() && self.open.number > 0 {
            self.closed.push(self.open);
        }
        self.closed.extend(self.unverified);
        self.closed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The number after which an audit starts, the stored values, and the changed segments.
    type Step = (u64, &'static [i64], &'static [RangeInclusive<u64>]);

    /// Audits the values after `start`, where 0 stands for a missing value. Returns the changed segments.
    fn audit(saved: &mut Segments, start: u64, values: &[i64]) -> Vec<RangeInclusive<u64>> {
        let mut hasher = SegmentHasher::new(saved, start).expect("the segments end there");
        let present = (1..).zip(values).filter(|(number, value)| *number > start && **value != 0);
        let changed = present.filter_map(|(number, value)| hasher.add_value(number, *value, true));
        let changed = changed.map(|segment| segment.numbers).collect();
        *saved = hasher.finish();
        changed
    }

    #[test]
    #[expect(clippy::single_range_in_vec_init, reason = "a step lists ranges, and often only one")]
    fn change_is_reported_until_it_is_undone() {
        let script: [Step; 12] = [
            (0, &[1, 2], &[]),
            (2, &[1, 2, 3], &[]),
            (0, &[1, 9, 3], &[1..=3]),
            (0, &[1, 9, 3], &[1..=3]),
            (3, &[1, 9, 3, 4], &[]),
            (0, &[1, 9, 3, 4, 5], &[1..=3]),
            (0, &[1, 9, 3, 9, 5], &[1..=3, 4..=5]),
            (0, &[1, 2, 3, 4, 5], &[]),
            // Values that are deleted for one audit cannot come back changed.
            (0, &[1, 0, 0, 4], &[]),
            (0, &[], &[]),
            (0, &[1, 9, 3, 4, 9], &[1..=3, 4..=5]),
            (0, &[1, 2, 3, 4, 5, 6], &[]),
        ];

        let mut saved = Segments::new();
        for (step, (start, values, changed)) in script.into_iter().enumerate() {
            assert_eq!(audit(&mut saved, start, values), changed, "step {step}");
        }
    }

    #[test]
    fn value_that_is_not_logged_yet_may_be_replaced() {
        let mut hasher = SegmentHasher::new(&[], 0).expect("a start");
        hasher.add_value(1, 1, true);
        hasher.add_value(2, 2, false);

        assert_eq!(audit(&mut hasher.finish(), 0, &[1, 9]), []);
    }
}
