//! Counts the hands in all receipts and evidence files. The house could withhold the evidence of a rigged hand, so a
//! hand that has a receipt but no evidence counts as unprotected.

use std::collections::{BTreeMap, BTreeSet};

use super::{DowngradeReason, Receipts};
use crate::engine::SeatSet;
use crate::evidence::check::CheckedHand;
use crate::ledger::{HandId, TableId};

/// A table, and the number of one of its hands.
pub(crate) type TableHandNumber = (TableId, u64);

/// The results of the evidence files checked so far, by hand.
#[derive(Default)]
pub(crate) struct Tally(BTreeMap<HandId, HandResult>);

/// The combined result of all files for one hand.
#[derive(Default)]
struct HandResult {
    is_false: bool,
    proved: Option<ProvedHand>,
}

impl HandResult {
    /// Whether a file has proved the hand or was found to be false.
    fn is_conclusive(&self) -> bool {
        self.is_false || self.proved.is_some()
    }

    fn downgrade_reason(&self) -> Option<DowngradeReason> {
        match self {
            HandResult { is_false: true, .. } => Some(DowngradeReason::False),
            HandResult { proved: Some(proved), .. } => proved.cause,
            _ => Some(DowngradeReason::WithoutEvidence),
        }
    }
}

struct ProvedHand {
    at: TableHandNumber,
    cause: Option<DowngradeReason>,
    /// Those of the user's seats for which no file proves all down cards.
    unproved: SeatSet,
}

impl Tally {
    /// Adds a file that failed verification or whose signature was not checked.
    pub fn add_unproved_hand(&mut self, hand: HandId, is_false: bool) {
        self.0.entry(hand).or_default().is_false |= is_false;
    }

    pub fn add_proved_hand(&mut self, checked: &CheckedHand, receipts: &Receipts) {
        let at = (checked.start.table, checked.hand.number());
        let unproved = receipts.unproved_seats(checked);
        let files = self.0.entry(checked.id).or_default();
        let proved = files.proved.get_or_insert(ProvedHand { at, cause: receipts.downgrade_reason(checked), unproved });
        proved.unproved = proved.unproved.iter().filter(|seat| unproved.contains(*seat)).collect();
        proved.cause.take_if(|cause| *cause == DowngradeReason::DownCardsNotProved && proved.unproved.is_empty());
    }

    /// Returns one entry for each hand that the summary counts. An incomplete receipt line counts as a hand. A hand for
    /// which the house showed several different first records counts once for each.
    ///
    /// An entry's first value is the reason why the user's cut did not fully protect the hand, or `None` if it did. The
    /// second is the hand's table and number, if known.
    pub fn downgrade_reasons(&self, receipts: &Receipts) -> Vec<(Option<DowngradeReason>, Option<TableHandNumber>)> {
        // Two proved hands never share a table and number, because the second would fail with `TWO_VERSIONS`.
        let proved_numbers: BTreeSet<TableHandNumber> =
            self.0.values().filter_map(|result| Some(result.proved.as_ref()?.at)).collect();

        // Count the incomplete lines, and the hands that receipts name by ID.
        let mut hands = vec![(Some(DowngradeReason::WithoutEvidence), None); receipts.torn_lines];
        for ((at, id), openings) in group_openings_by_hand(receipts) {
            let is_replaced = || proved_numbers.contains(&at) || receipts.has_conflicting_id(at, id);
            let reason = match self.0.get(&id) {
                Some(result) if result.is_conclusive() => result.downgrade_reason(),
                _ if is_replaced() => Some(DowngradeReason::Replaced),
                _ => Some(DowngradeReason::WithoutEvidence),
            };
            hands.extend(std::iter::repeat_n((reason, Some(at)), openings.len().max(1)));
        }

        // Count the hands that have evidence but no receipt.
        for (_, result) in self.0.iter().filter(|(id, _)| receipts.for_hand(**id).is_empty()) {
            hands.push((result.downgrade_reason(), result.proved.as_ref().map(|proved| proved.at)));
        }

        // Count the hands that the house never showed, unless evidence has proved them.
        let not_shown = receipts.hands_without_id().filter(|at| !proved_numbers.contains(at));
        hands.extend(not_shown.map(|at| (Some(DowngradeReason::WithoutEvidence), Some(at))));
        hands
    }
}

/// Returns each hand that a receipt names by ID, with the hashes that the house showed for its first record.
fn group_openings_by_hand(receipts: &Receipts) -> BTreeMap<(TableHandNumber, HandId), BTreeSet<[u8; 32]>> {
    let mut openings_by_hand: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for (id, receipt) in receipts.all().filter_map(|receipt| Some((receipt.hand()?, receipt))) {
        let openings = openings_by_hand.entry(((receipt.table, receipt.number), id)).or_default();
        openings.extend(receipt.opening().map(|hash| hash.0));
    }
    openings_by_hand
}
