//! Points in time, and the time that players have to act (R38, R40).

/// A timestamp in microseconds since the Unix epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Micros(pub i64);

impl Micros {
    /// Whether the time is within the years 1970 to 9999. No record predates 1970, and protobuf cannot represent a time
    /// after 9999.
    pub(crate) const fn is_in_range(self) -> bool {
        0 <= self.0 && self.0 < 253_402_300_800_000_000
    }
}

/// The current time, read from a clock that may have been set back.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    pub at: Micros,
    /// The clock's first reading, or its first reading after it was last set back. It has only moved forward since.
    pub set_at: Micros,
}

impl Now {
    /// An upper bound on the difference between two dealers' clocks, in microseconds.
    pub const MAX_SKEW: i64 = 2_000_000;

    /// Returns a lower bound on the microseconds elapsed since the time `recorded`. If that time is more than
    /// `MAX_SKEW` in the future, the clock must have been set back. The result is then measured from `set_at`, so that
    /// callers need not wait for the clock to catch up.
    pub fn elapsed_since(self, recorded: Micros) -> i64 {
        let then = if self.is_in_future(recorded) { self.set_at } else { recorded };
        self.at.0.saturating_sub(then.0)
    }

    pub const fn is_in_future(self, recorded: Micros) -> bool {
        recorded.0 > self.at.0.saturating_add(Now::MAX_SKEW)
    }
}

/// The time limits for players' decisions, in milliseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Clock {
    /// The time allowed for each turn. 0 disables the clock.
    pub time_to_act_ms: u32,
    /// A reserve of time for the player's whole session, used when the time for a turn runs out.
    pub time_bank_ms: u32,
    /// The extra time allowed for a turn during which the player is disconnected or reconnects.
    pub reconnect_ms: u32,
}

impl Clock {
    /// Whether turns have a time limit.
    pub const fn is_on(&self) -> bool {
        self.time_to_act_ms > 0
    }

    /// Whether this clock can time a player out earlier than `old`.
    pub(crate) const fn is_stricter_than(&self, old: &Clock) -> bool {
        let is_shorter = self.time_to_act_ms < old.time_to_act_ms
            || self.time_bank_ms < old.time_bank_ms
            || self.reconnect_ms < old.reconnect_ms;
        self.is_on() && (is_shorter || !old.is_on())
    }

    /// Returns the longest possible duration of a turn in milliseconds, or 0 if the clock is disabled.
    pub const fn longest_turn_ms(&self) -> u32 {
        if !self.is_on() {
            return 0;
        }
        self.time_to_act_ms.saturating_add(self.time_bank_ms).saturating_add(self.reconnect_ms)
    }
}

/// The time bank that a player has used since sitting down, and their consecutive missed turns.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TimeUsed {
    /// The amount of time bank used, in milliseconds.
    pub bank_ms: u32,
    /// The number of consecutive turns that the player has missed.
    pub missed_turns: u8,
}
