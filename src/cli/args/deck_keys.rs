//! Loads the keys with which a command encrypts, decrypts or checks decks.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use zeroize::Zeroizing;

use crate::cli::args::room_config;
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, KeysConfig, parse_switch};
use crate::fairness::SealingKeys;
use crate::keyfile::{self, KeyFileError, rotation};
use crate::os::shell_quote_if_needed;
use crate::store::Store;
use crate::world::World;

/// The environment variable that holds deck keys. There is no matching option, because every user of the machine can
/// read a command line.
const KEYS_VARIABLE: &str = "RAZZ_KEYS";

/// The error message for a Postgres database without a deck key.
pub(in crate::cli) const NEEDS_KEY_FILE: &str =
    "a Postgres database needs --key-file: create one with `razz-dealer keys new` and copy it to every dealer";

/// The advice shown after a deck key is created.
pub(in crate::cli) const BACKUP_ADVICE: &str = "back it up now, separately from the database. It cannot be replaced: \
    without it, open hands can only be voided, and the hole cards of past hands are lost";

/// Loads the keys from `--key-file` and `RAZZ_KEYS`. Returns `None` if neither is set.
pub(in crate::cli) fn configured_keys(config: &KeysConfig) -> anyhow::Result<Option<SealingKeys>> {
    let mut keys: Option<SealingKeys> = None;
    let mut add = |next| {
        keys = Some(match keys.take() {
            Some(keys) => SealingKeys::and(keys, next),
            None => next,
        });
    };
    for path in &config.key_file {
        add(load_key_file(path)?);
    }
    if let Some(text) = read_keys_variable()? {
        add(keyfile::from_text(KEYS_VARIABLE, &text)?);
    }
    Ok(keys)
}

/// Returns the value of `RAZZ_KEYS`, or `None` if it is unset or empty.
fn read_keys_variable() -> anyhow::Result<Option<Zeroizing<String>>> {
    match std::env::var(KEYS_VARIABLE) {
        Ok(text) => Ok(Some(Zeroizing::new(text)).filter(|text| !text.trim().is_empty())),
        Err(std::env::VarError::NotPresent) => Ok(None),
        Err(std::env::VarError::NotUnicode(_)) => anyhow::bail!("{KEYS_VARIABLE}: the value is not valid text"),
    }
}

/// Loads the configured deck keys, falling back to the key file next to an SQLite database.
pub(in crate::cli) fn available_keys(url: &DatabaseUrl, config: &KeysConfig) -> anyhow::Result<Option<SealingKeys>> {
    if let Some(keys) = configured_keys(config)? {
        return Ok(Some(keys));
    }
    Ok(url.key_path().map(|path| keyfile::load(&path)).transpose()?.flatten())
}

/// Puts the first key that no rotation has replaced in front, so that it encrypts. The database cannot enforce this,
/// because an older backup does not know that a key was retired. Fails if all keys were replaced.
pub(in crate::cli) fn select_encrypting_key(keys: &SealingKeys, key_files: &[PathBuf]) -> anyhow::Result<SealingKeys> {
    let all: Vec<_> = keys.keys().cloned().collect();
    let current = rotation::without_replaced_keys(&all, key_files)?.into_iter().next().context(
        "a rotation has replaced all of these deck keys, so none of them may encrypt. Add the current key file with \
         --key-file, or a new one from `razz-dealer keys new` if it is lost. If a file whose name ends in .old is only \
         your own copy of the current one, rename it",
    )?;
    Ok(SealingKeys::new(current, all))
}

/// Loads the keys from a file, and fails if the file does not exist.
fn load_key_file(path: &Path) -> anyhow::Result<SealingKeys> {
    keyfile::load(path)?.with_context(|| {
        format!(
            "key file {} does not exist: check the path, or restore the file from a backup. Only for a new room, or if \
             the key is lost for good, run `razz-dealer keys new {}`. A new key cannot decrypt existing decks",
            path.display(),
            shell_quote_if_needed(path)
        )
    })
}

/// Loads the key file next to an SQLite database. A missing file is created only if there are no decks. Otherwise
/// play would go on with a second key, whose decks are lost when somebody copies the first one back.
///
/// There is no race, because only the one process that writes to the database calls this function.
pub(in crate::cli) async fn load_or_create_keys(
    path: &Path,
    store: &dyn Store,
    world: &World,
) -> anyhow::Result<SealingKeys> {
    if let Some(keys) = keyfile::load(path)? {
        return select_encrypting_key(&keys, &[path.to_owned()]);
    }

    let decks = store.decks(None, 1).await.context("cannot check whether the database has decks")?;
    anyhow::ensure!(
        decks.is_empty(),
        "the database has encrypted decks, but the key file {} is missing. Restore it from a backup, or name it with \
         --key-file. If the key is lost for good, run `razz-dealer keys new {}`: open hands can then only be voided, \
         and the hole cards of past hands stay unreadable",
        path.display(),
        shell_quote_if_needed(path)
    );

    let keys = keyfile::load_or_create(path, world)?;
    tracing::info!(key_file = %path.display(), "created the deck key: {BACKUP_ADVICE}");
    Ok(keys)
}

/// The options for checking the decks.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(in crate::cli) struct DeckCheckArgs {
    /// Decrypt each deck, and compare it with its commitment. This is the default if there are keys where `serve` looks
    /// for them. With this option, it is an error if there are none. --check-decks=false skips the decks.
    #[arg(long, value_name = "BOOL", value_parser = parse_choice)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    check_decks: Option<Choice>,
    /// Report decks that the keys do not open as a finding. This is the default if there are keys. With this option, it
    /// is an error if there are none. With --require-all-decks=false, a destroyed deck can pass as "not checked".
    #[arg(long, env = "RAZZ_REQUIRE_ALL_DECKS", value_name = "BOOL", value_parser = parse_choice)]
    #[arg(num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    require_all_decks: Option<Choice>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Choice {
    On,
    Off,
    /// Scripts often pass on an unset variable as an empty one, which must not turn a check off.
    Empty,
}

fn parse_choice(text: &str) -> Result<Choice, String> {
    if text.is_empty() {
        return Ok(Choice::Empty);
    }
    Ok(if parse_switch(text)? { Choice::On } else { Choice::Off })
}

impl DeckCheckArgs {
    pub fn validate(self) -> anyhow::Result<()> {
        ensure!(
            self.is_enabled() || !self.is_demanded(),
            "--check-decks=false conflicts with --require-all-decks (RAZZ_REQUIRE_ALL_DECKS): use only one of them"
        );
        Ok(())
    }

    pub fn is_enabled(self) -> bool {
        self.check_decks != Some(Choice::Off)
    }

    /// Whether the user has asked for the check, so that it must not be skipped.
    pub fn is_demanded(self) -> bool {
        [self.check_decks, self.require_all_decks].contains(&Some(Choice::On))
    }

    /// Whether a deck that the keys do not open is a finding.
    pub fn requires_all_decks(self) -> bool {
        self.is_enabled() && self.require_all_decks != Some(Choice::Off)
    }

    /// Loads the keys that `serve` would use. Returns `None` if the decks are not to be checked, or if this user has no
    /// keys. `needs_keys` makes the latter an error, as the two options do.
    pub fn load_keys(
        self,
        url: &DatabaseUrl,
        config: &KeysConfig,
        needs_keys: bool,
    ) -> anyhow::Result<Option<SealingKeys>> {
        if !self.is_enabled() {
            return Ok(None);
        }

        let found = available_keys(url, &room_config::deck_key_files(url, config));

        if needs_keys || self.is_demanded() {
            let option = match (self.check_decks, self.require_all_decks) {
                (_, Some(Choice::On)) => "--require-all-decks (RAZZ_REQUIRE_ALL_DECKS)",
                _ => "--check-decks",
            };
            let remedy = format!("{option} needs the deck keys: add --key-file, or the dealer's --config");
            return found?.context(remedy).map(Some);
        }

        match found {
            Err(error) if is_out_of_reach(&error) => {
                warn(&format!("the decks will not be checked: {}", format_error_chain(&error)));
                Ok(None)
            }
            found => found.context("the decks cannot be checked (--check-decks=false skips them)"),
        }
    }
}

/// Whether a key file is missing or unreadable. An auditor can have the dealer's settings without access to its keys.
fn is_out_of_reach(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), None | Some(KeyFileError::Unreadable { .. }))
}
