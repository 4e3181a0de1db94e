//! The clock and randomness. No other file reads a clock or draws random bytes.

pub(crate) mod panics;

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

/// The value of a settable clock that shows the real time.
const NOT_SET: i64 = i64::MIN;

enum Entropy {
    System,
    Scripted { seed: u64, draws: AtomicU64 },
    Failing,
}

/// The operating system gave no randomness.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("the operating system provides no random numbers: {why}")]
pub struct NoEntropy {
    /// The operating system's words.
    pub why: String,
}

impl World {
    /// The operating system's clock and randomness.
    pub fn system() -> World {
        World(Arc::new(Inner { clock: Clock::System, entropy: Entropy::System }))
    }

    /// A clock and bytes that can be repeated, for demonstrations and tests. The clock begins at `start` and moves on
    /// by `step` microseconds each time it is read. The bytes follow from the seed and the number of earlier draws, so
    /// anybody can compute them.
    pub fn scripted(start: i64, step: i64, seed: u64) -> World {
        let clock = Clock::Scripted { next: AtomicI64::new(start), step };
        World(Arc::new(Inner { clock, entropy: Entropy::Scripted { seed, draws: AtomicU64::new(0) } }))
    }

    /// The operating system's clock, and randomness that always fails. For tests.
    pub fn without_entropy() -> World {
        World(Arc::new(Inner { clock: Clock::System, entropy: Entropy::Failing }))
    }

    /// Like [`World::system`], but [`World::set_clock`] works.
    pub(crate) fn settable() -> World {
        World(Arc::new(Inner { clock: Clock::Settable(AtomicI64::new(NOT_SET)), entropy: Entropy::System }))
    }

    /// Stops a settable clock at this time. With `None`, it shows the real time again. Other clocks do not change.
    pub(crate) fn set_clock(&self, at: Option<i64>) {
        if let Clock::Settable(time) = &self.0.clock {
            time.store(at.unwrap_or(NOT_SET), Ordering::Relaxed);
        }
    }

    /// Microseconds since 1970. This can go back, if the machine's clock is set back.
    pub fn now(&self) -> i64 {
        match &self.0.clock {
            Clock::System => system_now(),
            Clock::Settable(time) => match time.load(Ordering::Relaxed) {
                NOT_SET => system_now(),
                at => at,
            },
            // Wraps after 292,000 years.
            Clock::Scripted { next, step } => next.fetch_add(*step, Ordering::Relaxed),
        }
    }

    /// Random bytes that nobody can guess, unless the world is [`World::scripted`].
    ///
    /// # Errors
    /// If the operating system gives none. There is no fallback.
    pub fn random<const N: usize>(&self) -> Result<[u8; N], NoEntropy> {
        let mut bytes = [0; N];
        match &self.0.entropy {
            Entropy::System => fill_from_system(&mut bytes)?,
            Entropy::Scripted { seed, draws } => {
                let mut stream = ChaCha20Rng::seed_from_u64(*seed);
                // Each draw has its own stream, so its length does not change the next draw.
                stream.set_stream(draws.fetch_add(1, Ordering::Relaxed));
                stream.fill_bytes(&mut bytes);
            }
            Entropy::Failing => return Err(NoEntropy { why: "it is made to fail".to_owned() }),
        }
        Ok(bytes)
    }

    /// The bytes of a new UUID of version 7, made at this time in microseconds. They sort by time, to the millisecond.
    ///
    /// # Errors
    /// If the operating system gives no randomness.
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

/// Measures how long something takes. Setting the clock of the day does not change it.
#[derive(Clone, Copy, Debug)]
// The clock of tokio, so that it agrees with the timers in a test that pauses them.
pub struct Stopwatch(tokio::time::Instant);

impl Stopwatch {
    /// Begins now.
    #[expect(clippy::disallowed_methods, reason = "this is the one place that reads the clock")]
    pub fn start() -> Stopwatch {
        Stopwatch(tokio::time::Instant::now())
    }

    /// The time since then.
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
