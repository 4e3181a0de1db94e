//! Changes a key file during a rotation.
//!
//! A key is first copied to the file `FILE.old`, and only later dropped from the key file. So an interruption loses no
//! key, and the two files show which keys are being replaced.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use zeroize::Zeroizing;

use crate::cli::files;
use crate::evidence::Signer;
use crate::fairness::SealingKey;
use crate::{keyfile, os};

/// A kind of key that is stored in a key file.
pub(super) trait Key: Clone {
    /// Returns the keys in a file, or none if it does not exist.
    fn load(path: &Path) -> anyhow::Result<Vec<Self>>;

    /// Returns the key's line, without a line feed.
    fn to_line(&self) -> Zeroizing<String>;

    fn is_among(&self, keys: &[Self]) -> bool {
        keys.iter().any(|key| key.to_line() == self.to_line())
    }
}

impl Key for SealingKey {
    fn load(path: &Path) -> anyhow::Result<Vec<SealingKey>> {
        Ok(keyfile::load(path)?.map_or_default(|keys| keys.keys().cloned().collect()))
    }

    fn to_line(&self) -> Zeroizing<String> {
        keyfile::format_key(self)
    }
}

impl Key for Signer {
    fn load(path: &Path) -> anyhow::Result<Vec<Signer>> {
        Ok(keyfile::log::load(path)?.unwrap_or_default())
    }

    fn to_line(&self) -> Zeroizing<String> {
        self.to_secret_text()
    }
}

/// A key file, locked against other rotations.
pub(super) struct KeyFile<K> {
    /// The path that the user has configured.
    pub path: PathBuf,
    /// The file with the replaced keys.
    pub old_path: PathBuf,
    /// The path without symbolic links, which a rename would replace.
    real_path: PathBuf,
    keys: Vec<K>,
    old_keys: Vec<K>,
    _lock: File,
}

impl<K: Key> KeyFile<K> {
    /// Opens the one file that `option` names, or else the default one.
    pub fn open(option: &str, named: &[PathBuf], default: Option<PathBuf>) -> anyhow::Result<KeyFile<K>> {
        ensure!(
            named.len() <= 1,
            "{option} names several files, but a rotation changes one. Append their lines to the first file, and give \
             the dealers and this command only that file"
        );
        let path = named.first().cloned().or(default);
        let path = path.with_context(|| format!("there is no key file: add {option}, or the dealer's --config"))?;
        let context = || format!("key file {} ({option})", path.display());

        let real_path = dunce::canonicalize(&path).with_context(context)?;
        let lock = os::open_folder_lock(files::parent_folder(&real_path)).with_context(context)?;
        // Ignore other errors, because some network file systems do not support locks.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            bail!("another command is changing the folder of {}: wait until it has ended", path.display());
        }
        // An earlier run may have been killed before its last change was durable.
        files::sync_parent_folder(&real_path).with_context(context)?;

        let keys = K::load(&path)?;
        ensure!(!keys.is_empty(), "key file {} does not exist", path.display());
        let old_path = if path.is_symlink() { &real_path } else { &path }.with_added_extension("old");
        let old_keys = K::load(&old_path)?;
        Ok(KeyFile { path, old_path, real_path, keys, old_keys, _lock: lock })
    }

    /// Returns the file's keys. There is at least one.
    pub fn keys(&self) -> &[K] {
        &self.keys
    }

    /// Whether a rotation has begun to replace this key.
    pub fn is_old(&self, key: &K) -> bool {
        key.is_among(&self.old_keys)
    }

    /// Adds a key after the others.
    pub fn append(&mut self, key: K) -> anyhow::Result<()> {
        self.replace([self.keys(), &[key]].concat())
    }

    /// Makes `key` the first key, and marks all others as old.
    pub fn put_first(&mut self, key: &K) -> anyhow::Result<()> {
        let others = self.save_others_as_old(key)?;
        self.replace(std::iter::once(key.clone()).chain(others).collect())
    }

    /// Moves all keys except `key` to the file with the old keys.
    pub fn keep_only(&mut self, key: &K) -> anyhow::Result<()> {
        self.save_others_as_old(key)?;
        self.replace(vec![key.clone()])
    }

    fn save_others_as_old(&mut self, kept: &K) -> anyhow::Result<Vec<K>> {
        let mut others = self.keys.clone();
        others.retain(|key| !key.is_among(std::slice::from_ref(kept)));

        let unsaved: Vec<K> = others.iter().filter(|key| !self.is_old(key)).cloned().collect();
        if !unsaved.is_empty() {
            self.old_keys.extend(unsaved);
            self.write(&self.old_path, &self.old_keys)?;
        }
        Ok(others)
    }

    fn replace(&mut self, keys: Vec<K>) -> anyhow::Result<()> {
        self.keys = keys;
        self.write(&self.real_path, &self.keys)
    }

    fn write(&self, path: &Path, keys: &[K]) -> anyhow::Result<()> {
        let lines: Vec<_> = keys.iter().map(K::to_line).collect();
        let parts: Vec<&str> = lines.iter().flat_map(|line| [line.as_str(), "\n"]).collect();
        let text = Zeroizing::new(parts.concat());
        files::replace_secret(path, &self.real_path, text.as_bytes())
            .with_context(|| format!("key file {} cannot be written", path.display()))
    }
}
