//! Logs each distinct fault of the service as an error, however many calls it fails. Operators alert on these lines.
//! The calls have warnings of their own, which name their callers.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;

use crate::pb::ErrorReason;
use crate::text::escape_line;
use crate::world::Stopwatch;

/// The minimum interval between two identical log lines.
const INTERVAL: Duration = Duration::from_secs(10);

/// The maximum number of distinct errors that are logged per `INTERVAL`. Further errors are dropped.
const MAX_DISTINCT_ERRORS: usize = 20;

/// For each error, the time since it was last logged and the number of calls that have failed with it in that time.
static LOGGED: Mutex<BTreeMap<String, (Stopwatch, u64)>> = Mutex::new(BTreeMap::new());

/// Logs an error, unless the same error or `MAX_DISTINCT_ERRORS` others were logged within `INTERVAL`. The line
/// includes the number of repeats that were suppressed since the error was last logged.
pub(super) fn log_error_throttled(reason: ErrorReason, error: &str) {
    let mut logged = LOGGED.lock();
    let is_recent = |(since, _): &(Stopwatch, u64)| since.elapsed() < INTERVAL;
    if let Some((_, left_out)) = logged.get_mut(error).filter(|line| is_recent(line)) {
        *left_out += 1;
        return;
    }
    let left_out = logged.remove(error).map_or(0, |(_, left_out)| left_out);
    if logged.len() >= MAX_DISTINCT_ERRORS {
        logged.retain(|_, line| is_recent(line));
    }
    if logged.len() < MAX_DISTINCT_ERRORS {
        logged.insert(error.to_owned(), (Stopwatch::start(), 0));
        drop(logged);
        tracing::error!(reason = reason.as_str_name(), left_out, "{}", escape_line(error));
    }
}
