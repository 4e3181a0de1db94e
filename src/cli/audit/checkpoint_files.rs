//! Finds and reads saved checkpoints. A checkpoint file is recognised by its content, whatever its name.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::anyhow;

use crate::cli::output::in_words;
use crate::evidence::Checkpoint;
use crate::evidence::saved::{self, Restored};
use crate::input;
use crate::text::for_terminal;

/// The extension of checkpoint files. This constant and the next three define the layout of a log watcher's folder.
pub(super) const EXTENSION: &str = "checkpoint";
pub(super) const KEYS: &str = "verifier-key";
pub(super) const COMPARED: &str = ".compared";
pub(super) const ALARMS: &str = "alarms";

/// A checkpoint that is saved in a file.
#[derive(Clone)]
pub(super) struct Kept {
    pub checkpoint: Checkpoint,
    /// The checkpoint's note, exactly as the dealer signed it.
    pub note: String,
    pub path: PathBuf,
}

/// Returns the file name under which a log watcher saves the checkpoint of a tree with `size` leaves.
pub(super) fn name_of(size: u64) -> String {
    format!("{size:020}.{EXTENSION}")
}

/// Whether `path` is named like a checkpoint file. Hidden files do not count, because folders copied from macOS contain
/// files such as `._1.checkpoint`.
pub(super) fn is_named_checkpoint(path: &Path) -> bool {
    let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
    path.extension().is_some_and(|extension| extension == EXTENSION) && !is_hidden
}

/// Whether `path` is one of the files that a log watcher writes to `folder` when it raises an alarm.
pub(super) fn is_of_alarm(folder: &Path, path: &Path) -> bool {
    let above = path.strip_prefix(folder).ok().and_then(|inside| inside.ancestors().nth(2));
    let names = ["finding.txt", "kept.note", "offered.note", "latest.note"];
    above.is_some_and(|above| above.ends_with(ALARMS)) && names.iter().any(|name| path.ends_with(name))
}

/// Lists the files in a folder and its subfolders in sorted order. A log watcher's key file, comparison cache and
/// temporary files are left out, unless they contain a checkpoint.
pub(super) fn list(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (path, name) = (entry.path(), entry.file_name());
        // `file_type` does not follow symlinks, which could form a cycle.
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            paths.extend(list(&path).unwrap_or_else(|_| vec![path]));
            continue;
        }
        let is_own = name == KEYS || name == COMPARED || name.as_encoded_bytes().starts_with(b".razz-dealer-");
        if !is_own || read_listed(&path).iter().any(Result::is_ok) {
            paths.push(path);
        }
    }
    paths.sort();
    Ok(paths)
}

/// Reads a file, and returns a result for each checkpoint in it. The list is never empty. Signatures are not verified.
pub(super) fn read(path: &Path) -> Vec<anyhow::Result<Kept>> {
    let kept = |Restored { checkpoint, note }| Kept { checkpoint, note, path: path.to_owned() };
    match input::read_raw(path) {
        Ok(bytes) => saved::checkpoints(&saved::text(&bytes)).into_iter().map(|found| Ok(kept(found?))).collect(),
        Err(error) => vec![Err(error.into())],
    }
}

/// Like [`read`], but for a path from [`list`]. Rejects anything but a regular file, because reading a pipe or a device
/// could block forever.
pub(super) fn read_listed(path: &Path) -> Vec<anyhow::Result<Kept>> {
    match fs::metadata(path) {
        Ok(found) if found.is_dir() && path.is_symlink() => vec![Err(anyhow!("it is a link to a folder"))],
        Ok(found) if found.is_dir() => vec![Err(anyhow!("the folder cannot be listed"))],
        Ok(found) if !found.is_file() => vec![Err(anyhow!("it is not a regular file"))],
        _ => read(path),
    }
}

/// Returns the checkpoints in a file that pass `check`, and a one-line warning if anything in the file was skipped.
pub(super) fn sift(path: &Path, check: impl Fn(&Checkpoint) -> anyhow::Result<()>) -> (Vec<Kept>, Option<String>) {
    let (mut passed, mut error) = (Vec::new(), None);
    for found in read_listed(path) {
        match found.and_then(|kept| check(&kept.checkpoint).map(|()| kept)) {
            Ok(kept) => passed.push(kept),
            Err(why) => error = error.or(Some(why)),
        }
    }
    let part = if passed.is_empty() { "" } else { "a part of " };
    (passed, error.map(|why| format!("{part}{} is skipped: {}", about(path), in_words(&why))))
}

pub(super) fn about(path: &Path) -> String {
    format!("file {}", for_terminal(&path.to_string_lossy()))
}
