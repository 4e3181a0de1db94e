//! Tracks the database's clock. All dealers use it, so a wrong clock on one machine does no harm.

use std::time::Duration;

use parking_lot::Mutex;

use crate::record::Micros;
use crate::world::Stopwatch;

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

impl Clock {
    /// Sets the clock from a time that the database returned. `round_trip` must have been started when the query was
    /// sent. The database is assumed to have read its clock halfway through the round trip. A reading that is less
    /// precise than the current estimate is ignored.
    pub fn set_from_database_time(&self, database_time: Micros, round_trip: Stopwatch) {
        let max_error = round_trip.elapsed() / 2;
        let new =
            ClockReading { at: Micros(database_time.0 + to_micros(max_error)), since: Stopwatch::start(), max_error };
        let mut last = self.0.lock();
        if last.is_none_or(|last| max_error <= last.max_error + last.since.elapsed() / DRIFT_DIVISOR) {
            *last = Some(new);
        }
    }

    /// Returns the database's current time, or `None` if the clock has not been set yet.
    pub fn now(&self) -> Option<Micros> {
        let last = *self.0.lock();
        last.map(|last| Micros(last.at.0 + to_micros(last.since.elapsed())))
    }
}

fn to_micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}
