//! Compares the times in records with the times at which the database stored them.
//!
//! A record gets its time before it is stored, and a frozen dealer or a stalled connection can delay it without limit.
//! So a late record is only a warning. No delay makes a record early, so that is a finding.

use super::walk::Audit;
use super::{Finding, Place};
use crate::history::rfc3339;
use crate::record::Micros;
use crate::replay::PlayedHand;
use crate::store::AuditedHand;

/// How far two times may differ without a warning or a finding, in microseconds.
pub(super) const CLOCK_GAP: u64 = 5_000_000;

impl Audit<'_> {
    /// Checks that something was stored at the time that it states.
    pub(super) fn compare_time(&mut self, at: &Place, time: Micros, stored_at: Micros) {
        let Some(seconds) = seconds_between(time, stored_at) else { return };
        if !is_delay(time, stored_at) {
            return self.find(Finding::Time { at: at.clone(), seconds });
        }
        let [time, stored_at] = [time, stored_at].map(rfc3339);
        let warning =
            format!("{at}: it was stored {seconds} s late: its time is {time}, and it was stored at {stored_at}");
        self.report.coverage.warnings += 1;
        let is_transfer = at.table.is_none();
        if is_transfer {
            self.report.late_transfers.push(format!("{warning}. Lists of transfers and the feed use the later time"));
        } else {
            self.report.list_late_records([warning]);
        }
    }

    /// Lists filter and sort hands by the time in their ids. The id and the first record get the same reading of the
    /// clock, so no delay explains a difference between them.
    pub(super) fn compare_id_time(&mut self, at: &Place, stored: &AuditedHand, played: &PlayedHand) {
        let (in_id, in_record) = (stored.id.began_at(), played.log.began_at);
        let Some(first) = stored.records.first().filter(|_| seconds_between(in_id, in_record).is_some()) else {
            return;
        };
        // An early record is already a finding.
        let late = seconds_between(in_record, first.stored_at).filter(|_| is_delay(in_record, first.stored_at));
        if let Some(seconds) = seconds_between(in_id, first.stored_at).or(late) {
            self.find(Finding::Time { at: at.clone(), seconds });
        }
    }
}

/// The rounded difference, if it exceeds the tolerance.
fn seconds_between(one: Micros, other: Micros) -> Option<u64> {
    let gap = one.0.abs_diff(other.0);
    (gap > CLOCK_GAP).then(|| gap.saturating_add(500_000) / 1_000_000)
}

fn is_delay(time: Micros, stored_at: Micros) -> bool {
    time < stored_at && time.is_in_range() && stored_at.is_in_range()
}
