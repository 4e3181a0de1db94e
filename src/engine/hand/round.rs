//! The state of a betting round (R17, R19).

use super::super::values::chips::Chips;
use super::event::{Action, Street};

/// The state of a betting round. It decides what a short all-in counts as (R19).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Round {
    /// The last full level. The bring-in does not change it.
    pub(super) full_level: Chips,
    /// The highest wager. To call is to match it.
    pub(super) highest: Chips,
    /// The level of the last bet or raise, full or not. The bring-in does not count.
    pub(super) last_increase: Chips,
    /// How many bets and raises count toward the cap so far.
    pub(super) levels: u32,
    /// Whether this round has no cap (R17).
    pub(super) uncapped: bool,
    /// On third street: whether somebody has posted the bring-in or completed. True on later streets.
    pub(super) opened: bool,
    /// What was posted, if the opener had less than the bring-in (R14). `None` after the first raise.
    pub(super) short_post: Option<Chips>,
}

impl Round {
    /// Whether the cap is reached (R17).
    pub(super) fn is_capped(&self, max_raises: u8) -> bool {
        !self.uncapped && self.levels > u32::from(max_raises)
    }

    /// Whether a raise to `to` reaches the next full level, or at least half of the way to it (R19).
    pub(super) fn is_full(&self, to: Chips, bet: Chips) -> bool {
        to.less(self.full_level).double() >= bet
    }

    /// What a raise to `to` is called.
    pub(in super::super) fn name(&self, to: Chips, bet: Chips, street: Street) -> Action {
        if street > Street::Third && self.highest.is_zero() {
            Action::Bet
        } else if self.is_full(to, bet) && self.highest > self.full_level {
            Action::Complete
        } else {
            Action::Raise
        }
    }
}
