//! Fuzz targets for the running service. Each takes any bytes, and fails if something breaks a promise.
//! `tests/fuzz` runs them with inputs that it makes up. Here they run with the stored ones.

mod evidence;
mod histories;
mod requests;

pub use evidence::{evidence, log};
pub use histories::histories;
pub use requests::requests;

/// Any file gets an answer, and signed records are only proved if they are a whole hand.
#[test]
fn stored_evidence() {
    support::fuzz::run_stored("evidence", evidence);
}

/// Leaves, keys, checkpoints and proofs are read or refused. No signature is accepted that the key has not made.
#[test]
fn stored_log() {
    support::fuzz::run_stored("log", log);
}

/// A hand history can be played, or its first wrong line is named.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn stored_histories() {
    support::fuzz::run_stored("histories", histories);
}

/// A request is answered, or refused with a reason. If it is refused, nothing has changed.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn stored_requests() {
    support::fuzz::run_stored("requests", requests);
}
