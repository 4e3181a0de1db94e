//! A log watcher's folder, which stores the accepted checkpoints, the keys that signed them, and any alarms.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context;

use crate::cli::args::verifier_keys;
use crate::cli::audit::checkpoint_files::{
    self, ALARM_TEXT_FILE, ALARMS_FOLDER, COMPARED_FILE, EXTENSION, KEYS_FILE, SavedCheckpoint, describe_file,
};
use crate::evidence::{Checkpoint, Verifier, saved};
use crate::os::files;
use crate::os::{self, input};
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
    pub fn read_compared_trees(&self) -> BTreeSet<String> {
        input::read_text(self.path.join(COMPARED_FILE)).unwrap_or_default().lines().map(str::to_owned).collect()
    }

    pub fn save_compared_trees(&self, trees: &BTreeSet<String>) -> anyhow::Result<()> {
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
    pub fn checkpoint_number(&self, path: &Path) -> Option<u64> {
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
