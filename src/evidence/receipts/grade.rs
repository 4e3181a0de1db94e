//! Grades how well a player's cut kept the house from choosing the deal, in a hand whose evidence has been verified.

use super::Receipts;
use crate::engine::{Outcome, Player, SeatSet};
use crate::evidence::check::CheckedHand;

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
    pub(super) fn unproved_seats(&self, checked: &CheckedHand) -> SeatSet {
        let down = |seat| checked.hand.player(seat).into_iter().flat_map(Player::down);
        self.own_seats(checked).iter().filter(|seat| down(*seat).any(|at| checked.proved.card(at).is_none())).collect()
    }
}
