//! Logs why the service is unavailable. During an outage every call fails, and the log must stay readable.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;

use crate::pb::ErrorReason;
use crate::world::Stopwatch;

/// The shortest time between two equal lines.
const INTERVAL: Duration = Duration::from_secs(10);

/// How many different lines there can be in this time. Others are left out.
const MOST: usize = 20;

/// When each error was last logged, and how many calls have failed with it since.
static LOGGED: Mutex<BTreeMap<String, (Stopwatch, u64)>> = Mutex::new(BTreeMap::new());

/// Logs an error, unless there was the same line a moment ago. The next line has the number of lines that were left
/// out.
pub(super) fn log(reason: ErrorReason, error: &str) {
    let mut logged = LOGGED.lock();
    let is_new = |(since, _): &(Stopwatch, u64)| since.elapsed() < INTERVAL;
    if let Some((_, left_out)) = logged.get_mut(error).filter(|line| is_new(line)) {
        *left_out += 1;
        return;
    }
    let left_out = logged.remove(error).map_or(0, |(_, left_out)| left_out);
    if logged.len() >= MOST {
        logged.retain(|_, line| is_new(line));
    }
    if logged.len() < MOST {
        logged.insert(error.to_owned(), (Stopwatch::start(), 0));
        drop(logged);
        tracing::error!(reason = reason.as_str_name(), left_out, "{error}");
    }
}
