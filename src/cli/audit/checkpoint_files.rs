//! Finds and reads saved checkpoints. A checkpoint file is recognised by its content, whatever its name.

use std::path::{Path, PathBuf};
use std::{fs, io};

use anyhow::anyhow;

use crate::cli::output::format_error_chain;
use crate::evidence::saved::{self, RecoveredCheckpoint};
use crate::evidence::{Checkpoint, MAX_FILE_KIB};
use crate::os::input;
use crate::text::escape_for_terminal;

/// The extension of checkpoint files. This constant and the next four define the layout of a log watcher's folder.
pub(super) const EXTENSION: &str = "checkpoint";
pub(super) const KEYS_FILE: &str = "verifier-key";
pub(super) const COMPARED_FILE: &str = ".compared";
pub(super) const ALARMS_FOLDER: &str = "alarms";
pub(super) const ALARM_TEXT_FILE: &str = "finding.txt";

/// A checkpoint that is saved in a file.
#[derive(Clone)]
pub(super) struct SavedCheckpoint {
    pub checkpoint: Checkpoint,
    /// The checkpoint's text with its signatures, in the strict signed-note format. It may be unverified.
    pub note: String,
    pub path: PathBuf,
}

/// Returns the file name under which a log watcher saves the checkpoint of a tree with `size` leaves.
pub(super) fn file_name_for_size(size: u64) -> String {
    format!("{size:020}.{EXTENSION}")
}

/// Whether `path` is named like a checkpoint file. Hidden files do not count, because folders copied from macOS contain
/// files such as `._1.checkpoint`.
pub(super) fn has_checkpoint_name(path: &Path) -> bool {
    let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
    path.extension().is_some_and(|extension| extension == EXTENSION) && !is_hidden
}

/// Whether `path` is one of the files that a log watcher writes to `folder` when it raises an alarm.
pub(super) fn is_alarm_file(folder: &Path, path: &Path) -> bool {
    let grandparent = path.strip_prefix(folder).ok().and_then(|inside| inside.ancestors().nth(2));
    let names = [ALARM_TEXT_FILE, "kept.note", "offered.note", "latest.note"];
    grandparent.is_some_and(|grandparent| grandparent.ends_with(ALARMS_FOLDER))
        && names.iter().any(|name| path.ends_with(name))
}

/// Whether an [alarm's file](is_alarm_file) belongs to a `fork` alarm.
pub(super) fn is_in_fork_alarm(path: &Path) -> bool {
    let alarm = path.parent().and_then(Path::file_name);
    alarm.is_some_and(|name| name.as_encoded_bytes().ends_with(b"-fork"))
}

/// Lists the files in a folder and its subfolders in sorted order. A log watcher's key file, comparison cache and
/// temporary files are left out, unless they contain a checkpoint.
pub(super) fn list_files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        let name = entry.file_name();
        // `file_type` does not follow symlinks, which could form a cycle.
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            paths.extend(list_files(&path).unwrap_or_else(|_| vec![path]));
            continue;
        }

        let is_watcher_file =
            name == KEYS_FILE || name == COMPARED_FILE || name.as_encoded_bytes().starts_with(b".razz-dealer-");
        if !is_watcher_file || read_regular_file(&path).iter().any(Result::is_ok) {
            paths.push(path);
        }
    }

    paths.sort();
    Ok(paths)
}

/// Reads a file, and returns a result for each checkpoint in it. The list is never empty. Signatures are not verified.
pub(super) fn read_checkpoints(path: &Path) -> Vec<anyhow::Result<SavedCheckpoint>> {
    match input::read_file_with_limit(path, MAX_FILE_KIB).and_then(|bytes| Ok(saved::read_text(&bytes)?)) {
        Ok(text) => saved::find_checkpoints(&text)
            .into_iter()
            .map(|found| {
                let RecoveredCheckpoint { checkpoint, note } = found?;
                Ok(SavedCheckpoint { checkpoint, note, path: path.to_owned() })
            })
            .collect(),
        Err(error) => vec![Err(error.into())],
    }
}

/// Like [`read_checkpoints`], but for a path from [`list_files`]. Rejects anything but a regular file, because reading
/// a pipe or a device could block forever.
pub(super) fn read_regular_file(path: &Path) -> Vec<anyhow::Result<SavedCheckpoint>> {
    match fs::metadata(path) {
        Ok(found) if found.is_dir() && path.is_symlink() => vec![Err(anyhow!("it is a link to a folder"))],
        Ok(found) if found.is_dir() => vec![Err(anyhow!("the folder cannot be listed"))],
        Ok(found) if !found.is_file() => vec![Err(anyhow!("it is not a regular file"))],
        _ => read_checkpoints(path),
    }
}

/// Returns the checkpoints in a file that pass `check`, and a one-line warning if anything in the file was skipped.
pub(super) fn read_valid_checkpoints(
    path: &Path,
    check: impl Fn(&Checkpoint) -> anyhow::Result<()>,
) -> (Vec<SavedCheckpoint>, Option<String>) {
    let mut passed = Vec::new();
    let mut error = None;
    for found in read_regular_file(path) {
        match found.and_then(|saved| check(&saved.checkpoint).map(|()| saved)) {
            Ok(saved) => passed.push(saved),
            Err(why) => error = error.or(Some(why)),
        }
    }
    let part = if passed.is_empty() { "" } else { "a part of " };
    (passed, error.map(|why| format!("{part}{} is skipped: {}", describe_file(path), format_error_chain(&why))))
}

pub(super) fn describe_file(path: &Path) -> String {
    format!("file {}", escape_for_terminal(&path.to_string_lossy()))
}
