//! Tracks the database's clock. All dealers use it, so a wrong clock on one machine does no harm.

use std::time::Duration;

use parking_lot::Mutex;

use crate::record::Micros;
use crate::world::Stopwatch;

/// The SQL for the database's current time, in microseconds.
pub(super) const NOW_MICROS: &str = "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint";

/// The local clock is assumed to drift from the database's clock by at most the elapsed time divided by this number.
const DRIFT_DIVISOR: u32 = 1_000;

/// An estimate of the database's time, based on the last accepted reading.
#[derive(Debug, Default)]
pub(super) struct Clock(Mutex<Option<ClockReading>>);

#[derive(Clone, Copy, Debug)]
struct ClockReading {
    at: Micros,
    /// Measures the time since this reading.
    since: Stopwatch,
    /// The maximum error of this reading.
    max_error: Duration,
}

impl ClockReading {
    fn now(self) -> Micros {
        Micros(self.at.0 + to_micros(self.since.elapsed()))
    }

    fn is_better_than(self, last: ClockReading) -> bool {
        let last_error = last.max_error + last.since.elapsed() / DRIFT_DIVISOR;
        let difference = Duration::from_micros(self.now().0.abs_diff(last.now().0));
        // Beyond twice this reading's error, the old estimate is certain to be further from the database's time.
        self.max_error <= last_error || difference > last_error + 2 * self.max_error
    }
}

impl Clock {
    /// Sets the clock from a time that the database returned. `round_trip` must have been started when the query was
    /// sent. The database is assumed to have read its clock halfway through the round trip. A reading that is less
    /// precise than the current estimate is ignored, unless it shows that the database's clock was set.
    pub fn set_from_database_time(&self, database_time: Micros, round_trip: Stopwatch) {
        let max_error = round_trip.elapsed() / 2;
        let new =
            ClockReading { at: Micros(database_time.0 + to_micros(max_error)), since: Stopwatch::start(), max_error };
        let mut last = self.0.lock();
        if last.is_none_or(|last| new.is_better_than(last)) {
            *last = Some(new);
        }
    }

    /// Returns the database's current time, or `None` if the clock has not been set yet.
    pub fn now(&self) -> Option<Micros> {
        let last = *self.0.lock();
        last.map(ClockReading::now)
    }
}

fn to_micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_reading_is_used_only_if_the_clock_was_set() {
        let last = ClockReading { at: Micros(0), since: Stopwatch::start(), max_error: Duration::ZERO };
        // The slow reading is off by these minutes. Only a difference beyond its error shows that the clock was set.
        for (minutes, is_used) in [(0, false), (1, false), (-1, false), (10, true), (-10, true)] {
            let slow = ClockReading { at: Micros(minutes * 60_000_000), max_error: Duration::from_mins(1), ..last };
            assert_eq!(slow.is_better_than(last), is_used, "{minutes} minutes");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn database_is_assumed_to_read_its_clock_halfway_through_the_round_trip() {
        let (clock, round_trip) = (Clock::default(), Stopwatch::start());
        tokio::time::sleep(Duration::from_millis(300)).await;

        clock.set_from_database_time(Micros(1_000_000), round_trip);

        assert_eq!(clock.now(), Some(Micros(1_150_000)));
    }
}
