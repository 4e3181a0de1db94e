//! Tests of the running service, grouped by subject. They use real sockets, databases and processes, so they spend most
//! of their time waiting. They are built without optimisation, so put CPU-heavy code in `tests/support`.
//!
//! `cargo test` runs the quick tests, on SQLite. The others state what they need in their `#[ignore]` attribute.
//! The tests rely on Unix signals and permissions, so Windows runs only the short ones in `tests/binary`.

#![cfg(unix)]

mod api;
mod audit;
mod cards;
mod cli;
mod console;
mod dealers;
mod embedded;
mod failures;
mod fuzz;
mod helpers;
mod histories;
mod identity;
mod json;
mod log;
mod network;
mod paging;
mod reports;
mod sandbox;
mod staff;
mod store;
mod telemetry;
mod tournaments;
mod watch;
