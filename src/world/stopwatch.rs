//! The monotonic clock.

use std::time::Duration;

/// Measures elapsed time with a monotonic clock, so changes to the wall clock do not affect it.
#[derive(Clone, Copy, Debug)]
// Uses tokio's clock, so that it stays consistent with timers in tests that pause time.
pub struct Stopwatch(tokio::time::Instant);

impl Stopwatch {
    /// Starts a new stopwatch.
    #[expect(clippy::disallowed_methods, reason = "this is the one place that reads the clock")]
    pub fn start() -> Stopwatch {
        Stopwatch(tokio::time::Instant::now())
    }

    /// Returns the time since the stopwatch was started.
    #[expect(clippy::disallowed_methods, reason = "this is the one place that reads the clock")]
    pub fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }
}
