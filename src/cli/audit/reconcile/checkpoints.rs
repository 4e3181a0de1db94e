//! Reads the checkpoints that an auditor has saved, and verifies their signatures.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};

use crate::cli::args::VerifierKeys;
use crate::cli::audit::checkpoint_files::{self as files, SavedCheckpoint};
use crate::cli::output::warn;
use crate::evidence::{Head, Verifier};
use crate::text::escape_for_terminal;

/// The number of bytes that checkpoints may take up in a request. A whole request is limited to 64 KiB.
const REQUEST_BYTES: usize = 60 * 1024;

/// The checkpoints read from the files and folders given with `--checkpoint`.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// The checkpoints with a valid signature, sorted by tree size and without duplicates.
    pub verified: Vec<SavedCheckpoint>,
    /// A warning for each file that was wholly or partly skipped.
    pub skipped: Vec<String>,
}

impl Checkpoints {
    pub fn read(paths: &[PathBuf], keys: &VerifierKeys) -> anyhow::Result<Checkpoints> {
        let mut found = Checkpoints::default();
        if paths.is_empty() {
            return Ok(found);
        }

        let keys = keys.load()?;
        ensure!(!keys.is_empty(), "--checkpoint needs --verifier-key, the public key of the log");

        let added = paths.iter().try_for_each(|path| {
            if path.is_dir() {
                found.add_folder(path, &keys)
            } else {
                found.add_checkpoints_from_file(path, files::read_checkpoints(path), &keys)
            }
        });
        for line in &found.skipped {
            warn(&format!("warning: {line}"));
        }
        added?;

        found.verified.sort_by_key(|saved| (saved.checkpoint.head().size, saved.checkpoint.head().root.0));
        found.verified.dedup_by_key(|saved| saved.checkpoint.head());
        Ok(found)
    }

    fn add_folder(&mut self, folder: &Path, keys: &[Verifier]) -> anyhow::Result<()> {
        let before = self.verified.len();
        let name = format!("folder {}", escape_for_terminal(&folder.to_string_lossy()));

        for path in files::list_files(folder).with_context(|| name.clone())? {
            if path.parent() == Some(folder) && files::has_checkpoint_name(&path) {
                self.add_checkpoints_from_file(&path, files::read_regular_file(&path), keys)?;
            } else if files::is_alarm_file(folder, &path) {
                // Skip the checkpoints saved with an alarm. One of them is the checkpoint that the watcher rejected,
                // and it would make a rewritten log look valid.
                self.skipped
                    .push(format!("{} is skipped: it belongs to a log watcher's alarm", files::describe_file(&path)));
            } else {
                let (saved, skipped) =
                    files::read_valid_checkpoints(&path, |checkpoint| Ok(checkpoint.verify(keys).map(drop)?));
                self.verified.extend(saved);
                self.skipped.extend(skipped);
            }
        }

        ensure!(
            self.verified.len() > before,
            "{name} has no checkpoint that is signed with a given verifier key. Specify a folder with such \
             checkpoints, for example the *.checkpoint files that `razz-dealer tlog watch` writes"
        );
        Ok(())
    }

    /// Adds the checkpoints read from a file, and fails if any of them is invalid.
    fn add_checkpoints_from_file(
        &mut self,
        path: &Path,
        read: Vec<anyhow::Result<SavedCheckpoint>>,
        keys: &[Verifier],
    ) -> anyhow::Result<()> {
        let context = || format!("checkpoint {}", escape_for_terminal(&path.to_string_lossy()));
        for saved in read {
            let saved = saved.with_context(context)?;
            saved.checkpoint.verify(keys).with_context(context)?;
            self.verified.push(saved);
        }
        Ok(())
    }

    pub fn heads(&self) -> Vec<Head> {
        self.verified.iter().map(|saved| saved.checkpoint.head()).collect()
    }

    /// Selects a sample of the signed checkpoints that fits into a request. At least half of the space is available to
    /// those that were added by hand, because a watcher's newest checkpoint vouches only for the older ones that the
    /// same watcher saved.
    pub fn select_checkpoints_to_send(&self) -> Vec<String> {
        // Allow 4 bytes for each note's protobuf tag and length.
        let longest = self.verified.iter().map(|saved| saved.note.len() + 4).max().unwrap_or(1);
        let room = REQUEST_BYTES / longest;
        let size = |saved: &SavedCheckpoint| saved.checkpoint.head().size;
        let mut watched = Vec::new();
        let mut added = Vec::new();
        for of_size in self.verified.chunk_by(|one, next| size(one) == size(next)) {
            match of_size {
                [saved] if saved.path.ends_with(files::file_name_for_size(size(saved))) => watched.push(saved),
                others => added.extend(others),
            }
        }
        let mut notes = sample_checkpoints(&added, room - watched.len().min(room / 2));
        notes.extend(sample_checkpoints(&watched, room.saturating_sub(notes.len())));
        notes
    }
}

/// Selects up to `count` evenly spaced checkpoints, starting with the largest, and returns their signed text.
fn sample_checkpoints(saved: &[&SavedCheckpoint], count: usize) -> Vec<String> {
    let step = saved.len().div_ceil(count.max(1)).max(1);
    saved.iter().rev().step_by(step).map(|saved| saved.note.clone()).collect()
}
