//! The tests of the running service, by subject. They use real sockets, databases and processes, so most of their time
//! is spent waiting. They are built without optimisation: put code that computes much into `tests/support`.
//!
//! `cargo test` runs the quick ones, on SQLite. The others say in their `#[ignore]` what they need.

mod api;
mod audit;
mod cards;
mod cli;
mod console;
mod dealers;
mod failures;
mod fuzz;
mod helpers;
mod histories;
mod identity;
mod json;
mod log;
mod network;
mod reports;
mod sandbox;
mod staff;
mod store;
mod telemetry;
mod tournaments;
mod watch;
