//! Loads and manages the keys with which a command signs the log.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::{Context, ensure};

use super::verifier_keys;
use crate::config::{DatabaseUrl, LogKeysConfig};
use crate::evidence::{Checkpoint, Signer, Verifier, saved};
use crate::keyfile::{self, rotation};
use crate::os::{files, input};
use crate::record::Micros;
use crate::store::{Store, StoreError};
use crate::tlog;

/// The error message for key files without a key that may sign.
pub(in crate::cli) const ALL_KEYS_REPLACED: &str = "a rotation has replaced all of these log keys, so none of them may \
    sign. Add the current key file with --tlog-key-file. If a file whose name ends in .old is only your own copy of \
    the current one, rename it";

/// Loads the keys from `--tlog-key-file`. The result is empty if the option is not set.
pub(in crate::cli) fn load_configured_keys(config: &LogKeysConfig) -> anyhow::Result<Vec<Signer>> {
    let keys: Vec<_> = config.files().map(load_key_file).collect::<Result<_, _>>()?;
    validate_and_dedup_keys(keys.concat())
}

/// Loads the keys from the file next to an SQLite database. The result is empty for Postgres or a missing file.
pub(in crate::cli) fn load_default_keys(url: &DatabaseUrl) -> anyhow::Result<Vec<Signer>> {
    DefaultKeyFiles::for_database(url).map_or(Ok(Vec::new()), |default| default.load())
}

/// Loads the keys that `serve` would load: the configured ones, or else those next to an SQLite database.
pub(in crate::cli) fn load_keys(url: &DatabaseUrl, config: &LogKeysConfig) -> anyhow::Result<Vec<Signer>> {
    let configured = load_configured_keys(config)?;
    if configured.is_empty() { load_default_keys(url) } else { Ok(configured) }
}

/// Returns the files that [`load_keys`] may read.
pub(in crate::cli) fn list_key_files(url: Option<&DatabaseUrl>, config: &LogKeysConfig) -> Vec<PathBuf> {
    let default = url.and_then(DefaultKeyFiles::for_database).map(|default| default.secret);
    config.files().map(Path::to_owned).chain(default).collect()
}

/// Returns those of `keys` that may sign, and whose verifier keys may be published. A key that a rotation has replaced
/// may have been stolen, so it only verifies an older backup. Fails if there are only such keys.
pub(in crate::cli) fn select_signing_keys(keys: &[Signer], key_files: &[PathBuf]) -> anyhow::Result<Vec<Signer>> {
    let signing = rotation::without_replaced_keys(keys, key_files)?;
    ensure!(keys.is_empty() || !signing.is_empty(), ALL_KEYS_REPLACED);
    Ok(signing)
}

/// Adds `keys` to the `.pub` file beside a key file, unless they are in it. Returns the path of that file.
pub(in crate::cli) fn append_verifier_keys(key_file: &Path, keys: &[Verifier]) -> anyhow::Result<PathBuf> {
    let path = key_file.with_added_extension("pub");
    let mut text = verifier_keys::read_text_or_empty(&path).with_context(|| format!("file {}", path.display()))?;

    let added = verifier_keys::format_lines(keys.iter().filter(|key| !text.contains(&key.to_string())));
    if !added.is_empty() {
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
        write_durably(&path, &(text + &added))?;
    }
    Ok(path)
}

/// Loads the keys from a file, and fails if the file does not exist.
pub(in crate::cli) fn load_key_file(path: &Path) -> anyhow::Result<Vec<Signer>> {
    let advice = "check the path. For a new log, create a key with `razz-dealer tlog new-key`";
    keyfile::log::load(path)?.with_context(|| format!("key file {} does not exist: {advice}", path.display()))
}

/// Checks that all keys have the same name, and removes duplicates.
pub(in crate::cli) fn validate_and_dedup_keys(keys: Vec<Signer>) -> anyhow::Result<Vec<Signer>> {
    let mut distinct: Vec<Signer> = Vec::new();
    for key in keys {
        let first = distinct.first().unwrap_or(&key).verifier().name();
        let name = key.verifier().name();
        ensure!(
            name == first,
            "the log's signing keys must all have the same name, but one is {first} and another is {name}. To replace \
             the key of a log, use `razz-dealer keys rotate log`"
        );
        if distinct.iter().all(|known| known.verifier() != key.verifier()) {
            distinct.push(key);
        }
    }
    Ok(distinct)
}

/// The default log key files, which are stored next to an SQLite database.
///
/// `serve` may start the log only with a key that has never signed. Otherwise anyone who controls the database could
/// erase the checkpoint and get a forged log signed. The permission to start is therefore kept outside the database, in
/// a permit file. The permit is written before the key, identifies that key, and is removed once the log has started.
/// Losing a file can never grant permission.
pub(in crate::cli) struct DefaultKeyFiles {
    /// The path of the secret key file.
    pub secret: PathBuf,
    /// The path of the file with the house's verifier keys, current keys first.
    pub public: PathBuf,
    permit: PathBuf,
}

impl DefaultKeyFiles {
    /// Returns the default paths for an SQLite database, or `None` for Postgres.
    pub fn for_database(url: &DatabaseUrl) -> Option<DefaultKeyFiles> {
        let DatabaseUrl::Sqlite(database) = url else { return None };
        let secret = database.with_added_extension("tlog-key");
        let [public, permit] = ["pub", "start"].map(|extension| secret.with_added_extension(extension));
        Some(DefaultKeyFiles { secret, public, permit })
    }

    /// Loads the signing keys. The result is empty if the file does not exist.
    pub fn load(&self) -> anyhow::Result<Vec<Signer>> {
        validate_and_dedup_keys(keyfile::log::load(&self.secret)?.unwrap_or_default())
    }

    /// Writes a new key file, and a permit file that allows `serve` to start the log with that key.
    pub fn create(&self, key: &Signer) -> anyhow::Result<()> {
        write_durably(&self.permit, &format_verifier_keys(std::slice::from_ref(key)))?;
        keyfile::log::create(&self.secret, key)
    }

    /// Returns whether `serve` created these keys and has not yet started the log.
    pub fn may_start_log(&self, keys: &[Signer]) -> bool {
        input::read_text(&self.permit).is_ok_and(|permit| !keys.is_empty() && permit == format_verifier_keys(keys))
    }

    /// Removes the permit file, if it exists, to record that the log has started.
    pub fn mark_log_started(&self) -> anyhow::Result<()> {
        match fs::remove_file(&self.permit) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| files::sync_parent_folder(&self.permit)).with_context(|| {
                format!("the log was started, but {} could not be deleted: delete it manually", self.permit.display())
            }),
        }
    }

    /// Returns all verifier keys ever published next to the database, except any that were deleted by hand.
    pub fn load_published_keys(&self) -> anyhow::Result<Vec<Verifier>> {
        Ok(verifier_keys::deduplicate(
            [read_verifier_keys(&self.old_keys_path())?, read_verifier_keys(&self.public)?].concat(),
        ))
    }

    /// Writes `keys` at the top of the verifier key file. Older keys are kept below them, because older evidence can be
    /// verified only with those keys. The older keys are also written to a second file, whose name ends in `.old`.
    pub fn publish_verifier_keys(&self, keys: &[Signer]) -> anyhow::Result<()> {
        let mut old = self.load_published_keys()?;
        old.retain(|old| keys.iter().all(|key| key.verifier() != old));
        let old = verifier_keys::format_lines(&old);
        for (path, text) in [(&self.public, format_verifier_keys(keys) + &old), (&self.old_keys_path(), old)] {
            if !verifier_keys::read_text_or_empty(path).is_ok_and(|existing| existing == text) {
                write_durably(path, &text)?;
            }
        }
        Ok(())
    }

    fn old_keys_path(&self) -> PathBuf {
        self.public.with_added_extension("old")
    }
}

/// Reads the verifier keys in a file. Damaged lines are skipped, so that the other keys remain usable.
fn read_verifier_keys(path: &Path) -> anyhow::Result<Vec<Verifier>> {
    let text = verifier_keys::read_text_or_empty(path).with_context(|| format!("file {}", path.display()))?;
    Ok(text.lines().flat_map(saved::find_verifier_keys).flatten().collect())
}

fn format_verifier_keys(keys: &[Signer]) -> String {
    verifier_keys::format_lines(keys.iter().map(Signer::verifier))
}

fn write_durably(path: &Path, text: &str) -> anyhow::Result<()> {
    files::replace(path, text.as_bytes()).with_context(|| format!("file {}", path.display()))
}

/// The names under which a database's log was signed. The database's owner controls them, so they only select among
/// keys that derive from the roots, which are the keys in the key file.
#[derive(Default)]
pub(in crate::cli) struct LogHistory {
    checkpoint: Option<String>,
    releases: Vec<Micros>,
}

impl LogHistory {
    pub async fn read(store: &dyn Store) -> Result<LogHistory, StoreError> {
        let parts = store.parts();
        let checkpoint = parts.log.read_log_state().await?.checkpoint;
        Ok(LogHistory { checkpoint, releases: parts.stamps.read_stamps().await?.releases })
    }

    /// Returns the stored checkpoint, unless it is missing or damaged.
    pub fn checkpoint(&self) -> Option<Checkpoint> {
        self.checkpoint.as_deref()?.parse().ok()
    }

    /// Returns the keys that can continue the stored checkpoint.
    pub fn current_keys(&self, roots: &[Signer]) -> Vec<Signer> {
        tlog::keys_for_checkpoint(roots, self.checkpoint.as_deref())
    }

    pub fn current_verifiers(&self, roots: &[Signer]) -> Vec<Verifier> {
        self.current_keys(roots).iter().map(|key| key.verifier().clone()).collect()
    }

    /// Returns the current verifier keys, followed by those from before each restore.
    pub fn all_verifiers(&self, roots: &[Signer]) -> Vec<Verifier> {
        let earlier = tlog::verifiers_for_releases(roots, &self.releases);
        verifier_keys::deduplicate(self.current_verifiers(roots).into_iter().chain(earlier))
    }

    /// Whether the current key of one of the roots has signed the stored checkpoint.
    pub fn is_signed_by(&self, roots: &[Signer]) -> bool {
        self.checkpoint().is_some_and(|checkpoint| checkpoint.verify(&self.current_verifiers(roots)).is_ok())
    }
}
