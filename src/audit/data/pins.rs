//! Defines the hashes with which a state file remembers the values that no signature covers, but that answers depend
//! on. Nothing honest changes such a value once its record is in the log, so the comparison needs no tolerance.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;

use super::chain_link::ChainLink;
use crate::ledger::{TableId, WalletKey};
use crate::sha256::sha256;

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
