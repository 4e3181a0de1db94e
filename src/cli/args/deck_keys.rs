//! Loads the keys with which a command encrypts and decrypts decks.

use std::path::{Path, PathBuf};

use anyhow::Context;
use zeroize::Zeroizing;

use crate::config::{DatabaseUrl, KeysConfig};
use crate::fairness::SealingKeys;
use crate::keyfile::{self, rotation};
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
