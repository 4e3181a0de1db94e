//! The tests that need no service and no async code: the rules of the game, records, shuffles, proofs and hand
//! histories. They compute, so they are built with optimisation. `cargo test --test rules` runs them.

mod export;
mod fuzz;
mod hands;
mod laws;
mod low;
mod pots;
mod proofs;
mod record;
mod rng_report;
mod shuffle;

/// Runs `razz-dealer` to its end.
fn run(args: &[&str]) -> support::command::Ended {
    support::command::run_of(env!("CARGO_BIN_EXE_razz-dealer"), args)
}
