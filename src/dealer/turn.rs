//! Describes the current turn. Both responses and rejections include it.

use std::time::Duration;

use crate::engine::{Chips, Legal, PlayerId};
use crate::record::Micros;

/// The player who must act, and their legal actions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Turn {
    /// The ID of the player to act.
    pub player: PlayerId,
    /// The chips that the player has bet in this round.
    pub wager: Chips,
    /// The seat and the legal actions.
    pub legal: Legal,
    /// The player's remaining time, if the table has a clock.
    pub clock: Option<TurnClock>,
}

/// The deadline and remaining time of the player to act.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TurnClock {
    /// When the player's time runs out.
    pub deadline: Micros,
    /// The time until the deadline.
    pub left: Duration,
    /// The part of `left` that comes from the time bank.
    pub bank: Duration,
}
