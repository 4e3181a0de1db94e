//! Finds the keys with which a command signs the log.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, ensure};

use super::verifier_keys;
use crate::cli::files;
use crate::config::{DatabaseUrl, LogKeysConfig};
use crate::evidence::{Signer, Verifier, saved};
use crate::{input, keyfile};

/// The keys from `--tlog-key-file`. Empty without the option.
pub(in crate::cli) fn configured(config: &LogKeysConfig) -> anyhow::Result<Vec<Signer>> {
    let keys: Vec<_> = config.files().map(load_existing).collect::<Result<_, _>>()?;
    of_one_log(keys.concat())
}

/// The keys in the file beside an SQLite database. Empty if there is none, and for Postgres.
pub(in crate::cli) fn beside(url: &DatabaseUrl) -> anyhow::Result<Vec<Signer>> {
    DefaultKey::of(url).map_or(Ok(Vec::new()), |default| default.load())
}

/// The keys in a file that must exist.
pub(in crate::cli) fn load_existing(path: &Path) -> anyhow::Result<Vec<Signer>> {
    let advice = "check the path. For a new log, create a key with `razz-dealer tlog new-key`";
    keyfile::log::load(path)?.with_context(|| format!("key file {}: it does not exist: {advice}", path.display()))
}

/// Checks that all keys have the same name, and drops repeated ones.
fn of_one_log(keys: Vec<Signer>) -> anyhow::Result<Vec<Signer>> {
    let mut distinct: Vec<Signer> = Vec::new();
    for key in keys {
        let (first, name) = (distinct.first().unwrap_or(&key).verifier().name(), key.verifier().name());
        ensure!(
            name == first,
            "the keys of a log must have the same name, but one is {first} and another is {name}: to rotate the key, \
             create the new one with --name {first}"
        );
        if distinct.iter().all(|known| known.verifier() != key.verifier()) {
            distinct.push(key);
        }
    }
    Ok(distinct)
}

/// The files of the key beside an SQLite database.
///
/// `serve` may start the log only with a key that has never signed. Otherwise the owner of the database could erase the
/// checkpoint and get a forgery signed. So the permit to start is a file outside the database. It is written before
/// the key, names that key, and is removed when the log is started. A lost file can never grant it.
pub(in crate::cli) struct DefaultKey {
    /// The secret key.
    pub secret: PathBuf,
    /// The verifier keys of the house: the current ones, and then the older ones.
    pub public: PathBuf,
    permit: PathBuf,
}

impl DefaultKey {
    /// `None` for Postgres.
    pub fn of(url: &DatabaseUrl) -> Option<DefaultKey> {
        let DatabaseUrl::Sqlite(database) = url else { return None };
        let secret = database.with_added_extension("tlog-key");
        let [public, permit] = ["pub", "start"].map(|extension| secret.with_added_extension(extension));
        Some(DefaultKey { secret, public, permit })
    }

    /// The keys. Empty if there is no file.
    pub fn load(&self) -> anyhow::Result<Vec<Signer>> {
        of_one_log(keyfile::log::load(&self.secret)?.unwrap_or_default())
    }

    /// Writes a new key, and the permit to start the log with it.
    pub fn create(&self, key: &Signer) -> anyhow::Result<()> {
        write(&self.permit, &verifier_lines(std::slice::from_ref(key)))?;
        keyfile::log::create(&self.secret, key)
    }

    /// Whether `serve` has created these keys, and has not started the log yet.
    pub fn may_start(&self, keys: &[Signer]) -> bool {
        input::read_text(&self.permit).is_ok_and(|permit| !keys.is_empty() && permit == verifier_lines(keys))
    }

    /// Removes the permit to start, if there is one.
    pub fn set_started(&self) -> anyhow::Result<()> {
        match fs::remove_file(&self.permit) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed
                .and_then(|()| files::sync_name(&self.permit))
                .with_context(|| format!("the log is started, but {} must be deleted", self.permit.display())),
        }
    }

    /// The verifier keys that were ever published here, unless somebody has deleted them.
    pub fn published(&self) -> anyhow::Result<Vec<Verifier>> {
        Ok(verifier_keys::distinct([keys_in(&self.old())?, keys_in(&self.public)?].concat()))
    }

    /// Puts these keys first in the file of verifier keys. The others stay, because older evidence verifies only with
    /// them. `FILE.old` lists those alone.
    pub fn publish(&self, keys: &[Signer]) -> anyhow::Result<()> {
        let mut old = self.published()?;
        old.retain(|old| keys.iter().all(|key| key.verifier() != old));
        let old = verifier_keys::lines(&old);
        for (path, text) in [(&self.public, verifier_lines(keys) + &old), (&self.old(), old)] {
            if !verifier_keys::text_if_any(path).is_ok_and(|there| there == text) {
                write(path, &text)?;
            }
        }
        Ok(())
    }

    fn old(&self) -> PathBuf {
        self.public.with_added_extension("old")
    }
}

/// A damaged line does not cost the other keys.
fn keys_in(path: &Path) -> anyhow::Result<Vec<Verifier>> {
    let text = verifier_keys::text_if_any(path).with_context(|| format!("file {}", path.display()))?;
    Ok(text.lines().flat_map(saved::verifier_keys).flatten().collect())
}

fn verifier_lines(keys: &[Signer]) -> String {
    verifier_keys::lines(keys.iter().map(Signer::verifier))
}

fn write(path: &Path, text: &str) -> anyhow::Result<()> {
    let written = files::replace(path, text.as_bytes()).and_then(|()| files::sync_name(path));
    written.with_context(|| format!("file {}", path.display()))
}
