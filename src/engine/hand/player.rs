//! The state of one player in a hand.

use super::event::{Action, Street};
use super::opening::DealtIn;
use crate::engine::values::card::Card;
use crate::engine::values::chips::Chips;
use crate::engine::values::inline_list::InlineList;
use crate::engine::values::time::TimeUsed;

/// A player who was dealt in.
#[expect(clippy::struct_excessive_bools, reason = "the four flags are independent, and each has its own rule")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Player {
    /// The stack at the start of the hand.
    pub brought: Chips,
    /// The chips that the player has left.
    pub stack: Chips,
    /// The player's total contribution over all rounds, excluding returned chips.
    pub put_in: Chips,
    /// The player's contribution in the current round. The antes count as a separate round.
    pub wager: Chips,
    /// Whether the player has posted the ante, even a partial one. Stays false if the stakes have no ante.
    pub(super) anted: bool,
    /// Whether the player has folded.
    pub folded: bool,
    /// Whether the player has acted in the current round.
    pub(super) acted: bool,
    /// The player's last action in the current round.
    pub(in crate::engine) last_action: Option<Action>,
    /// Whether the betting is closed to the player: they have acted, and there has been no full raise since (R19).
    pub(in crate::engine) betting_closed: bool,
    /// The deck positions of the down cards, in the order dealt.
    pub(in crate::engine) down: InlineList<u8, 3>,
    /// The up cards, starting with the door card.
    pub(super) up: InlineList<Card, 4>,
    /// The down cards, once they are shown.
    pub(super) shown: InlineList<Card, 3>,
    /// The player's status in the showdown.
    pub(in crate::engine) showing: ShowdownStatus,
    /// The street of the player's last bet or raise, and the value of the hand's `raise_count` just after it.
    pub(super) aggression: Option<(Street, u32)>,
    /// The time bank that the player has used since sitting down, and their consecutive missed turns.
    pub(in crate::engine) time_used: TimeUsed,
}

/// A player's status in the showdown.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ShowdownStatus {
    /// The player has not yet shown, mucked or been offered the choice.
    #[default]
    Waiting,
    /// The player has been offered the choice to show or muck.
    Offered,
    /// The player's cards have been shown.
    Shown,
    /// The player has mucked their cards.
    Mucked,
}

impl Player {
    pub(in crate::engine) fn from_dealt_in(dealt: &DealtIn) -> Player {
        Player { brought: dealt.stack, stack: dealt.stack, ..Player::default() }
    }

    /// Whether the player is in the hand and has chips left.
    pub fn is_able(&self) -> bool {
        !self.folded && !self.stack.is_zero()
    }

    /// Whether the player is still in the hand but has no chips left.
    pub fn is_all_in(&self) -> bool {
        !self.folded && self.stack.is_zero()
    }

    /// Returns the up cards, starting with the door card.
    pub fn board(&self) -> impl Iterator<Item = Card> + '_ {
        self.up.iter()
    }

    /// Returns the deck positions of the down cards, in the order dealt.
    pub fn down(&self) -> impl Iterator<Item = u8> + '_ {
        self.down.iter()
    }

    /// The down cards that were shown.
    pub fn shown(&self) -> impl Iterator<Item = Card> + '_ {
        self.shown.iter()
    }

    /// The player's status in the showdown.
    pub const fn showing(&self) -> ShowdownStatus {
        self.showing
    }

    /// Moves chips from the stack to the pot, so that the player's total in this round becomes `to`.
    pub(super) fn increase_wager_to(&mut self, to: Chips) {
        let more = to - self.wager;
        self.stack -= more;
        self.wager = to;
        self.put_in += more;
    }

    /// Returns uncalled chips to the player's stack.
    pub(super) fn return_uncalled(&mut self, amount: Chips) {
        self.stack += amount;
        self.wager -= amount;
        self.put_in -= amount;
    }
}
