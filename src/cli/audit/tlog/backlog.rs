//! The checkpoints in a watcher's folder that it has yet to compare with the log. Anybody may have put them there.

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::ensure;

use super::folder::Folder;
use crate::cli::audit::checkpoint_files::{self, Kept};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, Verifier};

/// Each comparison is a call. After so many, the folder gets a list of them for the next start.
const WORTH_A_LIST: usize = 10;

/// The length of a file, and when it was written.
type Stamp = Option<(u64, SystemTime)>;

#[derive(Default)]
pub(super) struct Backlog {
    /// A file is read, and named if it is skipped, only once for each change.
    seen: HashMap<PathBuf, Stamp>,
    /// The smallest is the last.
    waiting: Vec<Kept>,
    /// The trees that the newest checkpoint extends, once none is waiting.
    compared: BTreeSet<String>,
    unlisted: usize,
}

impl Backlog {
    /// Notes a file that the watcher has just written.
    pub fn add_own(&mut self, path: &Path) {
        self.seen.insert(path.to_owned(), stamp(path));
    }

    /// Reads the files that are new or changed, and names those that have no valid checkpoint of this log.
    pub fn scan(&mut self, folder: &Folder, origin: &str, keys: &[Verifier]) -> anyhow::Result<()> {
        let check = |checkpoint: &Checkpoint| {
            ensure!(checkpoint.origin() == origin, "it is of the log {}, not of {origin}", checkpoint.origin());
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
            // The listed trees are of one history. The list may be another watcher's, so its largest tree is compared.
            let list = folder.compared();
            let (listed, others): (Vec<_>, _) = found.into_iter().partition(|kept| list.contains(&tree_of(kept)));
            self.unlisted += others.len();
            self.waiting.extend(others);
            self.waiting.extend(listed.into_iter().max_by_key(|kept| kept.checkpoint.head().size));
            self.waiting.sort_by_key(|kept| Reverse(kept.checkpoint.head().size));
        }
        Ok(())
    }

    /// The next one to compare.
    pub fn first(&self) -> Option<&Kept> {
        self.waiting.last()
    }

    /// Notes that the newest checkpoint extends [`Backlog::first`].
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
