//! Fixtures and helpers shared by the tests. `tests/run` optimises this crate but not the service tests, so CPU-heavy
//! helpers belong here too.
//!
//! Most service tests start with one of these fixtures:
//! - [`test_server::TestServer`]: an in-process dealer on a real socket, with a client. [`requests`] builds its
//!   requests.
//! - [`test_dealer::TestDealer`]: a dealer that the test calls directly. [`on_both_stores`] runs a test on SQLite and
//!   on Postgres.
//! - [`command::ServeProcess`]: a `razz-dealer serve` child process. [`six_max`] plays at its tables.
//! - [`fleet::Fleet`]: several test servers or processes that share one Postgres database.
//!
//! Use [`wait::eventually`] to wait for a condition, and [`errors::assert_error`] to check a failed call.

#![allow(
    missing_docs,
    clippy::missing_errors_doc,
    clippy::missing_panics_doc,
    clippy::return_self_not_must_use,
    reason = "only tests use this, and a helper fails its test by a panic"
)]

pub mod audits;
pub mod codec;
pub mod collector;
pub mod command;
pub mod database;
pub mod engine_hands;
pub mod errors;
pub mod faults;
pub mod fleet;
pub mod forged_db;
pub mod forger;
pub mod fuzz;
pub mod http2;
pub mod journal;
pub mod kills;
pub mod log_diff;
pub mod low_cards;
pub mod model;
pub mod older_tables;
pub mod payments;
pub mod phh;
pub mod pooler;
mod program;
pub mod random_tables;
pub mod records;
pub mod relay;
pub mod requests;
pub mod room;
pub mod sample;
pub mod secret_search;
pub mod six_max;
pub mod test_dealer;
pub mod test_server;
pub mod timeouts;
pub mod verifiers;
pub mod wait;
pub mod witness;

use std::path::{Path, PathBuf};

use razz_dealer::engine::PlayerId;
use razz_dealer::ledger::WalletKey;

/// Returns the root directory of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/support")
}

/// Lists the files with this extension in a folder of the repository, in order. Leaves out hidden files, such as the
/// `._NAME` that macOS creates on some drives.
pub fn source_files(folder: impl AsRef<Path>, extension: &str) -> Vec<PathBuf> {
    let entries = root().join(folder).read_dir().expect("the folder").map(|entry| entry.expect("an entry"));
    let visible = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));

    let mut paths: Vec<PathBuf> = visible.map(|entry| entry.path()).collect();
    paths.retain(|path| path.extension().is_some_and(|end| end == extension));
    paths.sort();
    paths
}

/// Parses the key of a wallet, such as `ann` or `ann EUR`.
pub fn wallet_key(text: &str) -> WalletKey {
    WalletKey::parse(text).expect("the key of a wallet")
}

/// Returns the key of a player's wallet in the default currency.
pub fn wallet_of(player: &PlayerId) -> WalletKey {
    WalletKey::in_default_currency(player)
}
