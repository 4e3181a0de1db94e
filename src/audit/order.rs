//! The order in time of the records of a table and of its hands.
//!
//! A record that is older than one before it can be fraud, such as a hand that ignores a change of its table. But a
//! clock can be set back, so this is a warning and no finding.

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
    /// A deal comes after the hand before, and between two records of the table.
    pub fn step_in_hand(&mut self, record: &HandRecord) -> Option<Mistimed> {
        if record.start.is_none() {
            return self.hands.step(record.origin.at);
        }
        self.hands = self.hands.max(self.table);
        let step_back = self.hands.step(record.origin.at);
        self.table = self.hands;
        step_back
    }

    /// Some records of the table must also come after the end of its latest hand.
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
