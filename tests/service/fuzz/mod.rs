//! Fuzz targets for the running service. Each accepts arbitrary bytes, and panics if a guarantee is violated.
//! `tests/fuzz` runs them on generated inputs. The tests here run them on the stored inputs.

mod evidence;
mod histories;
mod requests;

pub use evidence::{evidence, log};
pub use histories::histories;
pub use requests::requests;

/// Every file must get a verdict, and signed records may be proved only if they form a complete hand.
#[test]
fn stored_evidence() {
    support::fuzz::run_stored("evidence", evidence);
}

/// Leaves, keys, checkpoints and proofs must be parsed or rejected without a panic. No forged signature may be
/// accepted.
#[test]
fn stored_log() {
    support::fuzz::run_stored("log", log);
}

/// A hand history must either be replayed or be rejected with the number of its first invalid line.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn stored_histories() {
    support::fuzz::run_stored("histories", histories);
}

/// A request must either succeed or be rejected with a reason. A rejected request must change nothing.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn stored_requests() {
    support::fuzz::run_stored("requests", requests);
}
