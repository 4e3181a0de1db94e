//! Keeps tests independent of the dealer's queue timeouts, which a very busy machine exceeds.
//!
//! The fixtures lengthen these timeouts, unless [`VARIABLE`] is set. `tests/run` sets it to an empty list for the
//! ignored tests, because those of outages depend on the defaults.

use std::env;
use std::ffi::OsString;

pub use razz_dealer::internal::world::test_timeouts::VARIABLE;
use razz_dealer::internal::world::test_timeouts::lengthen_queue_timeouts;

/// Lengthens the queue timeouts of all dealers and stores in this process.
pub fn tolerate_busy_machine() {
    if env::var_os(VARIABLE).is_none() {
        lengthen_queue_timeouts();
    }
}

/// Returns the value of [`VARIABLE`] that has the same effect on a child process.
pub(crate) fn child_setting() -> OsString {
    env::var_os(VARIABLE).unwrap_or_else(|| "queue".into())
}
