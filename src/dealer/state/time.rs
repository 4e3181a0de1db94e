//! Reads the dealer's clock. The clock can be set back, so records can have timestamps in the future.

use std::sync::atomic::{AtomicI64, Ordering};

use super::State;
use crate::engine::{Micros, Now};

#[derive(Debug)]
pub(super) struct ClockReadings {
    last: AtomicI64,
    /// The first time that was read from the clock after the dealer started, or after the clock was last set back.
    set_at: AtomicI64,
}

impl Default for ClockReadings {
    fn default() -> ClockReadings {
        ClockReadings { last: AtomicI64::new(i64::MAX), set_at: AtomicI64::new(i64::MAX) }
    }
}

impl State {
    /// Returns the current time. Dealers that share a database all use the database's clock.
    pub fn now(&self) -> Micros {
        let now = self.store.now().unwrap_or_else(|| Micros(self.world.now()));
        let ClockReadings { last, set_at } = &self.clock_readings;
        // Store `set_at` before `last`, so that any thread that sees the new reading also sees that the clock was set
        // back.
        if last.load(Ordering::Acquire) > now.0.saturating_add(Now::MAX_SKEW) {
            set_at.store(now.0, Ordering::Relaxed);
        }
        last.store(now.0, Ordering::Release);
        now
    }

    /// Returns the current time as a `Now`, for comparison with the timestamps of records.
    pub fn now_for_comparison(&self) -> Now {
        let at = self.now();
        Now { at, set_at: Micros(self.clock_readings.set_at.load(Ordering::Relaxed)) }
    }
}
