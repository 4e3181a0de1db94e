//! Finds and reads the checkpoints that people keep. A checkpoint is known by its content, under any name.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::anyhow;

use crate::cli::output::in_words;
use crate::evidence::Checkpoint;
use crate::evidence::saved::{self, Restored};
use crate::input;
use crate::text::for_terminal;

/// The names in the folder of a log watcher.
pub(super) const EXTENSION: &str = "checkpoint";
pub(super) const KEYS: &str = "verifier-key";
pub(super) const COMPARED: &str = ".compared";
pub(super) const ALARMS: &str = "alarms";

/// A checkpoint in a file.
#[derive(Clone)]
pub(super) struct Kept {
    pub checkpoint: Checkpoint,
    /// Its note, as the dealer has signed it.
    pub note: String,
    pub path: PathBuf,
}

/// The name that a log watcher gives to a checkpoint.
pub(super) fn name_of(size: u64) -> String {
    format!("{size:020}.{EXTENSION}")
}

/// Whether the name promises a checkpoint. Copies from macOS come with hidden files such as `._1.checkpoint`.
pub(super) fn is_named_checkpoint(path: &Path) -> bool {
    let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
    path.extension().is_some_and(|extension| extension == EXTENSION) && !is_hidden
}

/// Whether a log watcher has written this file of the folder for an alarm.
pub(super) fn is_of_alarm(folder: &Path, path: &Path) -> bool {
    let above = path.strip_prefix(folder).ok().and_then(|inside| inside.ancestors().nth(2));
    let names = ["finding.txt", "kept.note", "offered.note", "latest.note"];
    above.is_some_and(|above| above.ends_with(ALARMS)) && names.iter().any(|name| path.ends_with(name))
}

/// All that is in a folder and its subfolders, sorted, but for a log watcher's keys, list and drafts.
pub(super) fn list(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (path, name) = (entry.path(), entry.file_name());
        // This follows no link, which could lead in a circle.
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

/// Each checkpoint in a file, or what is wrong with it. Never empty. No signature is checked.
pub(super) fn read(path: &Path) -> Vec<anyhow::Result<Kept>> {
    let kept = |Restored { checkpoint, note }| Kept { checkpoint, note, path: path.to_owned() };
    match input::read_raw(path) {
        Ok(bytes) => saved::checkpoints(&saved::text(&bytes)).into_iter().map(|found| Ok(kept(found?))).collect(),
        Err(error) => vec![Err(error.into())],
    }
}

/// As [`read`], for a path from [`list`]. Reading a pipe or a device could take for ever.
pub(super) fn read_listed(path: &Path) -> Vec<anyhow::Result<Kept>> {
    match fs::metadata(path) {
        Ok(found) if found.is_dir() && path.is_symlink() => vec![Err(anyhow!("it is a link to a folder"))],
        Ok(found) if found.is_dir() => vec![Err(anyhow!("the folder cannot be listed"))],
        Ok(found) if !found.is_file() => vec![Err(anyhow!("it is not a regular file"))],
        _ => read(path),
    }
}

/// The checkpoints of a file that pass `check`, and one line about all that does not.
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
