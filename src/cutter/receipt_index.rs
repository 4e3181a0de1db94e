//! An index of the receipts of one player at one table.

use std::collections::{BTreeMap, BTreeSet};

use crate::engine::Seat;
use crate::evidence::receipts::{Receipt, ReceiptKind};
use crate::ledger::HandId;

#[derive(Default)]
pub(super) struct ReceiptIndex {
    pub numbers: BTreeSet<u64>,
    pub hands: BTreeSet<(u64, HandId, Seat)>,
    /// Every hand ID and opening hash in the receipts. A hand appears again if the house showed a different hash for
    /// it.
    pub openings: BTreeSet<(HandId, [u8; 32])>,
    pub cut_numbers: BTreeSet<u64>,
    /// The hand number and seat of each hand that was cut.
    pub cuts: BTreeMap<HandId, (u64, Seat)>,
    /// The hand number and seat of the most recently added line.
    pub last: Option<(u64, Seat)>,
}

impl ReceiptIndex {
    pub fn add(&mut self, receipt: &Receipt) {
        self.last = Some((receipt.number, receipt.seat));
        if !matches!(receipt.kind, ReceiptKind::NotCounted(..)) {
            self.numbers.insert(receipt.number);
        }
        let Some(id) = receipt.hand() else { return };
        self.hands.insert((receipt.number, id, receipt.seat));
        self.openings.extend(receipt.opening().map(|opening| (id, opening.0)));
        if receipt.pledge().is_some() {
            self.cut_numbers.insert(receipt.number);
            self.cuts.insert(id, (receipt.number, receipt.seat));
        }
    }
}
