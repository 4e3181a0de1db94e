//! Fuzz targets for the engine and the records. Each takes any bytes, and fails if something breaks a promise.
//! `tests/fuzz` runs them with inputs that it makes up. Here they run with the stored ones.

mod commands;
mod records;

pub use commands::commands;
pub use records::records;

/// The rules, pots and chips are those of a second implementation, whatever the players do.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn stored_commands() {
    support::fuzz::run_stored("commands", commands);
}

/// Records that were changed are found. Reading them never fails in another way.
#[test]
fn stored_records() {
    support::fuzz::run_stored("records", records);
}
