//! Compares the timestamps in records with each other, and with the times at which the database stored them.
//!
//! A record gets its timestamp before it is stored, and a frozen dealer or a stalled connection can delay the write
//! indefinitely. A record that was stored late is therefore only a warning. No delay explains a record that was stored
//! before its timestamp, so that is a finding.

use super::context::Audit;
use super::{Finding, Place};
use crate::engine::{Hand, TableEvent};
use crate::history::rfc3339;
use crate::record::{HandRecord, Micros, TableRecord};
use crate::replay::{CLOCK_SET_BACK, LatestTimestamp, PlayedHand, TimingAnomaly};
use crate::store::AuditedHand;

/// The tolerance for comparing two times, in microseconds. A larger difference causes a warning or a finding.
pub(super) const CLOCK_GAP: u64 = 5_000_000;

impl Audit<'_> {
    /// Compares `time` with `stored_at`. Reports a late write as a warning, and any other mismatch as a finding.
    pub(super) fn compare_time(&mut self, at: &Place, time: Micros, stored_at: Micros) {
        let Some(seconds) = seconds_between(time, stored_at) else { return };
        if !is_stored_later(time, stored_at) {
            return self.add_finding(Finding::Time { at: at.clone(), seconds });
        }
        let [time, stored_at] = [time, stored_at].map(rfc3339);
        let warning =
            format!("{at}: it was stored {seconds} s late: its time is {time}, and it was stored at {stored_at}");
        self.report.coverage.warnings += 1;
        let is_transfer = at.table.is_none();
        if is_transfer {
            self.report.late_transfers.push(format!("{warning}. Lists of transfers and the feed use the later time"));
        } else {
            self.report.add_late_record_warnings([warning]);
        }
    }

    /// Checks the timestamp embedded in a hand's ID, because hands are filtered and sorted by that timestamp. The ID
    /// and the first record use the same clock reading, so no delay can explain a difference between them.
    pub(super) fn check_hand_id_timestamp(&mut self, at: &Place, stored: &AuditedHand, played: &PlayedHand) {
        let in_id = stored.id.began_at();
        let in_record = played.log.began_at;
        let Some(first) = stored.records.first().filter(|_| seconds_between(in_id, in_record).is_some()) else {
            return;
        };
        // Use the gap between the first record's timestamp and `stored_at` only if the record was stored late. A record
        // that was stored before its timestamp has already been reported.
        let late = seconds_between(in_record, first.stored_at).filter(|_| is_stored_later(in_record, first.stored_at));
        if let Some(seconds) = seconds_between(in_id, first.stored_at).or(late) {
            self.add_finding(Finding::Time { at: at.clone(), seconds });
        }
    }
}

/// Returns the difference between two times, rounded to seconds, if it exceeds the tolerance.
fn seconds_between(one: Micros, other: Micros) -> Option<u64> {
    let gap = one.0.abs_diff(other.0);
    (gap > CLOCK_GAP).then(|| gap.saturating_add(500_000) / 1_000_000)
}

fn is_stored_later(time: Micros, stored_at: Micros) -> bool {
    time < stored_at && time.is_in_range() && stored_at.is_in_range()
}

/// Checks that the records of a table and its hands are in chronological order.
///
/// A record with an earlier timestamp than its predecessor can indicate fraud, such as a hand that ignores a change to
/// its table. But a clock can also be set back, so this is reported as a warning, not as a finding.
#[derive(Clone, Copy, Default)]
pub(super) struct Timelines {
    pub hands: LatestTimestamp,
    pub table: LatestTimestamp,
}

impl Timelines {
    /// Checks a hand record's timestamp. A deal must come after the previous hand and the previous table record, and
    /// before the next table record.
    pub fn check_hand_time(&mut self, record: &HandRecord) -> Option<TimingAnomaly> {
        if record.start.is_none() {
            return self.hands.observe_timestamp(record.origin.at);
        }
        self.hands = self.hands.max(self.table);
        let step_back = self.hands.observe_timestamp(record.origin.at);
        self.table = self.hands;
        step_back
    }

    /// Checks a table record's timestamp. Some events must also come after the end of the table's latest hand.
    pub fn check_table_time(&mut self, latest: &Hand, record: &TableRecord) -> Option<TimingAnomaly> {
        let needs_end = match record.event {
            TableEvent::DeckOpened { hand, .. } => hand == latest.number(),
            TableEvent::SeatLeft { seat, .. } => latest.player(seat).is_some(),
            TableEvent::TableClosed => true,
            _ => false,
        };
        if needs_end {
            self.table = self.table.max(std::mem::take(&mut self.hands));
        }
        self.table.observe_timestamp(record.origin.at)
    }
}

impl Audit<'_> {
    pub(super) fn warn_if_out_of_order(&mut self, at: &Place, step_back: Option<TimingAnomaly>) {
        if let Some(step_back) = step_back {
            self.warn(at, &format!("{step_back}. {CLOCK_SET_BACK}"));
        }
    }
}
