//! `razz-dealer cards`: creates a player's card key, and decrypts the cards that were sealed to it.

use std::path::{Path, PathBuf};
use std::str::FromStr;

use anyhow::Context;
use uuid::Uuid;
use zeroize::Zeroizing;

use crate::cli::bytes::{decode_hex_or_base64, decode_lowercase_hex, encode_base64};
use crate::cli::exit::{CLEAN, FINDING};
use crate::engine::Seat;
use crate::evidence::saved;
use crate::fairness::{CardSecret, HandRef, Revealed, take_over};
use crate::os::files::{AtomicFile, PRIVATE_MODE};
use crate::os::input;
use crate::text::escape_for_terminal;
use crate::world::World;

/// The subcommands of `cards`.
#[derive(Clone, Debug, clap::Subcommand)]
pub enum Cards {
    /// Create a player's card key. The secret key is written to a file that only its owner can read. The public key is
    /// printed: pass it as `card_key` to `SetCardKey`.
    NewKey {
        /// The key file to create. An existing file is never overwritten.
        #[arg(value_name = "PATH")]
        path: PathBuf,
    },
    /// Decrypt sealed hole cards with the player's secret key.
    Open(OpenCardsArgs),
}

/// Options of `cards open`.
#[derive(Clone, Debug, clap::Args)]
pub struct OpenCardsArgs {
    /// The file that contains the player's secret key.
    #[arg(long, value_name = "FILE")]
    pub key: PathBuf,
    /// The ID of the hand.
    #[arg(long, value_name = "ID", value_parser = parse_canonical::<Uuid>)]
    pub hand: Uuid,
    /// The seat that the cards were dealt to, from 1 to 8.
    #[arg(long, value_name = "N", value_parser = parse_canonical::<u8>)]
    pub seat: u8,
    /// The `sealed_cards` value from `GetHand` or `GetCardProofs`, in hexadecimal or base64.
    #[arg(long, value_name = "BYTES")]
    pub sealed: String,
}

/// Parses a value, accepting only the canonical form that the service uses.
fn parse_canonical<T: FromStr + ToString>(text: &str) -> Result<T, String> {
    let value = text.parse().ok().filter(|value: &T| value.to_string() == text);
    value.ok_or_else(|| "expected a plain number, or a lower-case UUID with hyphens".to_owned())
}

/// Runs the command, and returns the exit code.
///
/// # Errors
/// If a file cannot be created or read, or an option is not valid.
pub fn run(cards: &Cards) -> anyhow::Result<u8> {
    match cards {
        Cards::NewKey { path } => create_card_key(path),
        Cards::Open(open) => open_cards(open),
    }
}

fn create_card_key(path: &Path) -> anyhow::Result<u8> {
    let bytes = Zeroizing::new(World::system().random::<32>()?);
    let digits = Zeroizing::new(hex::encode(bytes.as_slice()));
    let text = Zeroizing::new([&digits, "\n"].concat());
    let written = AtomicFile::with_contents(path, PRIVATE_MODE, text.as_bytes()).and_then(AtomicFile::publish);
    written.with_context(|| format!("key file {}", path.display()))?;
    let public = CardSecret::new(*bytes).card_key();
    say!("{}: card_key {public:?}", escape_for_terminal(&path.to_string_lossy()));
    say!("in JSON: {}", encode_base64(public.bytes()));
    Ok(CLEAN)
}

/// Reads a player's secret key from a file.
pub(super) fn read_secret(path: &Path) -> anyhow::Result<CardSecret> {
    let context = || format!("key file {}", path.display());
    let text =
        saved::read_text(&Zeroizing::new(input::read_raw_file(path).with_context(context)?)).with_context(context)?;
    let bytes = decode_lowercase_hex(text.trim()).filter(|bytes| bytes.len() == 32);
    let bytes = Zeroizing::new(
        bytes.with_context(|| format!("{}: the key must be 64 lower-case hexadecimal digits", context()))?,
    );
    let mut key = Zeroizing::new([0; 32]);
    key.copy_from_slice(&bytes);
    Ok(CardSecret::new(*key))
}

fn open_cards(open: &OpenCardsArgs) -> anyhow::Result<u8> {
    let secret = read_secret(&open.key)?;
    let seat = Seat::new(open.seat).context("--seat must be from 1 to 8")?;
    let sealed = decode_hex_or_base64(&open.sealed).context("--sealed is neither hexadecimal nor base64")?;
    let hand = HandRef(open.hand.into_bytes());

    match take_over(&secret, hand, seat, &sealed) {
        Ok(cards) => {
            for Revealed { position, card, salt } in cards {
                say!("position {position}: {card} salt {}", hex::encode(salt));
            }
            Ok(CLEAN)
        }
        Err(why) => {
            say!("{}: {why}", why.name());
            Ok(FINDING)
        }
    }
}
