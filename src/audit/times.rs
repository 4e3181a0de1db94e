//! Compares the timestamps in records with the times at which the database stored them.
//!
//! A record gets its timestamp before it is stored, and a frozen dealer or a stalled connection can delay the write
//! indefinitely. A record that was stored late is therefore only a warning. No delay explains a record that was stored
//! before its timestamp, so that is a finding.

use super::context::Audit;
use super::{Finding, Place};
use crate::history::rfc3339;
use crate::record::Micros;
use crate::replay::PlayedHand;
use crate::store::AuditedHand;

/// The maximum difference between two times that causes no warning or finding, in microseconds.
pub(super) const CLOCK_GAP: u64 = 5_000_000;

impl Audit<'_> {
    /// Compares `time` with `stored_at`. Reports a late write as a warning, and any other mismatch as a finding.
    pub(super) fn compare_time(&mut self, at: &Place, time: Micros, stored_at: Micros) {
        let Some(seconds) = seconds_between(time, stored_at) else { return };
        if !is_delay(time, stored_at) {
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
            self.report.add_late_records([warning]);
        }
    }

    /// Checks the timestamp in a hand's ID, which lists use to filter and sort hands. The ID and the first record use
    /// the same clock reading, so no delay can explain a difference between them.
    pub(super) fn compare_id_time(&mut self, at: &Place, stored: &AuditedHand, played: &PlayedHand) {
        let (in_id, in_record) = (stored.id.began_at(), played.log.began_at);
        let Some(first) = stored.records.first().filter(|_| seconds_between(in_id, in_record).is_some()) else {
            return;
        };
        // Consider only a late record here, because an early one has already been reported.
        let late = seconds_between(in_record, first.stored_at).filter(|_| is_delay(in_record, first.stored_at));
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

fn is_delay(time: Micros, stored_at: Micros) -> bool {
    time < stored_at && time.is_in_range() && stored_at.is_in_range()
}
