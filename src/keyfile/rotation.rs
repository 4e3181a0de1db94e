//! Reads what rotations have recorded beside a key file. The database cannot keep this state, because a restore rewinds
//! it. Nor does the order in the key file show it, because the restore of an older backup needs replaced keys again.
//!
//! `FILE.rotation` names keys, and has no secret. `FILE.old` has the replaced keys themselves. A key counts as replaced
//! if either file has it: an operator may have moved `FILE.old` away, and versions up to 0.9.0 wrote only that file.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use zeroize::Zeroizing;

use crate::evidence::Signer;
use crate::fairness::SealingKey;
use crate::os::input;

const OLD_KEYS_EXTENSION: &str = "old";

/// A kind of key that is stored in a key file.
pub(crate) trait Key: Clone {
    /// Returns the keys in a file, or none if it does not exist.
    fn load(path: &Path) -> anyhow::Result<Vec<Self>>;

    /// Returns the key's line, without a line feed.
    fn to_line(&self) -> Zeroizing<String>;

    /// Returns one word that identifies the key, and is not secret.
    fn label(&self) -> String;

    fn is_among(&self, keys: &[Self]) -> bool {
        keys.iter().any(|key| key.to_line() == self.to_line())
    }
}

impl Key for SealingKey {
    fn load(path: &Path) -> anyhow::Result<Vec<SealingKey>> {
        Ok(super::load(path)?.map_or_default(|keys| keys.keys().cloned().collect()))
    }

    fn to_line(&self) -> Zeroizing<String> {
        super::format_key(self)
    }

    fn label(&self) -> String {
        self.id().to_string()
    }
}

impl Key for Signer {
    fn load(path: &Path) -> anyhow::Result<Vec<Signer>> {
        Ok(super::log::load(path)?.unwrap_or_default())
    }

    fn to_line(&self) -> Zeroizing<String> {
        self.to_secret_text()
    }

    fn label(&self) -> String {
        self.verifier().label()
    }
}

/// The contents of `FILE.rotation`. Each line is `new <label>` or `replaced <label>`.
#[derive(Default)]
pub(crate) struct RotationRecord {
    /// The label of the key that an unfinished rotation introduces.
    pub new: Option<String>,
    /// The labels of the keys that must never sign or encrypt again.
    pub replaced: BTreeSet<String>,
}

impl RotationRecord {
    /// Reads the record of a key file. It is empty if the file has none.
    pub fn load(key_file: &Path) -> anyhow::Result<RotationRecord> {
        let path = record_path(key_file);
        let text = match input::read_text(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(RotationRecord::default()),
            read => read.with_context(|| format!("file {}", path.display()))?,
        };

        let mut record = RotationRecord::default();
        for (number, line) in (1..).zip(text.lines()) {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                [] => {}
                ["new", label] if record.new.is_none() => record.new = Some(label.to_owned()),
                ["replaced", label] => _ = record.replaced.insert(label.to_owned()),
                // The line is not quoted, because somebody may have put a key there.
                _ => bail!("file {}: line {number} is damaged. Restore the file from a backup", path.display()),
            }
        }
        Ok(record)
    }

    pub fn to_text(&self) -> String {
        let new = self.new.iter().map(|label| ["new ", label, "\n"]);
        let replaced = self.replaced.iter().map(|label| ["replaced ", label, "\n"]);
        new.chain(replaced).flatten().collect()
    }
}

/// Returns the path of `FILE.rotation`.
pub(crate) fn record_path(key_file: &Path) -> PathBuf {
    follow_link(key_file).with_added_extension("rotation")
}

/// Returns the path of `FILE.old`.
pub(crate) fn old_keys_path(key_file: &Path) -> PathBuf {
    follow_link(key_file).with_added_extension(OLD_KEYS_EXTENSION)
}

/// Returns the target of a symbolic link, which is the file that a rotation changes. Any other path stays as it is.
fn follow_link(path: &Path) -> PathBuf {
    dunce::canonicalize(path).ok().filter(|_| path.is_symlink()).unwrap_or_else(|| path.to_owned())
}

/// Returns those of `keys` that no rotation of any of `key_files` has replaced, in their order. If one of the files is
/// itself a `FILE.old`, all of its keys count as replaced.
pub(crate) fn without_replaced_keys<K: Key>(keys: &[K], key_files: &[PathBuf]) -> anyhow::Result<Vec<K>> {
    if keys.is_empty() {
        return Ok(Vec::new());
    }

    let mut kept = keys.to_vec();
    for file in key_files {
        let is_old_file = file.extension().is_some_and(|extension| extension == OLD_KEYS_EXTENSION);
        let old_file = if is_old_file { file.clone() } else { old_keys_path(file) };
        let old_keys = K::load(&old_file).context("cannot find out which keys a rotation has replaced")?;
        let record = RotationRecord::load(file)?;

        kept.retain(|key| !key.is_among(&old_keys) && !record.replaced.contains(&key.label()));
    }
    Ok(kept)
}
