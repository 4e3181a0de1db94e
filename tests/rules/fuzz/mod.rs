//! Fuzz targets for the engine and the records. Each accepts arbitrary bytes, and panics if a guarantee is violated.
//! `tests/fuzz` runs them on generated inputs. The tests here run them on the stored inputs.

mod commands;
mod records;

pub use commands::commands;
pub use records::records;

/// Whatever the players do, the rules, pots and chips must match those of a second implementation.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn commands_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("commands", commands);
}

/// A damaged record must be rejected with an error, and must never cause a panic.
#[test]
fn records_fuzz_target_passes_on_stored_inputs() {
    support::fuzz::run_stored_inputs("records", records);
}
