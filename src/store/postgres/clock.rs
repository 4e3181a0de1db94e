//! The clock of the database. All dealers use it, so a wrong clock of one machine does no harm.

use std::time::Duration;

use parking_lot::Mutex;

use crate::record::Micros;
use crate::world::Stopwatch;

/// Two clocks move apart by less than this part of the time.
const DRIFT: u32 = 1_000;

/// The time of the database, as it was last read.
#[derive(Debug, Default)]
pub(super) struct Clock(Mutex<Option<Reading>>);

#[derive(Clone, Copy, Debug)]
struct Reading {
    at: Micros,
    /// Runs since then.
    since: Stopwatch,
    /// How wrong it can be.
    error: Duration,
}

impl Clock {
    /// Sets the clock to the answer of the database. `question` was started when the database was asked: the time was
    /// read in the middle between then and now. If the answer was so slow that the clock knows better, it stays.
    pub fn set(&self, answer: Micros, question: Stopwatch) {
        let error = question.elapsed() / 2;
        let new = Reading { at: Micros(answer.0 + micros(error)), since: Stopwatch::start(), error };
        let mut last = self.0.lock();
        if last.is_none_or(|last| error <= last.error + last.since.elapsed() / DRIFT) {
            *last = Some(new);
        }
    }

    /// The time now. `None` before the clock was set.
    pub fn now(&self) -> Option<Micros> {
        let last = *self.0.lock();
        last.map(|last| Micros(last.at.0 + micros(last.since.elapsed())))
    }
}

fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX)
}
