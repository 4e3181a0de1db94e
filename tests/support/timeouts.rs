//! Keeps tests independent of the dealer's queue timeouts and of its threshold for a slow call, which a very busy
//! machine exceeds.
//!
//! The fixtures lengthen these timeouts, unless [`VARIABLE`] is set. `tests/run` sets it to an empty list for the
//! ignored tests, because those of outages depend on the defaults.

use std::env;
use std::ffi::OsString;
use std::process::Command;

pub use razz_dealer::internal::world::test_timeouts::VARIABLE;
use razz_dealer::internal::world::test_timeouts::lengthen_queue_timeouts;

/// Lengthens the queue timeouts of all dealers and stores in this process.
pub fn tolerate_busy_machine() {
    if env::var_os(VARIABLE).is_none() {
        lengthen_queue_timeouts();
    }
}

/// Gives a child process the product's own threshold for a slow call, for a test of that warning.
pub fn report_slow_calls(command: &mut Command) {
    command.env(VARIABLE, env::var_os(VARIABLE).unwrap_or_else(|| "queue".into()));
}

/// Returns the value of [`VARIABLE`] for a child process. Many tests require that the child prints no warning.
pub(crate) fn child_setting() -> OsString {
    env::var_os(VARIABLE).unwrap_or_else(|| "queue,slow-call".into())
}
