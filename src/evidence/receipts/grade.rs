//! Grades how well a player's cut kept the house from choosing the deal, in a hand whose evidence has been verified.

use std::collections::{BTreeMap, BTreeSet};

use super::Receipts;
use crate::engine::{Outcome, Player, SeatSet};
use crate::evidence::check::CheckedHand;
use crate::ledger::{HandId, TableId};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CutGrade {
    Full,
    /// Another player's cut is missing, so the house could have chosen from up to `deals` different deals.
    Partial {
        deals: u32,
    },
    None(UncutReason),
}

/// The reason why a player's cut did not affect the deal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum UncutReason {
    NoReceipt,
    NotSent,
    UsedTwice,
    Voided,
    NotRecorded,
}

/// The reason why a hand does not count as fully protected by the user's cut. The summary lists the reasons in the
/// order of these variants.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum DowngradeReason {
    False,
    Replaced,
    WithoutEvidence,
    Voided,
    None,
    Partial,
    TimedOut,
    DownCardsNotProved,
}

impl DowngradeReason {
    /// Returns the name of the reason, which all verifier implementations share.
    pub const fn name(self) -> &'static str {
        match self {
            DowngradeReason::False => "false",
            DowngradeReason::Replaced => "replaced",
            DowngradeReason::WithoutEvidence => "without evidence",
            DowngradeReason::Voided => "voided",
            DowngradeReason::None => "none",
            DowngradeReason::Partial => "partial",
            DowngradeReason::TimedOut => "timed out",
            DowngradeReason::DownCardsNotProved => "down cards not proved",
        }
    }
}

impl Receipts {
    /// Returns the user's seats according to the receipts. The file's `player_id` must not be used for this, because it
    /// is unsigned.
    pub fn own_seats(&self, checked: &CheckedHand) -> SeatSet {
        self.for_hand(checked.id).iter().map(|receipt| receipt.seat).collect()
    }

    /// Grades how well the user's cut protected this hand. The same receipts must have been used to check the hand.
    pub fn grade_cut(&self, checked: &CheckedHand) -> CutGrade {
        let hand = &checked.hand;
        let own = self.own_seats(checked);
        let sent = || self.for_hand(checked.id).iter().filter_map(|receipt| Some((receipt.seat, receipt.pledge()?)));

        let missing = hand.missing_cuts();
        let faults = [
            (own.is_empty(), UncutReason::NoReceipt),
            (sent().map(|(seat, _)| seat).collect::<SeatSet>() != own, UncutReason::NotSent),
            (sent().any(|(_, pledge)| self.openings.get(pledge) == Some(&None)), UncutReason::UsedTwice),
            (hand.positions().is_none(), UncutReason::Voided),
            (own.iter().any(|seat| missing.contains(seat)), UncutReason::NotRecorded),
        ];

        match faults.into_iter().find(|(applies, _)| *applies) {
            Some((_, why)) => CutGrade::None(why),
            None if missing.is_empty() => CutGrade::Full,
            None => CutGrade::Partial { deals: 1 << hand.pledges().filter(|(seat, _)| !own.contains(*seat)).count() },
        }
    }

    /// Returns the reason why the user's cut did not fully protect the hand, based on this file alone. A valid cut is
    /// not enough, because the house can still undo a deal that it dislikes. It can void the hand, time the player out,
    /// or show the player different down cards.
    pub fn downgrade_reason(&self, checked: &CheckedHand) -> Option<DowngradeReason> {
        let hand = &checked.hand;
        let own = self.own_seats(checked);
        let grade = self.grade_cut(checked);
        let timed_out = [false, true].map(|away| checked.timed_out_seats(away));
        let causes = [
            (hand.outcome() != Some(&Outcome::Settled), DowngradeReason::Voided),
            (matches!(grade, CutGrade::None(_)), DowngradeReason::None),
            (grade != CutGrade::Full, DowngradeReason::Partial),
            (self.has_conflicting_id((checked.start.table, hand.number()), checked.id), DowngradeReason::Replaced),
            (own.iter().any(|seat| timed_out.iter().any(|seats| seats.contains(seat))), DowngradeReason::TimedOut),
            (!self.unproved_seats(checked).is_empty(), DowngradeReason::DownCardsNotProved),
        ];
        causes.into_iter().find(|(applies, _)| *applies).map(|(_, cause)| cause)
    }

    /// Returns those of the user's seats for which this file fails to prove all down cards.
    fn unproved_seats(&self, checked: &CheckedHand) -> SeatSet {
        let down = |seat| checked.hand.player(seat).into_iter().flat_map(Player::down);
        self.own_seats(checked).iter().filter(|seat| down(*seat).any(|at| checked.proved.card(at).is_none())).collect()
    }
}

// Counts the hands in all receipts and evidence files. The house could withhold the evidence of a rigged hand, so a
// hand that has a receipt but no evidence counts as unprotected.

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
