//! Checks that the records of a table and its hands are in chronological order.
//!
//! A record with an earlier timestamp than its predecessor can indicate fraud, such as a hand that ignores a change to
//! its table. But a clock can also be set back, so this is reported as a warning, not as a finding.

use super::Place;
use super::context::Audit;
use crate::engine::{Hand, TableEvent};
use crate::record::{HandRecord, TableRecord};
use crate::replay::{CLOCK_SET_BACK, Timeline, TimingAnomaly};

#[derive(Clone, Copy, Default)]
pub(super) struct Timelines {
    pub hands: Timeline,
    pub table: Timeline,
}

impl Timelines {
    /// Checks a hand record's timestamp. A deal must come after the previous hand, and between the table records around
    /// it.
    pub fn check_hand_time(&mut self, record: &HandRecord) -> Option<TimingAnomaly> {
        if record.start.is_none() {
            return self.hands.advance(record.origin.at);
        }
        self.hands = self.hands.max(self.table);
        let step_back = self.hands.advance(record.origin.at);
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
        self.table.advance(record.origin.at)
    }
}

impl Audit<'_> {
    pub(super) fn warn_if_out_of_order(&mut self, at: &Place, step_back: Option<TimingAnomaly>) {
        if let Some(step_back) = step_back {
            self.warn(at, &format!("{step_back}. {CLOCK_SET_BACK}"));
        }
    }
}
