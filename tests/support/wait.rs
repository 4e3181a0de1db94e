//! Helpers for waiting in tests. Every wait has a timeout, after which it panics and reports what it was waiting for.
//!
//! Use [`eventually`] to poll for a condition, and [`InTime::in_time`] to wait for a single future. A failed assertion
//! inside a check ends the test immediately, and is not retried.

use std::fmt::Display;
use std::panic::Location;
use std::time::Duration;

use razz_dealer::world::Stopwatch;
use tokio::time::{sleep, timeout};

/// The default timeout of a wait. It is generous, because only a failing test waits this long.
pub const PATIENCE: Duration = Duration::from_mins(2);

/// The result of polling a condition. `true`, `Some` and `Ok` end the wait. On a timeout, the panic message includes
/// the last `Err`.
pub trait Check {
    type Found;

    fn found(self) -> Result<Self::Found, String>;
}

impl Check for bool {
    type Found = ();

    fn found(self) -> Result<(), String> {
        self.then_some(()).found()
    }
}

impl<T> Check for Option<T> {
    type Found = T;

    fn found(self) -> Result<T, String> {
        self.ok_or_else(String::new)
    }
}

impl<T, E: Display> Check for Result<T, E> {
    type Found = T;

    fn found(self) -> Result<T, String> {
        self.map_err(|seen| format!("; last seen: {seen}"))
    }
}

struct Wait<'a> {
    what: &'a str,
    limit: Duration,
    place: &'static Location<'static>,
    since: Stopwatch,
    seen: String,
}

impl Wait<'_> {
    #[track_caller]
    fn begin(limit: Duration, what: &str) -> Wait<'_> {
        Wait { what, limit, place: Location::caller(), since: Stopwatch::start(), seen: String::new() }
    }

    /// Returns the delay before the next poll, which grows with the time already waited. Panics if the timeout has
    /// expired.
    fn pause(&mut self, seen: String) -> Duration {
        self.seen = seen;
        if self.since.elapsed() > self.limit {
            self.fail();
        }
        (self.since.elapsed() / 20).clamp(Duration::from_millis(1), Duration::from_millis(100))
    }

    fn fail(&self) -> ! {
        panic!("{}: waited {:?} for {}{}", self.place, self.limit, self.what, self.seen)
    }
}

/// Polls `check` until it succeeds, and returns its value.
#[track_caller]
pub fn eventually<C: Check>(what: &str, check: impl AsyncFnMut() -> C) -> impl Future<Output = C::Found> {
    eventually_within(PATIENCE, what, check)
}

/// Polls like [`eventually`], but with the timeout `limit`. A short timeout is reliable only on an idle machine or with
/// a paused clock.
#[track_caller]
pub fn eventually_within<C: Check>(
    limit: Duration,
    what: &str,
    mut check: impl AsyncFnMut() -> C,
) -> impl Future<Output = C::Found> {
    let mut wait = Wait::begin(limit, what);
    Box::pin(async move {
        loop {
            let left = limit.saturating_sub(wait.since.elapsed());
            match timeout(left, check()).await.unwrap_or_else(|_| wait.fail()).found() {
                Ok(found) => return found,
                Err(seen) => sleep(wait.pause(seen)).await,
            }
        }
    })
}

/// Polls like [`eventually_within`], but blocks the thread. The timeout cannot interrupt a `check` that hangs.
#[track_caller]
pub fn eventually_blocking<C: Check>(limit: Duration, what: &str, mut check: impl FnMut() -> C) -> C::Found {
    let mut wait = Wait::begin(limit, what);
    loop {
        match check().found() {
            Ok(found) => return found,
            Err(seen) => std::thread::sleep(wait.pause(seen)),
        }
    }
}

pub trait InTime: Future + Sized {
    /// Awaits this future, and panics after the default timeout. For a stream with heartbeats, wrap the whole read
    /// loop, because a single read never times out.
    #[track_caller]
    fn in_time(self, what: &str) -> impl Future<Output = Self::Output> {
        let (wait, future) = (Wait::begin(PATIENCE, what), Box::pin(self));
        async move { timeout(wait.limit, future).await.unwrap_or_else(|_| wait.fail()) }
    }
}

impl<F: Future> InTime for F {}
