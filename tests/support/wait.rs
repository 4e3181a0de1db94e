//! Helpers for waiting in tests. Every wait has a timeout, after which it panics and reports what it was waiting for.
//!
//! Use [`eventually`] to poll for a condition, and [`WithTimeout::with_timeout`] to wait for a single future. A failed
//! assertion inside a check ends the test immediately, and is not retried.

use std::fmt::Display;
use std::panic::Location;
use std::time::Duration;

use razz_dealer::internal::world::Stopwatch;
use tokio::time::{sleep, timeout};

/// The default timeout of a wait. It is generous, because only a failing test waits this long.
pub const TIMEOUT: Duration = Duration::from_mins(2);

/// The result of polling a condition. `true`, `Some` and `Ok` end the wait. On a timeout, the panic message includes
/// the last `Err`.
pub trait PollResult {
    type Value;

    fn into_result(self) -> Result<Self::Value, String>;
}

impl PollResult for bool {
    type Value = ();

    fn into_result(self) -> Result<(), String> {
        self.then_some(()).into_result()
    }
}

impl<T> PollResult for Option<T> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.ok_or_else(String::new)
    }
}

impl<T, E: Display> PollResult for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.map_err(|seen| format!("; last seen: {seen}"))
    }
}

struct Wait<'a> {
    what: &'a str,
    limit: Duration,
    location: &'static Location<'static>,
    stopwatch: Stopwatch,
    last_seen: String,
}

impl Wait<'_> {
    #[track_caller]
    fn begin(limit: Duration, what: &str) -> Wait<'_> {
        Wait { what, limit, location: Location::caller(), stopwatch: Stopwatch::start(), last_seen: String::new() }
    }

    /// Returns the delay before the next poll, which grows with the time already waited. Panics if the timeout has
    /// expired.
    fn next_delay(&mut self, seen: String) -> Duration {
        self.last_seen = seen;
        if self.stopwatch.elapsed() > self.limit {
            self.fail();
        }
        (self.stopwatch.elapsed() / 20).clamp(Duration::from_millis(1), Duration::from_millis(100))
    }

    fn fail(&self) -> ! {
        panic!("{}: waited {:?} for {}{}", self.location, self.limit, self.what, self.last_seen)
    }
}

/// Polls `check` until it succeeds, and returns its value.
#[track_caller]
pub fn eventually<C: PollResult>(what: &str, check: impl AsyncFnMut() -> C) -> impl Future<Output = C::Value> {
    eventually_within(TIMEOUT, what, check)
}

/// Polls like [`eventually`], but with the timeout `limit`. A short timeout is reliable only on an idle machine or with
/// a paused clock.
#[track_caller]
pub fn eventually_within<C: PollResult>(
    limit: Duration,
    what: &str,
    mut check: impl AsyncFnMut() -> C,
) -> impl Future<Output = C::Value> {
    let mut wait = Wait::begin(limit, what);
    Box::pin(async move {
        loop {
            let left = limit.saturating_sub(wait.stopwatch.elapsed());
            match timeout(left, check()).await.unwrap_or_else(|_| wait.fail()).into_result() {
                Ok(found) => return found,
                Err(seen) => sleep(wait.next_delay(seen)).await,
            }
        }
    })
}

/// Polls like [`eventually_within`], but blocks the thread. The timeout cannot interrupt a `check` that hangs.
#[track_caller]
pub fn eventually_blocking<C: PollResult>(limit: Duration, what: &str, mut check: impl FnMut() -> C) -> C::Value {
    let mut wait = Wait::begin(limit, what);
    loop {
        match check().into_result() {
            Ok(found) => return found,
            Err(seen) => std::thread::sleep(wait.next_delay(seen)),
        }
    }
}

pub trait WithTimeout: Future + Sized {
    /// Awaits this future, and panics after the default timeout. For a stream with heartbeats, wrap the whole read
    /// loop, because a single read never times out.
    #[track_caller]
    fn with_timeout(self, what: &str) -> impl Future<Output = Self::Output> {
        let wait = Wait::begin(TIMEOUT, what);
        let future = Box::pin(self);
        async move { timeout(wait.limit, future).await.unwrap_or_else(|_| wait.fail()) }
    }
}

impl<F: Future> WithTimeout for F {}
