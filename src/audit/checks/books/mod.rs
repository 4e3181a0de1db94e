//! Protects the books of past periods, and computes them from the replay.

pub mod closed;
pub mod replayed;

use crate::engine::{Currency, Hand, Outcome};
use crate::ledger::Transfer;
use crate::record::Micros;
use crate::replay::PlayedHand;
use crate::reports::PeriodBooks;

/// A transfer or a settlement, with the time at which it counts in the books.
#[derive(Clone, Copy)]
pub struct BooksEntry<'a> {
    pub at: Micros,
    pub currency: &'a Currency,
    pub kind: EntryKind<'a>,
}

#[derive(Clone, Copy)]
pub enum EntryKind<'a> {
    Transfer(&'a Transfer),
    Settlement { hand: &'a Hand, rake: i64 },
}

impl<'a> BooksEntry<'a> {
    pub const fn from_transfer(transfer: &'a Transfer, stored_at: Micros) -> BooksEntry<'a> {
        BooksEntry { at: stored_at, currency: &transfer.currency, kind: EntryKind::Transfer(transfer) }
    }

    /// Returns `None` if the hand is open or voided.
    pub fn from_hand(PlayedHand { hand, log, .. }: &'a PlayedHand) -> Option<BooksEntry<'a>> {
        if hand.outcome() != Some(&Outcome::Settled) {
            return None;
        }
        let rake = hand.rake_parts().iter().map(|(_, part)| part.units()).sum();
        Some(BooksEntry { at: log.at, currency: &hand.opening().currency, kind: EntryKind::Settlement { hand, rake } })
    }

    /// Adds the entry to the books of its currency.
    pub fn add_to(self, books: &mut PeriodBooks) {
        match self.kind {
            EntryKind::Transfer(transfer) => books.add_transfer(self.at, transfer),
            EntryKind::Settlement { rake, .. } => books.add_settlement(self.at, rake),
        }
    }
}
