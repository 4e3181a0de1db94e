//! A hidden setting with which tests lengthen the timeouts that a very busy machine would exceed. A release build
//! ignores it.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The environment variable that lists the timeouts to lengthen, with commas: `queue`, `slow-call`, `shutdown` and
/// `heartbeat`.
pub const VARIABLE: &str = "RAZZ_TEST_LONG_TIMEOUTS";

const LONG_TIMEOUT: Duration = Duration::from_mins(10);

static IS_QUEUE_TIMEOUT_LONG: LazyLock<AtomicBool> = LazyLock::new(|| is_listed("queue").into());
static IS_SLOW_CALL_THRESHOLD_LONG: LazyLock<bool> = LazyLock::new(|| is_listed("slow-call"));

fn is_listed(name: &str) -> bool {
    std::env::var(VARIABLE).is_ok_and(|list| list.split(',').any(|listed| listed == name))
}

/// Has the effect of `queue` in [`VARIABLE`], which a test cannot safely set in its own process.
pub fn lengthen_queue_timeouts() {
    IS_QUEUE_TIMEOUT_LONG.store(true, Ordering::Relaxed);
}

/// Returns how long a request may wait behind others.
pub(crate) fn queue_timeout(default: Duration) -> Duration {
    if cfg!(debug_assertions) && IS_QUEUE_TIMEOUT_LONG.load(Ordering::Relaxed) { LONG_TIMEOUT } else { default }
}

/// Returns how long a call may take without a warning in the log.
pub(crate) fn slow_call_threshold(default: Duration) -> Duration {
    if cfg!(debug_assertions) && *IS_SLOW_CALL_THRESHOLD_LONG { LONG_TIMEOUT } else { default }
}

/// Returns how long a stream may be silent.
pub(crate) fn heartbeat_interval(default: Duration) -> Duration {
    if cfg!(debug_assertions) && is_listed("heartbeat") { LONG_TIMEOUT } else { default }
}

/// Returns how long calls may continue after the stop signal.
pub(crate) fn shutdown_timeout(default: Duration) -> Duration {
    if cfg!(debug_assertions) && is_listed("shutdown") { LONG_TIMEOUT } else { default }
}
