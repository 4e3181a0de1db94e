//! Waiting. Each wait has a deadline, and then fails its test with what it waited for.
//!
//! Wait for a state with [`eventually`], and for one answer with [`InTime::in_time`]. An assertion inside a check ends
//! the test at once: nothing is repeated until it passes.

use std::fmt::Display;
use std::panic::Location;
use std::time::Duration;

use razz_dealer::world::Stopwatch;
use tokio::time::{sleep, timeout};

/// Only a test that fails waits this long.
pub const PATIENCE: Duration = Duration::from_mins(2);

/// The result of a check. `true`, `Some` and `Ok` end the wait. The last `Err` is shown if none of them comes.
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

    /// The pause after a check that found nothing. A long wait looks less often.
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

/// Looks until the check finds something, and returns that.
#[track_caller]
pub fn eventually<C: Check>(what: &str, check: impl AsyncFnMut() -> C) -> impl Future<Output = C::Found> {
    eventually_within(PATIENCE, what, check)
}

/// [`eventually`] with a limit of its own. A test with a short limit needs an idle machine, or a paused clock.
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

/// [`eventually_within`] for code that is not async. The check itself must not hang.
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
    /// Gives this future a deadline. A stream with heartbeats needs one around the whole loop that reads it.
    #[track_caller]
    fn in_time(self, what: &str) -> impl Future<Output = Self::Output> {
        let (wait, future) = (Wait::begin(PATIENCE, what), Box::pin(self));
        async move { timeout(wait.limit, future).await.unwrap_or_else(|_| wait.fail()) }
    }
}

impl<F: Future> InTime for F {}
