//! Writes lines to standard error. A server queues them, so that a pipe that nobody reads cannot stop play.
//!
//! The crate `tracing-appender` does not fit. It limits lines instead of bytes, and if its queue is full at exit, it
//! prints to a standard stream, which blocks on the same pipe.

use std::borrow::Cow;
use std::collections::VecDeque;
use std::io;
use std::io::Write;
use std::sync::{LazyLock, OnceLock};
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use tracing::Level;

use crate::os;

/// The size of the queue, which is enough for about 10,000 lines.
const MAX_QUEUED_BYTES: usize = 4 * 1024 * 1024;

/// How long the process waits for its queued lines before it exits.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

static QUEUE: OnceLock<Queue> = OnceLock::new();

/// Queues all further lines. The process must then call [`flush_stderr`] before it exits, and must not use `eprintln!`,
/// which would wait for the writing thread.
pub(crate) fn queue_stderr() -> io::Result<()> {
    if QUEUE.get().is_none() {
        std::thread::Builder::new().name("log".to_owned()).spawn(|| {
            loop {
                QUEUE.wait().write_next_line(&mut io::stderr());
            }
        })?;
        QUEUE.get_or_init(Queue::default);
    }
    Ok(())
}

/// Writes or queues a line, which includes its line break.
pub(crate) fn write_to_stderr(level: Level, line: &str) {
    let line = &mark_for_stderr(level, line);
    match QUEUE.get() {
        Some(queue) => queue.push(line),
        // Ignore a write error, because there is nowhere left to report it.
        None => _ = io::stderr().write_all(line.as_bytes()),
    }
}

/// Waits until the queued lines are written, but no longer than `FLUSH_TIMEOUT`.
pub(crate) fn flush_stderr() {
    if let Some(queue) = QUEUE.get() {
        queue.written.wait_while_for(&mut queue.state.lock(), |state| state.bytes > 0, FLUSH_TIMEOUT);
    }
}

/// Returns the number of lines that did not fit into the queue, or could not be written.
pub(super) fn dropped_lines() -> Option<u64> {
    QUEUE.get().map(|queue| queue.state.lock().dropped)
}

#[derive(Default)]
struct Queue {
    state: Mutex<State>,
    pushed: Condvar,
    written: Condvar,
}

#[derive(Default)]
struct State {
    lines: VecDeque<Box<str>>,
    /// The size of `lines` and of the line that is being written.
    bytes: usize,
    dropped: u64,
    /// The part of `dropped` that the log has reported.
    reported: u64,
}

impl Queue {
    fn push(&self, line: &str) {
        let mut state = self.state.lock();
        if state.bytes + line.len() > MAX_QUEUED_BYTES {
            state.dropped += 1;
            return;
        }

        state.bytes += line.len();
        state.lines.push_back(line.into());
        self.pushed.notify_one();
    }

    /// Waits for a line and writes it. Each line has its own write, so that processes can share a pipe.
    fn write_next_line(&self, output: &mut impl Write) {
        let mut state = self.state.lock();
        self.pushed.wait_while(&mut state, |state| state.lines.is_empty());
        let Some(line) = state.lines.pop_front() else { return };

        let result = MutexGuard::unlocked(&mut state, || output.write_all(line.as_bytes()));
        if result.is_err() {
            state.dropped += 1;
        } else if state.dropped > state.reported && state.bytes < MAX_QUEUED_BYTES / 2 {
            let count = state.dropped - state.reported;
            state.reported = state.dropped;
            MutexGuard::unlocked(&mut state, || {
                tracing::warn!(count, "log lines were dropped, because standard error did not accept them in time");
            });
        }

        state.bytes -= line.len();
        self.written.notify_all();
    }
}

static IS_STDERR_JOURNAL: LazyLock<bool> = LazyLock::new(|| os::is_journal(&io::stderr()));
static IS_STDOUT_JOURNAL: LazyLock<bool> = LazyLock::new(|| os::is_journal(&io::stdout()));

/// Returns the text to write to standard error.
fn mark_for_stderr(level: Level, text: &str) -> Cow<'_, str> {
    if *IS_STDERR_JOURNAL { add_priority(level, text).into() } else { text.into() }
}

/// Returns the text to write to standard output.
pub(crate) fn mark_for_stdout(level: Level, text: &str) -> Cow<'_, str> {
    if *IS_STDOUT_JOURNAL { add_priority(level, text).into() } else { text.into() }
}

/// The journal makes an entry of each line, so each needs the prefix. The numbers are those of syslog.
fn add_priority(level: Level, text: &str) -> String {
    let prefix = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    text.split_inclusive('\n').flat_map(|line| [prefix, line]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn line_is_dropped_if_the_queue_is_full_or_its_write_fails() {
        let queue = Queue::default();
        let half = "x".repeat(MAX_QUEUED_BYTES / 2);
        let mut full_disk: &mut [u8] = &mut [];
        let mut output = Vec::new();

        for line in [&half, &half, "no room"] {
            queue.push(line);
        }
        queue.write_next_line(&mut full_disk);
        queue.push("last");
        queue.write_next_line(&mut output);
        queue.write_next_line(&mut output);

        assert!(output == format!("{half}last").into_bytes());
        let state = queue.state.lock();
        assert_eq!((state.dropped, state.reported, state.bytes), (2, 2, 0));
    }
}
