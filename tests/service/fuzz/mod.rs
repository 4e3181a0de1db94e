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
fn evidence_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("evidence", evidence);
}

/// Leaves, keys, checkpoints and proofs must be parsed or rejected without a panic. No forged signature may be
/// accepted.
#[test]
fn log_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("log", log);
}

/// A hand history must either be replayed or be rejected with the number of its first invalid line.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn histories_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("histories", histories);
}

/// A request must either succeed or be rejected with a reason. A rejected request must change nothing.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn requests_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("requests", requests);
}
