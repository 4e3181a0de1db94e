//! Tracks the checkpoints in a watcher's folder that have not been compared with the log yet. They may have been added
//! by hand, so they are not trusted.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::ensure;

use super::folder::Folder;
use crate::cli::audit::checkpoint_files::{self, Kept};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, Verifier};

/// After this many comparisons, the results are saved in the folder for the next start, because each one costs a call.
const WORTH_A_LIST: usize = 10;

/// A file's length and modification time, used to detect changes.
type Stamp = Option<(u64, SystemTime)>;

#[derive(Default)]
pub(super) struct Backlog {
    /// The files seen so far, so that a file is read, and reported if skipped, only when it changes.
    seen: HashMap<PathBuf, Stamp>,
    /// The checkpoints that still have to be compared, largest first.
    waiting: Vec<Kept>,
    /// The trees found so far. Once `waiting` is empty, the newest checkpoint is known to extend all of them.
    compared: BTreeSet<String>,
    unlisted: usize,
}

impl Backlog {
    /// Marks a file that the watcher has just written as seen.
    pub fn add_own(&mut self, path: &Path) {
        self.seen.insert(path.to_owned(), stamp(path));
    }

    /// Reads the new and changed files, and warns about those that contain no valid checkpoint of this log.
    pub fn scan(&mut self, folder: &Folder, origin: &str, keys: &[Verifier]) -> anyhow::Result<()> {
        let check = |checkpoint: &Checkpoint| {
            ensure!(checkpoint.origin() == origin, "it belongs to the log {}, not to {origin}", checkpoint.origin());
            Ok(checkpoint.verify(keys).map(drop)?)
        };
        let (before, mut found) = (std::mem::take(&mut self.seen), Vec::new());
        for path in folder.files()? {
            let stamp = stamp(&path);
            if before.get(&path) != Some(&stamp) {
                let (kept, skipped) = checkpoint_files::sift(&path, check);
                found.extend(kept);
                if let Some(line) = skipped {
                    warn(&format!("warning: {line}"));
                }
            }
            self.seen.insert(path, stamp);
        }
        found.retain(|kept| self.compared.insert(tree_of(kept)));
        if !found.is_empty() {
            // The cached trees share one history. Still compare the largest, because the cache may be another
            // watcher's.
            let list = folder.compared();
            let (listed, others): (Vec<_>, _) = found.into_iter().partition(|kept| list.contains(&tree_of(kept)));
            self.unlisted += others.len();
            self.waiting.extend(others);
            self.waiting.extend(listed.into_iter().max_by_key(|kept| kept.checkpoint.head().size));
            self.waiting.sort_by_key(|kept| Reverse(kept.checkpoint.head().size));
        }
        Ok(())
    }

    /// Returns the next checkpoint to compare.
    pub fn first(&self) -> Option<&Kept> {
        self.waiting.last()
    }

    /// Records that the newest checkpoint extends [`Backlog::first`].
    pub fn confirm_first(&mut self, folder: &Folder) -> anyhow::Result<()> {
        self.waiting.pop();
        if self.waiting.is_empty() && self.unlisted >= WORTH_A_LIST {
            self.unlisted = 0;
            folder.set_compared(&self.compared)?;
        }
        Ok(())
    }
}

fn tree_of(kept: &Kept) -> String {
    format!("{}:{}", kept.checkpoint.head().size, kept.checkpoint.head().root)
}

fn stamp(path: &Path) -> Stamp {
    let metadata = path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    Some((metadata.len(), metadata.modified().ok()?))
}
