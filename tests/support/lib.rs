//! What the tests share. Unlike the service tests, `tests/run` optimises this, so CPU-heavy helpers belong here too.
//!
//! Most service tests begin with one of these:
//! - [`scene::Scene`]: a dealer behind a real socket inside the test, with a client. [`requests`] makes its requests.
//! - [`house::House`]: a dealer that is called directly. [`on_both`] runs a test over SQLite and over Postgres.
//! - [`command::Serve`]: `razz-dealer serve` as a process. [`sixes`] plays at its tables.
//! - [`fleet::Fleet`]: several scenes or processes over one Postgres database.
//!
//! Tests wait with [`wait::eventually`].

#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    clippy::missing_panics_doc,
    clippy::return_self_not_must_use,
    reason = "only tests use this, and a helper fails its test by a panic"
)]

pub mod books;
pub mod codec;
pub mod collector;
pub mod command;
pub mod database;
pub mod faults;
pub mod fleet;
pub mod forger;
pub mod fuzz;
pub mod house;
pub mod http2;
pub mod journal;
pub mod logs;
pub mod low_cards;
pub mod model;
pub mod phh;
pub mod played;
pub mod pooler;
mod program;
pub mod records;
pub mod relay;
pub mod requests;
pub mod sample;
pub mod scene;
pub mod search;
pub mod sixes;
pub mod verifiers;
pub mod wait;
pub mod witness;
pub mod world;

use std::path::Path;

/// The root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/support")
}
