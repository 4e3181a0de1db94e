//! A log watcher's folder, which stores the accepted checkpoints, the keys that signed them, and any alarms.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use anyhow::{Context, bail, ensure};

use crate::cli::args::verifier_keys;
use crate::cli::audit::checkpoint_files;
use crate::cli::audit::checkpoint_files::{
    ALARM_TEXT_FILE, ALARMS_FOLDER, COMPARED_FILE, EXTENSION, KEYS_FILE, SavedCheckpoint, describe_file,
};
use crate::cli::output::warn;
use crate::evidence::{Checkpoint, SignatureError, Verifier, saved};
use crate::os::{self, files, input};
use crate::text::escape_line;
use crate::tlog::watcher::Alarm;

/// The number of recent checkpoints that are always kept. Older ones are pruned to one per [`PRUNED_SPACING`], because
/// a checkpoint vouches for all earlier ones. The older ones that remain show when an entry was first signed.
const RECENT_CHECKPOINTS: usize = 100;
const PRUNED_SPACING: Duration = Duration::from_hours(1);

/// A watcher's folder, locked against other watchers.
pub(super) struct WatcherFolder {
    path: PathBuf,
    _lock: File,
}

impl WatcherFolder {
    /// Opens and locks the folder, creating it if necessary. Returns `None` if another watcher is using it.
    pub fn open(path: &Path) -> anyhow::Result<Option<WatcherFolder>> {
        let context = || format!("folder {}", path.display());
        files::create_folders(path).with_context(context)?;
        let lock = os::open_folder_lock(path).with_context(context)?;
        // Lock the folder, because two watchers could accept different branches of a fork. Ignore other errors, because
        // some network file systems do not support locks.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            return Ok(None);
        }
        let folder = WatcherFolder { path: path.to_owned(), _lock: lock };
        files::check_writable(&folder.checkpoint_path(u64::MAX)).with_context(context)?;
        Ok(Some(folder))
    }

    /// Counts the saved alarms, including those of earlier runs. An unreadable folder of alarms counts as one.
    pub fn count_alarms(&self) -> usize {
        let path = self.alarms_path();
        fs::read_dir(&path).map_or_else(|_| usize::from(path.exists()), Iterator::count)
    }

    pub fn keys_path(&self) -> PathBuf {
        self.path.join(KEYS_FILE)
    }

    /// Returns the path of the alarms folder, which is created at the first alarm.
    pub fn alarms_path(&self) -> PathBuf {
        self.path.join(ALARMS_FOLDER)
    }

    fn checkpoint_path(&self, size: u64) -> PathBuf {
        self.path.join(checkpoint_files::file_name_for_size(size))
    }

    /// Reads the keys that have signed accepted checkpoints.
    pub fn read_verifier_keys(&self) -> anyhow::Result<Vec<Verifier>> {
        let path = self.keys_path();
        let text = verifier_keys::read_text_or_empty(&path).with_context(|| describe_file(&path))?;
        if text.trim().is_empty() {
            Ok(Vec::new())
        } else {
            saved::find_verifier_keys(&text).with_context(|| describe_file(&path))
        }
    }

    pub fn save_verifier_keys(&self, keys: &[Verifier]) -> anyhow::Result<()> {
        write_durably(&self.keys_path(), &verifier_keys::format_lines(keys))
    }

    /// Reads the cached list of trees that an earlier run found to be consistent with each other. If the cache is
    /// missing, the list is empty and the trees are compared again.
    fn read_compared_trees(&self) -> BTreeSet<String> {
        input::read_text(self.path.join(COMPARED_FILE)).unwrap_or_default().lines().map(str::to_owned).collect()
    }

    fn save_compared_trees(&self, trees: &BTreeSet<String>) -> anyhow::Result<()> {
        write_durably(&self.path.join(COMPARED_FILE), &trees.iter().flat_map(|tree| [tree, "\n"]).collect::<String>())
    }

    /// Lists all files that may contain checkpoints, except the files of alarms.
    pub fn files(&self) -> anyhow::Result<Vec<PathBuf>> {
        let mut paths =
            checkpoint_files::list_files(&self.path).with_context(|| format!("folder {}", self.path.display()))?;
        paths.retain(|path| !checkpoint_files::is_alarm_file(&self.path, path));
        Ok(paths)
    }

    /// Returns the checkpoint to resume from. That is the one in the highest-numbered file, and its signature is not
    /// verified. If there are no numbered files, returns the largest checkpoint that one of `read_verifier_keys`
    /// signed, ignoring subfolders.
    pub fn read_newest_checkpoint(&self, keys: &[Verifier]) -> anyhow::Result<Option<SavedCheckpoint>> {
        let found: Vec<SavedCheckpoint> = if let Some((_, path)) = self.numbered_files()?.pop() {
            let read: anyhow::Result<_> = checkpoint_files::read_regular_file(&path).into_iter().collect();
            read.with_context(|| format!("{} is damaged: restore it, or move it away", describe_file(&path)))?
        } else {
            let paths = self.files()?.into_iter().filter(|path| path.parent() == Some(&self.path));
            let read = paths.flat_map(|path| checkpoint_files::read_regular_file(&path)).flatten();
            read.filter(|candidate| candidate.checkpoint.verify(keys).is_ok()).collect()
        };
        Ok(found.into_iter().max_by_key(|candidate| candidate.checkpoint.head().size))
    }

    /// Lists the files named `NUMBER.checkpoint` with their numbers, in ascending order.
    fn numbered_files(&self) -> anyhow::Result<Vec<(u64, PathBuf)>> {
        let with_number = |path: PathBuf| Some((self.checkpoint_number(&path)?, path));
        let mut found: Vec<_> = self.files()?.into_iter().filter_map(with_number).collect();
        found.sort();
        Ok(found)
    }

    /// Returns the number of a file that is named `NUMBER.checkpoint` and is not in a subfolder.
    fn checkpoint_number(&self, path: &Path) -> Option<u64> {
        let is_own = path.parent() == Some(&self.path) && checkpoint_files::has_checkpoint_name(path);
        path.file_stem().filter(|_| is_own)?.to_str()?.parse().ok()
    }

    /// Saves a checkpoint. Never overwrites a different file of the same name, because that file may prove a fork.
    pub fn save_checkpoint(&self, checkpoint: Checkpoint, note: &str) -> anyhow::Result<SavedCheckpoint> {
        let mut path = self.checkpoint_path(checkpoint.head().size);
        if path.exists() && !input::read_raw_file(&path).is_ok_and(|existing| existing == note.as_bytes()) {
            path.set_extension(format!("{}.{EXTENSION}", hex::encode(&checkpoint.head().root.0[..8])));
        }
        write_durably(&path, note)?;
        Ok(SavedCheckpoint { checkpoint, note: note.to_owned(), path })
    }

    /// Prunes old checkpoints after `added` new ones were saved. The newest checkpoint must extend all others.
    pub fn prune_old_checkpoints(&self, added: usize) -> anyhow::Result<()> {
        // Consider only checkpoints that have just stopped being recent, so that wrong modification times cannot cause
        // older ones to be deleted.
        for newer in (RECENT_CHECKPOINTS..RECENT_CHECKPOINTS + added).rev() {
            let all = self.numbered_files()?;
            if let [.., (_, before), (_, candidate)] = &all[..all.len().saturating_sub(newer)]
                && mtime_difference(before, candidate).is_some_and(|time| time < PRUNED_SPACING)
            {
                fs::remove_file(candidate).with_context(|| describe_file(candidate))?;
            }
        }
        Ok(())
    }

    /// Saves an alarm with the previous and the offered checkpoint, and returns the alarm's folder. If the same alarm
    /// was saved before, only `latest.note` is replaced, so that a watcher in a restart loop does not fill the disk.
    pub fn save_alarm(
        &self,
        alarm: &Alarm,
        previous: Option<&SavedCheckpoint>,
        offered: Option<&str>,
    ) -> anyhow::Result<PathBuf> {
        let size = previous.map_or(0, |previous| previous.checkpoint.head().size);
        let folder = self.alarms_path().join(format!("{size:020}-{}", alarm.name()));
        let finding = folder.join(ALARM_TEXT_FILE);

        if finding.exists() {
            if let Some(note) = offered {
                write_durably(&folder.join("latest.note"), note)?;
            }
            return Ok(folder);
        }

        files::create_folders(&folder).with_context(|| describe_file(&finding))?;
        if let Some(previous) = previous {
            write_durably(&folder.join("kept.note"), &previous.note)?;
        }
        if let Some(note) = offered {
            write_durably(&folder.join("offered.note"), note)?;
        }
        write_durably(&finding, &format!("{}\n", escape_line(&alarm.to_string())))?;
        Ok(folder)
    }
}

fn write_durably(path: &Path, text: &str) -> anyhow::Result<()> {
    files::replace(path, text.as_bytes()).with_context(|| describe_file(path))
}

/// Returns the time from the modification of `first` to that of `second`. Returns `None` if `second` is older, or if a
/// modification time is unavailable.
fn mtime_difference(first: &Path, second: &Path) -> Option<Duration> {
    let modified = |path: &Path| path.metadata().and_then(|metadata| metadata.modified()).ok();
    modified(second)?.duration_since(modified(first)?).ok()
}

// Tracks the checkpoints in a watcher's folder that have not been compared with the log yet. They may have been added
// by hand, so they are not trusted.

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
