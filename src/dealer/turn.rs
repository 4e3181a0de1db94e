//! Describes the current turn. Both responses and rejections include it.

use std::time::Duration;

use crate::engine::{Chips, Legal, PlayerId, TurnTime};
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

impl TurnClock {
    /// Returns the clock of a turn that started at `began`, as of `now`.
    pub(super) fn new(began: Micros, time: TurnTime, now: Micros) -> TurnClock {
        let deadline = began.0.saturating_add(time.free + time.bank);
        let left = deadline.saturating_sub(now.0).clamp(0, time.free + time.bank);
        let duration = |micros: i64| Duration::from_micros(micros.unsigned_abs());
        TurnClock { deadline: Micros(deadline), left: duration(left), bank: duration(left.min(time.bank)) }
    }
}
