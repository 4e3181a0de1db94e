//! Tracks the checkpoints in a watcher's folder that have not been compared with the log yet. They may have been added
//! by hand, so they are not trusted.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::ensure;

use super::folder::WatcherFolder;
use crate::cli::audit::checkpoint_files::{self, SavedCheckpoint};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, Verifier};

/// The minimum number of new comparisons for which the cache file is written. Each comparison costs a call to the
/// dealer, which the cache avoids at the next start.
const CACHE_THRESHOLD: usize = 10;

/// A file's length and modification time, used to detect changes.
type FileStamp = Option<(u64, SystemTime)>;

#[derive(Default)]
pub(super) struct Backlog {
    /// The files seen so far. A file is read again only if it has changed, so warnings about it are not repeated.
    seen: HashMap<PathBuf, FileStamp>,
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
        let check = |checkpoint: &Checkpoint| {
            ensure!(
                checkpoint.origin() == origin,
                "it is a checkpoint of the log {}, not of {origin}",
                checkpoint.origin()
            );
            Ok(checkpoint.verify(keys).map(drop)?)
        };

        let seen_before = std::mem::take(&mut self.seen);
        let mut found = Vec::new();
        for path in folder.files()? {
            let stamp = file_stamp(&path);
            if seen_before.get(&path) != Some(&stamp) {
                let (saved, skipped) = checkpoint_files::read_valid_checkpoints(&path, check);
                found.extend(saved);
                if let Some(line) = skipped {
                    warn(&format!("warning: {line}"));
                }
            }
            self.seen.insert(path, stamp);
        }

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
