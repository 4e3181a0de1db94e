//! Tracks the checkpoints in a watcher's folder that have not been compared with the log yet. They may have been added
//! by hand, so they are not trusted.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::{bail, ensure};

use super::folder::WatcherFolder;
use crate::cli::audit::checkpoint_files::{self, SavedCheckpoint};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, SignatureError, Verifier};

/// The minimum number of new comparisons for which the cache file is written. Each comparison costs a call to the
/// dealer, which the cache avoids at the next start.
const CACHE_THRESHOLD: usize = 10;

/// A file's length and modification time, used to detect changes.
type FileStamp = Option<(u64, SystemTime)>;

#[derive(Default)]
pub(super) struct Backlog {
    /// The files seen so far. A file is read again only if it has changed, so warnings about it are not repeated.
    seen: HashMap<PathBuf, FileStamp>,
    /// The files with a checkpoint that cannot be compared with this log.
    incomparable: BTreeSet<PathBuf>,
    /// The checkpoints that still have to be compared, largest first.
    waiting: Vec<SavedCheckpoint>,
    /// The size and root of each checkpoint found so far. Once `waiting` is empty, the newest checkpoint is known to
    /// extend all of them.
    compared: BTreeSet<String>,
    uncached: usize,
}

impl Backlog {
    /// Marks a file that the watcher has just written as seen.
    pub fn mark_seen(&mut self, path: &Path) {
        self.seen.insert(path.to_owned(), file_stamp(path));
    }

    /// Reads the new and changed files, and warns about any content that is not a valid checkpoint of this log.
    pub fn scan_folder(&mut self, folder: &WatcherFolder, origin: &str, keys: &[Verifier]) -> anyhow::Result<()> {
        let seen_before = std::mem::take(&mut self.seen);
        let mut found = Vec::new();
        for path in folder.files()? {
            let stamp = file_stamp(&path);
            if seen_before.get(&path) != Some(&stamp) {
                found.extend(self.read_file(folder, &path, origin, keys));
            }
            self.seen.insert(path, stamp);
        }
        self.incomparable.retain(|path| self.seen.contains_key(path));

        // Keep only the trees that have not been found before.
        found.retain(|saved| self.compared.insert(tree_key(saved)));
        if !found.is_empty() {
            // The cached checkpoints are known to be consistent with each other. Compare the largest of them with the
            // log anyway, because another watcher may have written the cache.
            let cache = folder.read_compared_trees();
            let (cached, uncached): (Vec<_>, _) = found.into_iter().partition(|saved| cache.contains(&tree_key(saved)));
            self.uncached += uncached.len();
            self.waiting.extend(uncached);
            self.waiting.extend(cached.into_iter().max_by_key(|saved| saved.checkpoint.head().size));
            self.waiting.sort_by_key(|saved| Reverse(saved.checkpoint.head().size));
        }
        Ok(())
    }

    /// Returns the file's valid checkpoints of this log, and notes whether it has others.
    fn read_file(
        &mut self,
        folder: &WatcherFolder,
        path: &Path,
        origin: &str,
        keys: &[Verifier],
    ) -> Vec<SavedCheckpoint> {
        let has_rejected = Cell::new(false);
        let has_former_key = Cell::new(false);
        let check = |checkpoint: &Checkpoint| {
            let other = checkpoint.origin();
            let verified = checkpoint.verify(keys).map(drop);
            has_rejected.set(has_rejected.get() || other != origin || verified.is_err());
            has_former_key.set(other == origin && verified == Err(SignatureError::UnknownKey));

            ensure!(other == origin, "it is a checkpoint of the log {other}, not of {origin}");
            Ok(verified?)
        };
        let (saved, skipped) = checkpoint_files::read_valid_checkpoints(path, check);

        self.incomparable.remove(path);
        if let Some(line) = skipped {
            warn(&format!("warning: {line}"));

            // The watcher compared its own checkpoints when it saved them. Their key may have been deleted as stolen.
            let was_compared = has_former_key.get() && folder.checkpoint_number(path).is_some();
            let is_checkpoint = has_rejected.get() || checkpoint_files::has_checkpoint_name(path);
            if is_checkpoint && !was_compared {
                self.incomparable.insert(path.to_owned());
            }
        }
        saved
    }

    /// Returns the number of files with a checkpoint that is damaged, of another log, or signed by none of the keys.
    pub fn count_incomparable_files(&self) -> usize {
        self.incomparable.len()
    }

    pub fn ensure_all_compared(&self) -> anyhow::Result<()> {
        let Some(path) = self.incomparable.first() else { return Ok(()) };
        bail!(
            "{} was not compared with the log, so its owner may see a different history. Find out why, and then move \
             it out of the folder, or add its key with --verifier-key",
            checkpoint_files::describe_file(path)
        )
    }

    /// Returns the next checkpoint to compare.
    pub fn first(&self) -> Option<&SavedCheckpoint> {
        self.waiting.last()
    }

    /// Records that the newest checkpoint extends [`Backlog::first`].
    pub fn confirm_first_checkpoint(&mut self, folder: &WatcherFolder) -> anyhow::Result<()> {
        self.waiting.pop();
        if self.waiting.is_empty() && self.uncached >= CACHE_THRESHOLD {
            self.uncached = 0;
            folder.save_compared_trees(&self.compared)?;
        }
        Ok(())
    }
}

fn tree_key(saved: &SavedCheckpoint) -> String {
    format!("{}:{}", saved.checkpoint.head().size, saved.checkpoint.head().root)
}

fn file_stamp(path: &Path) -> FileStamp {
    let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    Some((metadata.len(), metadata.modified().ok()?))
}
