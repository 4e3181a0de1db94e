//! Assertions on failed calls. A caller acts on more than the status code, so these also compare the reason, all
//! metadata and the retry advice. An expected error is written as [`describe_error`] returns it.

use tonic::Status;
use tonic_types::StatusExt;

/// The call has changed nothing, and may be retried.
pub const DATABASE_UNAVAILABLE: &str = "Unavailable DATABASE_UNAVAILABLE";
/// The dealer is held, and the call has changed nothing.
pub const ROOM_HELD: &str = "Unavailable ROOM_HELD";
/// The command may have taken effect.
pub const OUTCOME_UNKNOWN: &str = "Unavailable OUTCOME_UNKNOWN";
/// The command has taken effect, but its result could not be read.
pub const COMMITTED: &str = "Unavailable OUTCOME_UNKNOWN committed=true";
/// The command has waited too long for others, and has changed nothing.
pub const CONFLICT: &str = "Unavailable CONFLICT";
/// The stream has ended, and may be resumed.
pub const STREAM_CLOSED: &str = "Unavailable STREAM_CLOSED";

/// The errors of a command that the database did not acknowledge. Which one it gets depends on the moment of the
/// outage, but none claims a commit.
pub const NOT_ACKNOWLEDGED: [&str; 2] = [DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN];

/// Returns the code, the reason and the sorted metadata of an error, followed by `RetryInfo` if it has that detail. An
/// example is `ResourceExhausted OVERLOADED limit=6 RetryInfo`. A transport error has only its code.
pub fn describe_error(status: &Status) -> String {
    let mut words = vec![format!("{:?}", status.code())];
    if let Some(info) = status.get_details_error_info() {
        let mut metadata: Vec<String> = info.metadata.iter().map(|(key, value)| format!("{key}={value}")).collect();
        metadata.sort();
        words.push(info.reason);
        words.extend(metadata);
    }
    words.extend(status.get_details_retry_info().map(|_| "RetryInfo".to_owned()));
    words.join(" ")
}

/// Asserts that `status` is exactly the `expected` error.
#[track_caller]
pub fn assert_error(status: &Status, expected: &str) {
    assert_error_in(status, &[expected]);
}

/// Asserts that `status` is exactly one of the `expected` errors.
#[track_caller]
pub fn assert_error_in(status: &Status, expected: &[&str]) {
    let found = describe_error(status);
    assert!(expected.contains(&found.as_str()), "expected one of {expected:?}, but got {found}: {}", status.message());
}

/// Returns the name of the status's reason, or an empty string if it has none.
pub fn reason(status: &Status) -> String {
    status.get_details_error_info().map_or_default(|info| info.reason)
}

/// Returns the value of `name` in the status's `ErrorInfo` metadata.
pub fn error_info_value(status: &Status, name: &str) -> Option<String> {
    status.get_details_error_info()?.metadata.get(name).cloned()
}
