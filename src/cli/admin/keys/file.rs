//! Changes a key file during a rotation.
//!
//! The start of a rotation is recorded before the key file changes, and its end afterwards. A key is copied to
//! `FILE.old` before it is dropped from the key file. So an interruption loses no key, and the next run continues.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use zeroize::Zeroizing;

use crate::keyfile::rotation::{self, Key, RotationRecord};
use crate::os;
use crate::os::files;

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
    record: RotationRecord,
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
        let old_path = rotation::old_keys_path(&path);
        let old_keys = K::load(&old_path)?;
        let record = RotationRecord::load(&path)?;
        Ok(KeyFile { path, old_path, real_path, keys, old_keys, record, _lock: lock })
    }

    /// Returns the file's keys. There is at least one.
    pub fn keys(&self) -> &[K] {
        &self.keys
    }

    /// Returns the key that an unfinished rotation introduces. There is none if the run that recorded the key was
    /// killed before it had added it.
    pub fn new_key(&self) -> Option<&K> {
        self.keys.iter().find(|key| self.record.new == Some(key.label()) && !self.is_replaced(key))
    }

    /// Whether this key must never sign or encrypt again.
    pub fn is_replaced(&self, key: &K) -> bool {
        self.is_recorded_as_replaced(key) || key.is_among(&self.old_keys)
    }

    /// Whether the record has this key as replaced. Unlike `FILE.old`, it also shows whether that rotation has ended.
    pub fn is_recorded_as_replaced(&self, key: &K) -> bool {
        self.record.replaced.contains(&key.label())
    }

    /// Records that a rotation to `key` has begun, and adds it after the other keys unless the file has it.
    pub fn begin_rotation(&mut self, key: &K) -> anyhow::Result<()> {
        self.record.new = Some(key.label());
        self.write_record()?;

        if key.is_among(&self.keys) {
            return Ok(());
        }
        self.replace([self.keys(), std::slice::from_ref(key)].concat())
    }

    /// Makes `key` the first key, and marks all others as replaced.
    pub fn put_first(&mut self, key: &K) -> anyhow::Result<()> {
        let others = self.mark_others_as_replaced(key)?;
        self.replace(std::iter::once(key.clone()).chain(others).collect())
    }

    /// Moves all keys except `key` to the file with the old keys. This ends the rotation, if one has begun.
    pub fn keep_only(&mut self, key: &K) -> anyhow::Result<()> {
        self.mark_others_as_replaced(key)?;
        self.replace(vec![key.clone()])?;

        self.record.new = None;
        self.write_record()
    }

    fn mark_others_as_replaced(&mut self, kept: &K) -> anyhow::Result<Vec<K>> {
        let mut others = self.keys.clone();
        others.retain(|key| !key.is_among(std::slice::from_ref(kept)));

        let unsaved: Vec<K> = others.iter().filter(|key| !key.is_among(&self.old_keys)).cloned().collect();
        if !unsaved.is_empty() {
            self.old_keys.extend(unsaved);
            self.write_keys(&self.old_path, &self.old_keys)?;
        }

        self.record.replaced.extend(self.old_keys.iter().map(K::label));
        self.write_record()?;
        Ok(others)
    }

    fn replace(&mut self, keys: Vec<K>) -> anyhow::Result<()> {
        self.keys = keys;
        self.write_keys(&self.real_path, &self.keys)
    }

    fn write_keys(&self, path: &Path, keys: &[K]) -> anyhow::Result<()> {
        let lines: Vec<_> = keys.iter().map(K::to_line).collect();
        let parts: Vec<&str> = lines.iter().flat_map(|line| [line.as_str(), "\n"]).collect();
        let text = Zeroizing::new(parts.concat());
        files::replace_secret(path, &self.real_path, text.as_bytes())
            .with_context(|| format!("key file {} cannot be written", path.display()))
    }

    /// Writes the record with the key file's owner and permissions, because each dealer that reads one reads the other.
    fn write_record(&self) -> anyhow::Result<()> {
        let path = rotation::record_path(&self.path);
        files::replace_secret(&path, &self.real_path, self.record.to_text().as_bytes())
            .with_context(|| format!("file {} cannot be written", path.display()))
    }
}
