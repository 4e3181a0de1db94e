//! Whose turn it is. Answers and refusals both say so.

use std::time::Duration;

use crate::engine::{Chips, Legal, PlayerId};
use crate::record::Micros;

/// Whose turn it is, and what they may do.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Turn {
    /// The player.
    pub player: PlayerId,
    /// What the player has put in, in this round.
    pub wager: Chips,
    /// The seat and the legal actions.
    pub legal: Legal,
    /// The player's time, if there is a clock.
    pub clock: Option<TurnClock>,
}

/// The time of the player to act.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TurnClock {
    /// When it is up.
    pub deadline: Micros,
    /// What is left of it.
    pub left: Duration,
    /// How much of that comes from the time bank.
    pub bank: Duration,
}
