//! Points in time, and the time that players have to act (R38, R40).

/// Microseconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Micros(pub i64);

impl Micros {
    /// Whether it is in the years 1970 to 9999. No record is older, and protobuf cannot express a later time.
    pub(crate) const fn is_in_range(self) -> bool {
        0 <= self.0 && self.0 < 253_402_300_800_000_000
    }
}

/// The present, on a clock that may have been set back.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    pub at: Micros,
    /// Since this time, the clock has not gone back.
    pub set_at: Micros,
}

impl Now {
    /// The clocks of two dealers differ by less than this, in microseconds.
    pub const SKEW: i64 = 2_000_000;

    /// How long ago something was recorded, at least, in microseconds. A time in the future was recorded before the
    /// clock was set back. So nobody has to wait until the clock is there again.
    pub fn since(self, recorded: Micros) -> i64 {
        let then = if self.is_in_future(recorded) { self.set_at } else { recorded };
        self.at.0.saturating_sub(then.0)
    }

    pub const fn is_in_future(self, recorded: Micros) -> bool {
        recorded.0 > self.at.0.saturating_add(Now::SKEW)
    }
}

/// How long players may think, in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Clock {
    /// For each turn. 0: there is no clock.
    pub time_to_act_ms: u32,
    /// More time for the whole stay at the table. It is used when the time of a turn is over.
    pub time_bank_ms: u32,
    /// More time for a turn in which the player has no connection, or gets it back.
    pub reconnect_ms: u32,
}

impl Clock {
    /// Whether players have to act in time.
    pub const fn is_on(&self) -> bool {
        self.time_to_act_ms > 0
    }

    /// The longest time that a turn can take, in milliseconds. 0 without a clock.
    pub const fn longest_turn_ms(&self) -> u32 {
        if !self.is_on() {
            return 0;
        }
        self.time_to_act_ms.saturating_add(self.time_bank_ms).saturating_add(self.reconnect_ms)
    }
}

/// What a player has used of the clock since they sat down.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TimeUsed {
    /// Of the time bank, in milliseconds.
    pub bank_ms: u32,
    /// How many turns in a row the player has missed.
    pub missed_turns: u8,
}
