//! One player in a hand.

use super::super::values::card::Card;
use super::super::values::chips::Chips;
use super::super::values::held::Held;
use super::super::values::time::TimeUsed;
use super::event::Street;
use super::opening::DealtIn;

/// A player who was dealt in.
#[expect(clippy::struct_excessive_bools, reason = "four independent facts, each with its own rule")]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Player {
    /// The stack at the start of the hand.
    pub brought: Chips,
    /// The chips that the player has left.
    pub stack: Chips,
    /// What the player has put in, in all rounds, without what was returned.
    pub put_in: Chips,
    /// What the player has put in, in this round. The antes count as a round of their own.
    pub wager: Chips,
    /// Whether the ante was posted, even if it was less than the full ante or zero.
    pub(super) anted: bool,
    /// Gave the hand up.
    pub folded: bool,
    /// Acted in this round.
    pub(super) acted: bool,
    /// Acted, and there was no full raise since (R19).
    pub(in super::super) closed: bool,
    /// Positions of the down cards in the deck, in the order dealt.
    pub(in super::super) down: Held<u8, 3>,
    /// Up cards, the door card first.
    pub(super) up: Held<Card, 4>,
    /// The down cards, once they are shown.
    pub(super) shown: Held<Card, 3>,
    /// The player's part in the showdown.
    pub(in super::super) showing: Showing,
    /// The street of the player's last bet or raise, and its number among all bets and raises of the hand.
    pub(super) aggression: Option<(Street, u32)>,
    /// What the player has used of the clock since they sat down.
    pub(in super::super) time_used: TimeUsed,
}

/// What a player has done at the showdown.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Showing {
    /// Nothing yet.
    #[default]
    Waiting,
    /// Asked to show or muck.
    Offered,
    /// Shown.
    Shown,
    /// Mucked.
    Mucked,
}

impl Player {
    pub(in super::super) fn dealt_in(dealt: &DealtIn) -> Player {
        Player { brought: dealt.stack, stack: dealt.stack, ..Player::default() }
    }

    /// Whether the player is in the hand and has chips left.
    pub fn is_able(&self) -> bool {
        !self.folded && !self.stack.is_zero()
    }

    /// Whether the player is in the hand without chips left.
    pub fn is_all_in(&self) -> bool {
        !self.folded && self.stack.is_zero()
    }

    /// The up cards, the door card first.
    pub fn board(&self) -> impl Iterator<Item = Card> + '_ {
        self.up.iter()
    }

    /// Positions of the down cards in the deck, in the order dealt.
    pub fn down(&self) -> impl Iterator<Item = u8> + '_ {
        self.down.iter()
    }

    /// The down cards that were shown.
    pub fn shown(&self) -> impl Iterator<Item = Card> + '_ {
        self.shown.iter()
    }

    /// What the player has done at the showdown.
    pub const fn showing(&self) -> Showing {
        self.showing
    }

    /// Puts chips in, so that the player's total in this round becomes `to`.
    pub(super) fn wager_to(&mut self, to: Chips) {
        let more = to - self.wager;
        self.stack -= more;
        self.wager = to;
        self.put_in += more;
    }

    /// Takes back chips that nobody matched.
    pub(super) fn take_back(&mut self, amount: Chips) {
        self.stack += amount;
        self.wager -= amount;
        self.put_in -= amount;
    }
}
