//! Tests that need no service and no async code: the rules of the game, records, shuffles, proofs and hand histories.
//! They are CPU-bound. `cargo test --test rules` runs the quick ones.

mod cut;
mod export;
mod fuzz;
mod hands;
mod laws;
mod low;
mod low_cards;
mod pots;
mod proofs;
mod quick_losses;
mod record;
mod revisions;
mod rng_report;
mod shuffle;
mod stops;
mod suspicion;
mod values;

use std::time::Duration;

use support::command::{Process, RunOutput, command_for};

/// Runs `razz-dealer` until it exits. The timeout is long because these tests run at low priority alongside the others.
fn run_cli(args: &[&str]) -> RunOutput {
    Process::spawn(command_for(env!("CARGO_BIN_EXE_razz-dealer"), args)).finish(Duration::from_mins(10))
}
