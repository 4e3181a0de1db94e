//! Options shared by several commands: the service address, the database, keys, IDs, currencies and dates.

pub(super) mod access;
pub(super) mod currencies;
pub(super) mod database;
pub(super) mod deck_keys;
pub(super) mod error_hints;
pub(super) mod file_kinds;
pub(super) mod live_room;
pub(super) mod log_keys;
pub(super) mod room_config;
pub(super) mod times;
pub(super) mod verifier_keys;
pub(super) mod witness;

use std::net::SocketAddr;

use tokio::net::TcpListener;
pub(super) use verifier_keys::VerifierKeys;

use crate::cli::output::replace_error_message;
use crate::engine::{Currency, PlayerId};
use crate::ledger::TableId;
use crate::world::World;

pub(super) fn parse_player(text: &str) -> Result<PlayerId, String> {
    PlayerId::new(text).ok_or_else(|| "expected 1 to 64 printable ASCII characters without spaces".to_owned())
}

/// Like `parse_player`, for a command that reads wallets, and so also takes the prize pool.
pub(super) fn parse_owner(text: &str) -> Result<PlayerId, String> {
    PlayerId::new_owner(text).map_or_else(|| parse_player(text), Ok)
}

pub(super) fn parse_hand(text: &str) -> Result<uuid::Uuid, String> {
    uuid::Uuid::try_parse(text).map_err(|_| {
        let hint = ". For a file, use `razz-dealer verify` (evidence and proofs) or `razz-dealer replay` (PHH)";
        format!("expected a hand ID, which is a UUID{}", if std::path::Path::new(text).is_file() { hint } else { "" })
    })
}

pub(super) fn parse_table(text: &str) -> Result<TableId, String> {
    let id = uuid::Uuid::try_parse(text).map_err(|_| "expected a table ID, which is a UUID".to_owned())?;
    Ok(TableId(id.into_bytes()))
}

pub(super) fn parse_currency(text: &str) -> Result<Currency, String> {
    let name = if text == Currency::DEFAULT_LABEL { "" } else { text };
    Currency::new(name).ok_or_else(|| format!("expected {}", Currency::EXPECTED))
}

pub(super) fn parse_chips(text: &str) -> Result<i64, &'static str> {
    let chips = text.parse().ok().filter(|chips| *chips > 0);
    chips.ok_or("expected a positive whole number of chips without separators, such as 1500")
}

pub(in crate::cli) fn new_request_id() -> anyhow::Result<String> {
    let random: [u8; 32] = World::system().random()?;
    Ok(hex::encode(random))
}

/// Binds `address`. The error calls it `name`, and says that `option` changes it.
pub(in crate::cli) async fn bind_listener(
    address: SocketAddr,
    name: &str,
    option: &str,
) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.map_err(|error| {
        let remedy = if error.kind() == std::io::ErrorKind::AddrInUse {
            format!("Stop the program that uses this port, or choose another one with {option} IP:PORT")
        } else {
            format!("Give {option} an address of this machine, and a port that this user may open")
        };
        let message = format!("{name} {address}: {error}. {remedy}");
        replace_error_message(&error.into(), message)
    })
}
