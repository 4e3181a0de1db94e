//! How long the player to act may think, and who is absent (R38, R40).

use super::super::values::seat::Seat;
use super::super::values::time::{Micros, TimeUsed};
use super::Table;

/// How long the player to act may think, in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TurnTime {
    /// The time that costs nothing.
    pub free: i64,
    /// What is left of the time bank. It is used after that.
    pub bank: i64,
}

impl TurnTime {
    /// What a turn that took so long has used of the time bank, in milliseconds.
    pub fn bank_used_ms(&self, took: i64) -> u32 {
        u32::try_from((took - self.free).clamp(0, self.bank) / 1000).unwrap_or(u32::MAX)
    }
}

impl Table {
    /// What the players have used of the clock, for the next hand. Nothing, if the latest hand is missing.
    pub(super) fn next_time_used(&self) -> Vec<(Seat, TimeUsed)> {
        let used =
            self.occupants().filter(|(_, occupant)| occupant.first_hand <= self.hands).map(|(seat, occupant)| {
                let used = self.hand.time_used(seat);
                // Who was sat out for missed turns begins anew.
                let missed_turns = if occupant.absent_in == self.hands { 0 } else { used.missed_turns };
                (seat, TimeUsed { missed_turns, ..used })
            });
        used.filter(|(_, used)| *used != TimeUsed::default()).collect()
    }

    /// Whether the player has missed two turns in a row, and was not sat out for it yet.
    pub fn must_sit_out(&self, seat: Seat) -> bool {
        let occupant = self.state.seats[seat].as_ref();
        let is_new = occupant.is_some_and(|it| it.first_hand <= self.hands && it.absent_in != self.hands);
        is_new && self.hand.has_missed_turns(seat)
    }

    /// Whether the dealer acts for this player at once (R38): they leave without playing on, or have missed two turns
    /// in a row and are not back. Who only sits out plays their hand to its end, except at a tournament table (R42).
    pub fn is_absent(&self, seat: Seat) -> bool {
        let Some(occupant) = &self.state.seats[seat] else { return false };
        let is_back = !self.must_sit_out(seat) && !occupant.sitting_out;
        self.state.is_away(seat) || self.hand.has_missed_turns(seat) && !is_back
    }

    /// How long the player to act may think, if the turn began at this time. `None` if there is no clock, or nobody has
    /// to act.
    pub fn turn_time(&self, began: Micros) -> Option<TurnTime> {
        let (seat, clock) = (self.hand.waits_for()?, self.hand.opening().settings.clock);
        let micros = |millis: u32| i64::from(millis) * 1000;
        let reconnects = |seat: Seat| {
            self.state.seats[seat].as_ref().is_some_and(|it| it.disconnected || it.reconnected_at >= began)
        };
        let reconnect = if reconnects(seat) { micros(clock.reconnect_ms) } else { 0 };
        let time =
            TurnTime { free: micros(clock.time_to_act_ms) + reconnect, bank: micros(self.hand.bank_left_ms(seat)) };
        clock.is_on().then_some(time)
    }
}
