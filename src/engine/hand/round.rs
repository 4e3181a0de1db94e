//! The state of a betting round (R17, R19).

use super::event::{Action, Street};
use crate::engine::values::chips::Chips;

/// The state of a betting round, including the levels that determine how a short all-in counts (R19).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Round {
    /// The amount of the last full bet or raise. The bring-in does not change it.
    pub(super) full_level: Chips,
    /// The highest wager, which a player must match to call.
    pub(super) highest: Chips,
    /// The amount of the last bet or raise, whether or not it was full. The bring-in does not count.
    pub(super) last_increase: Chips,
    /// The number of bets and raises that count towards the cap.
    pub(super) levels: u32,
    /// Whether this round has no cap (R17).
    pub(super) uncapped: bool,
    /// Whether a player has posted the bring-in or completed. Always true after third street.
    pub(super) opened: bool,
    /// The amount posted by an opener who could not cover the bring-in (R14). Cleared by the first completion or raise.
    pub(super) short_post: Option<Chips>,
}

impl Round {
    /// Whether the round has reached the cap on raises (R17).
    pub(super) fn is_capped(&self, max_raises: u8) -> bool {
        !self.uncapped && self.levels > u32::from(max_raises)
    }

    /// Whether a raise to `to` counts as full, which requires at least half a bet above the last full level (R19).
    pub(super) fn is_full_raise(&self, to: Chips, bet: Chips) -> bool {
        to.less(self.full_level).double() >= bet
    }

    /// Classifies an increase to `to` as a bet, a completion or a raise.
    pub(in crate::engine) fn classify_raise(&self, to: Chips, bet: Chips, street: Street) -> Action {
        if street > Street::Third && self.highest.is_zero() {
            Action::Bet
        } else if self.is_full_raise(to, bet) && self.highest > self.full_level {
            Action::Complete
        } else {
            Action::Raise
        }
    }
}
