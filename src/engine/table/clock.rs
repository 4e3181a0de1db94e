//! Computes the time allowed for a turn, and determines which players are absent (R38, R40).

use super::Table;
use crate::engine::hand::Hand;
use crate::engine::values::seat::Seat;
use crate::engine::values::time::{Micros, TimeUsed};

/// The time allowed for the current turn, in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TurnTime {
    /// The time that the player may take before their time bank is used.
    pub free: i64,
    /// The remaining time bank, which is used once `free` has elapsed.
    pub bank: i64,
}

impl TurnTime {
    /// Returns the milliseconds of time bank used by a turn that lasted `took` microseconds.
    pub fn bank_used_ms(&self, took: i64) -> u32 {
        u32::try_from((took - self.free).clamp(0, self.bank) / 1000).unwrap_or(u32::MAX)
    }
}

impl Table {
    /// Returns each player's used time bank and missed turns, to be carried into the next hand. The result is empty if
    /// the table was restored without its latest hand.
    pub(super) fn carried_over_time_usage(&self) -> Vec<(Seat, TimeUsed)> {
        let used =
            self.occupants().filter(|(_, occupant)| occupant.first_hand <= self.hands).map(|(seat, occupant)| {
                let used = self.hand.time_used(seat);
                // Reset `missed_turns` for a player who has already been sat out for missing them.
                let missed_turns = if occupant.absent_in == self.hands { 0 } else { used.missed_turns };
                (seat, TimeUsed { missed_turns, ..used })
            });
        used.filter(|(_, used)| *used != TimeUsed::default()).collect()
    }

    /// Whether the player has missed two turns in a row and has not yet been sat out for it.
    pub fn must_sit_out(&self, seat: Seat) -> bool {
        let occupant = self.state.seats[seat].as_ref();
        let is_new = occupant.is_some_and(|seated| seated.first_hand <= self.hands && seated.absent_in != self.hands);
        is_new && self.hand.has_missed_turns(seat)
    }

    /// Whether the dealer acts for this player without waiting (R38). This applies to a player who is leaving and does
    /// not want to finish the hand. It also applies to one who has missed two turns in a row and has not returned. A
    /// player who only sits out still plays the current hand, except at a tournament table (R42).
    pub fn is_absent(&self, seat: Seat) -> bool {
        let Some(occupant) = &self.state.seats[seat] else { return false };
        let is_back = !self.must_sit_out(seat) && !occupant.sitting_out;
        self.state.is_away(seat) || self.hand.has_missed_turns(seat) && !is_back
    }

    /// Returns the time allowed for the current turn, which started at `began`. Returns `None` if the table has no
    /// clock or no player has to act.
    pub fn turn_time(&self, began: Micros) -> Option<TurnTime> {
        self.turn_time_in(&self.hand, began)
    }

    /// Like [`Table::turn_time`], but for an earlier state of a hand at this table.
    pub(crate) fn turn_time_in(&self, hand: &Hand, began: Micros) -> Option<TurnTime> {
        let seat = hand.waits_for()?;
        let clock = hand.opening().settings.clock;
        let micros = |millis: u32| i64::from(millis) * 1000;
        let reconnects = |seat: Seat| {
            self.state.seats[seat]
                .as_ref()
                .is_some_and(|occupant| occupant.disconnected || occupant.reconnected_at >= began)
        };
        let reconnect = if reconnects(seat) { micros(clock.reconnect_ms) } else { 0 };
        let time = TurnTime { free: micros(clock.time_to_act_ms) + reconnect, bank: micros(hand.bank_left_ms(seat)) };
        clock.is_on().then_some(time)
    }
}
