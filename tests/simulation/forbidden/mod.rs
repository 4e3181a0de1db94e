//! Tests the checks of `replay` and `engine` with short histories that end in something forbidden. Unlike in `forged`,
//! each history is written from the start, so its states, chips and hashes are consistent.
//!
//! A case pairs a history with the message that it must cause, or with [`ALLOWED`].

mod actors;
mod hand_events;
mod hand_records;
mod house;
mod links;
mod requests;
mod table_events;
mod table_rules;
mod verifier;

use house::House;

/// The expected message of a case that breaks no rule.
const ALLOWED: &str = "";

/// A history, and the only finding of its audit.
type AuditCase = (fn() -> House, &'static str);

async fn assert_findings(cases: &[AuditCase]) {
    for (index, (history, expected)) in cases.iter().enumerate() {
        assert_eq!(history().audit().await, *expected, "case {index}");
    }
}

/// Returns the message of an error, or [`ALLOWED`] for a success.
fn message<T>(result: Result<T, impl ToString>) -> String {
    result.err().map_or_else(|| ALLOWED.to_owned(), |error| error.to_string())
}
