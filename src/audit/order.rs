//! Checks that the records of a table and its hands are in chronological order.
//!
//! A record with an earlier timestamp than its predecessor can indicate fraud, such as a hand that ignores a change to
//! its table. But a clock can also be set back, so this is reported as a warning, not as a finding.

use super::Place;
use super::walk::Audit;
use crate::engine::{Hand, TableEvent};
use crate::record::{HandRecord, TableRecord};
use crate::replay::{CLOCK_SET_BACK, Mistimed, Timeline};

#[derive(Clone, Copy, Default)]
pub(super) struct Order {
    pub hands: Timeline,
    pub table: Timeline,
}

impl Order {
    /// Checks a hand record's timestamp. A deal must come after the previous hand, and between the table records around
    /// it.
    pub fn step_in_hand(&mut self, record: &HandRecord) -> Option<Mistimed> {
        if record.start.is_none() {
            return self.hands.step(record.origin.at);
        }
        self.hands = self.hands.max(self.table);
        let step_back = self.hands.step(record.origin.at);
        self.table = self.hands;
        step_back
    }

    /// Checks a table record's timestamp. Some events must also come after the end of the table's latest hand.
    pub fn step_at_table(&mut self, latest: &Hand, record: &TableRecord) -> Option<Mistimed> {
        let needs_end = match record.event {
            TableEvent::DeckOpened { hand, .. } => hand == latest.number(),
            TableEvent::SeatLeft { seat, .. } => latest.player(seat).is_some(),
            TableEvent::TableClosed => true,
            _ => false,
        };
        if needs_end {
            self.table = self.table.max(std::mem::take(&mut self.hands));
        }
        self.table.step(record.origin.at)
    }
}

impl Audit<'_> {
    pub(super) fn warn_of_order(&mut self, at: &Place, step_back: Option<Mistimed>) {
        if let Some(step_back) = step_back {
            self.warn(at, &format!("{step_back}. {CLOCK_SET_BACK}"));
        }
    }
}
