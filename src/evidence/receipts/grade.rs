//! Grades how well a player's cut protected them in one proved hand.

use super::Receipts;
use crate::engine::{Outcome, Player, SeatSet};
use crate::evidence::check::CheckedHand;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Grade {
    Full,
    /// The house could choose from up to `deals` different deals.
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

/// The reason why the summary does not count a hand as "full". The variants are in the order in which it lists them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Cause {
    False,
    Replaced,
    WithoutEvidence,
    Voided,
    None,
    Partial,
    TimedOut,
    DownCardsNotProved,
}

impl Cause {
    /// The name of the cause, which is the same in every verifier.
    pub const fn name(self) -> &'static str {
        match self {
            Cause::False => "false",
            Cause::Replaced => "replaced",
            Cause::WithoutEvidence => "without evidence",
            Cause::Voided => "voided",
            Cause::None => "none",
            Cause::Partial => "partial",
            Cause::TimedOut => "timed out",
            Cause::DownCardsNotProved => "down cards not proved",
        }
    }
}

impl Receipts {
    /// Returns the user's seats according to the receipts. The file's `player_id` must not be used for this, because it
    /// is unsigned.
    pub fn own_seats(&self, checked: &CheckedHand) -> SeatSet {
        self.for_hand(checked.id).iter().map(|receipt| receipt.seat).collect()
    }

    /// Grades the user's cut. The hand must have been checked with these receipts.
    pub fn grade(&self, checked: &CheckedHand) -> Grade {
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
            Some((_, why)) => Grade::None(why),
            None if missing.is_empty() => Grade::Full,
            None => Grade::Partial { deals: 1 << hand.pledges().filter(|(seat, _)| !own.contains(*seat)).count() },
        }
    }

    /// Returns the reason why the hand does not count as "full", judging by this file alone. Even after the cut, the
    /// house could undo a deal that it dislikes by voiding the hand, timing the player out, or showing the player
    /// different down cards.
    pub fn cause(&self, checked: &CheckedHand) -> Option<Cause> {
        let hand = &checked.hand;
        let own = self.own_seats(checked);
        let grade = self.grade(checked);
        let timed_out = [false, true].map(|away| checked.timed_out_seats(away));
        let causes = [
            (hand.outcome() != Some(&Outcome::Settled), Cause::Voided),
            (matches!(grade, Grade::None(_)), Cause::None),
            (grade != Grade::Full, Cause::Partial),
            (self.has_conflicting_id((checked.start.table, hand.number()), checked.id), Cause::Replaced),
            (own.iter().any(|seat| timed_out.iter().any(|seats| seats.contains(seat))), Cause::TimedOut),
            (!self.unproved_seats(checked).is_empty(), Cause::DownCardsNotProved),
        ];
        causes.into_iter().find(|(applies, _)| *applies).map(|(_, cause)| cause)
    }

    /// Returns the user's seats whose down cards this file does not prove.
    pub(super) fn unproved_seats(&self, checked: &CheckedHand) -> SeatSet {
        let down = |seat| checked.hand.player(seat).into_iter().flat_map(Player::down);
        self.own_seats(checked).iter().filter(|seat| down(*seat).any(|at| checked.proved.card(at).is_none())).collect()
    }
}
