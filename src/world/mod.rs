//! The clock and the source of randomness. Other modules must get the time and random bytes from here.

pub(crate) mod panics;
pub(crate) mod test_timeouts;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use chacha20::ChaCha20Rng;
use chacha20::rand_core::{Rng, SeedableRng};

/// A clock and a source of randomness. Clones share both.
#[derive(Clone)]
pub struct World(Arc<Inner>);

struct Inner {
    clock: Clock,
    entropy: Entropy,
}

enum Clock {
    System,
    Scripted { next: AtomicI64, step: i64 },
    Settable(AtomicI64),
}

/// The sentinel value that makes a settable clock report the real time.
const NOT_SET: i64 = i64::MIN;

enum Entropy {
    System,
    Scripted { seed: u64, draws: AtomicU64 },
    Failing,
}

/// The operating system failed to provide random bytes.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the operating system failed to provide random numbers: {why}")]
pub struct NoEntropy {
    /// The operating system's error message.
    pub why: String,
}

impl World {
    /// Returns a world that uses the operating system's clock and randomness.
    pub fn system() -> World {
        World(Arc::new(Inner { clock: Clock::System, entropy: Entropy::System }))
    }

    /// Returns a deterministic world for demonstrations and tests. The clock begins at `start` and advances by `step`
    /// microseconds each time it is read. The random bytes depend only on the seed and the number of earlier draws, so
    /// they are predictable.
    #[doc(hidden)]
    pub fn scripted(start: i64, step: i64, seed: u64) -> World {
        let clock = Clock::Scripted { next: AtomicI64::new(start), step };
        World(Arc::new(Inner { clock, entropy: Entropy::Scripted { seed, draws: AtomicU64::new(0) } }))
    }

    /// Returns a world for tests that uses the operating system's clock, and always fails to provide randomness.
    #[doc(hidden)]
    pub fn without_entropy() -> World {
        World(Arc::new(Inner { clock: Clock::System, entropy: Entropy::Failing }))
    }

    /// Like [`World::system`], but the time can be overridden with [`World::set_clock`].
    pub(crate) fn with_settable_clock() -> World {
        World(Arc::new(Inner { clock: Clock::Settable(AtomicI64::new(NOT_SET)), entropy: Entropy::System }))
    }

    /// Freezes a settable clock at `at`, or restores the real time if `at` is `None`. Has no effect on other clocks.
    pub(crate) fn set_clock(&self, at: Option<i64>) {
        if let Clock::Settable(time) = &self.0.clock {
            time.store(at.unwrap_or(NOT_SET), Ordering::Relaxed);
        }
    }

    /// Returns the time in microseconds since 1970. The value decreases if the machine's clock is set back.
    pub fn now(&self) -> i64 {
        match &self.0.clock {
            Clock::System => system_now(),
            Clock::Settable(time) => match time.load(Ordering::Relaxed) {
                NOT_SET => system_now(),
                at => at,
            },
            // The counter wraps around after 292,000 years.
            Clock::Scripted { next, step } => next.fetch_add(*step, Ordering::Relaxed),
        }
    }

    /// Returns random bytes, which are unpredictable unless the world is [`World::scripted`].
    ///
    /// # Errors
    /// If the operating system provides no randomness. There is no fallback.
    pub fn random<const N: usize>(&self) -> Result<[u8; N], NoEntropy> {
        let mut bytes = [0; N];
        match &self.0.entropy {
            Entropy::System => fill_from_system(&mut bytes)?,
            Entropy::Scripted { seed, draws } => {
                let mut stream = ChaCha20Rng::seed_from_u64(*seed);
                // Use a separate stream for each draw, so that one draw's length does not affect the next.
                stream.set_stream(draws.fetch_add(1, Ordering::Relaxed));
                stream.fill_bytes(&mut bytes);
            }
            Entropy::Failing => return Err(NoEntropy { why: "simulated failure".to_owned() }),
        }
        Ok(bytes)
    }

    /// Generates a version 7 UUID for the time `at`, in microseconds. These UUIDs sort by time, to the millisecond.
    ///
    /// # Errors
    /// If the operating system provides no randomness.
    pub fn uuid_v7(&self, at: i64) -> Result<[u8; 16], NoEntropy> {
        let millis = u64::try_from(at / 1000).unwrap_or(0);
        Ok(uuid::Builder::from_unix_timestamp_millis(millis, &self.random()?).into_uuid().into_bytes())
    }
}

impl fmt::Debug for World {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.0.entropy {
            Entropy::System => "World(system)",
            Entropy::Scripted { .. } => "World(scripted)",
            Entropy::Failing => "World(without entropy)",
        })
    }
}

/// Measures elapsed time with a monotonic clock, so changes to the wall clock do not affect it.
#[doc(hidden)]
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

#[expect(clippy::disallowed_methods, reason = "this is the one place that reads the clock")]
fn system_now() -> i64 {
    let micros = |distance: Duration| i64::try_from(distance.as_micros()).unwrap_or(i64::MAX);
    match SystemTime::now().duration_since(SystemTime::UNIX_EPOCH) {
        Ok(after) => micros(after),
        Err(before) => -micros(before.duration()),
    }
}

#[expect(clippy::disallowed_methods, reason = "this is the one place that draws random bytes")]
fn fill_from_system(bytes: &mut [u8]) -> Result<(), NoEntropy> {
    getrandom::fill(bytes).map_err(|error| NoEntropy { why: error.to_string() })
}
