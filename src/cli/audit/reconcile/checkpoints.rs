//! Reads the checkpoints that an auditor has saved, and verifies their signatures.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};

use crate::cli::args::VerifierKeys;
use crate::cli::audit::checkpoint_files::{self as files, SavedCheckpoint};
use crate::cli::output::warn;
use crate::evidence::{Head, SignatureError, Verifier};
use crate::pb;
use crate::text::escape_for_terminal;

/// The number of bytes that checkpoints may take up in a request. A whole request is limited to 64 KiB.
const REQUEST_BYTES: usize = 60 * 1024;

/// The part of `REQUEST_BYTES` that the checkpoints of fork alarms may take up. It holds over 200 of the usual size.
const FORK_BYTES: usize = 52 * 1024;

const FOLDER_ADVICE: &str = "Specify a folder with such checkpoints, for example the *.checkpoint files that \
                             `razz-dealer tlog watch` writes";

/// The checkpoints read from the files and folders given with `--checkpoint`.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// The checkpoints with a valid signature, sorted by tree size and without duplicates.
    pub verified: Vec<SavedCheckpoint>,
    /// Like `verified`, for the checkpoints in `fork` alarms. One of them is the checkpoint that the watcher rejected,
    /// so they must never confirm a log.
    pub forks: Vec<SavedCheckpoint>,
    /// The name of a folder whose only valid checkpoints are in `fork` alarms.
    folder_with_only_forks: Option<String>,
    /// The keys given with `--verifier-key`.
    pub keys: Vec<Verifier>,
    /// A warning for each file that was wholly or partly skipped.
    pub skipped: Vec<String>,
}

impl Checkpoints {
    pub fn read(paths: &[PathBuf], keys: &VerifierKeys) -> anyhow::Result<Checkpoints> {
        let mut found = Checkpoints::default();
        if paths.is_empty() {
            // Releases ignored the keys in this case, and `RAZZ_VERIFIER_KEY` may be meant for another command.
            found.keys = keys.load().unwrap_or_else(|error| {
                warn(&format!("the signature of the stored checkpoint will not be checked: {error}"));
                Vec::new()
            });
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
        found.keys = keys;

        for list in [&mut found.verified, &mut found.forks] {
            list.sort_by_key(|saved| (saved.checkpoint.head().size, saved.checkpoint.head().root.0));
            list.dedup_by_key(|saved| saved.checkpoint.head());
        }
        Ok(found)
    }

    fn add_folder(&mut self, folder: &Path, keys: &[Verifier]) -> anyhow::Result<()> {
        let (verified_before, forks_before) = (self.verified.len(), self.forks.len());
        let name = format!("folder {}", escape_for_terminal(&folder.to_string_lossy()));

        for path in files::list_files(folder).with_context(|| name.clone())? {
            let is_alarm = files::is_alarm_file(folder, &path);
            if path.parent() == Some(folder) && files::has_checkpoint_name(&path) {
                self.add_checkpoints_from_file(&path, files::read_regular_file(&path), keys)?;
            } else if is_alarm && files::is_in_fork_alarm(&path) && path.ends_with(files::ALARM_TEXT_FILE) {
                // This is only the watcher's description of the checkpoints beside it.
            } else if is_alarm && !files::is_in_fork_alarm(&path) {
                // Skip the checkpoints of other alarms, which a failover or a new key can cause.
                self.skipped
                    .push(format!("{} is skipped: it belongs to a log watcher's alarm", files::describe_file(&path)));
            } else {
                let (saved, skipped) =
                    files::read_valid_checkpoints(&path, |checkpoint| Ok(checkpoint.verify(keys).map(drop)?));
                let list = if is_alarm { &mut self.forks } else { &mut self.verified };
                list.extend(saved);
                self.skipped.extend(skipped);
            }
        }

        if self.verified.len() == verified_before {
            ensure!(
                self.forks.len() > forks_before,
                "{name} has no checkpoint that is signed with a given verifier key. {FOLDER_ADVICE}"
            );
            self.folder_with_only_forks = Some(name);
        }
        Ok(())
    }

    /// Fails a check without findings if it has left out a checkpoint of a fork alarm, which `cause` then explains.
    /// Also fails it if a folder has only fork alarms, because they confirm nothing.
    pub fn ensure_check_can_pass(&self, summary: &pb::ReconcileSummary, cause: &str) -> anyhow::Result<()> {
        ensure!(
            self.count_uncompared_forks(summary) <= 0,
            "some checkpoints of fork alarms were not compared, because {cause}"
        );
        if let Some(name) = &self.folder_with_only_forks {
            bail!(
                "{name} has no checkpoint that is signed with a given verifier key, except in alarms. {FOLDER_ADVICE}"
            );
        }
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
            match saved.checkpoint.verify(keys) {
                Err(error @ SignatureError::UnknownKey) => bail!(
                    "{}: {error}. It is of the log {}. After a restore or a rotation, older checkpoints need the older \
                     verifier key too",
                    context(),
                    escape_for_terminal(saved.checkpoint.origin())
                ),
                verified => verified.with_context(context)?,
            };
            self.verified.push(saved);
        }
        Ok(())
    }

    pub fn heads(&self) -> Vec<Head> {
        self.verified.iter().map(|saved| saved.checkpoint.head()).collect()
    }

    pub fn fork_heads(&self) -> Vec<Head> {
        self.forks.iter().map(|saved| saved.checkpoint.head()).collect()
    }

    /// Returns the number of checkpoints from fork alarms that the check with this summary did not compare.
    pub fn count_uncompared_forks(&self, summary: &pb::ReconcileSummary) -> i64 {
        let compared = summary.coverage.map_or(0, |coverage| coverage.fork_checkpoint_count);
        i64::try_from(self.forks.len()).unwrap_or(i64::MAX).saturating_sub(compared)
    }

    /// Builds a request with the checkpoints that fit into it. Those of fork alarms get their space first, because no
    /// other checkpoint vouches for them.
    pub fn build_request(&self) -> pb::ReconcileRequest {
        let mut fork_checkpoints = Vec::new();
        let mut used = 0;
        for saved in &self.forks {
            if used + bytes_in_request(saved) <= FORK_BYTES {
                used += bytes_in_request(saved);
                fork_checkpoints.push(saved.note.clone());
            }
        }

        let checkpoints = self.select_checkpoints_to_send(REQUEST_BYTES - used);
        pb::ReconcileRequest { checkpoints, fork_checkpoints, ..pb::ReconcileRequest::default() }
    }

    /// Selects a sample of the signed checkpoints that fits into `bytes`. At least half of the space is available to
    /// those that were added by hand, because a watcher's newest checkpoint vouches only for the older ones that the
    /// same watcher saved.
    fn select_checkpoints_to_send(&self, bytes: usize) -> Vec<String> {
        let longest = self.verified.iter().map(bytes_in_request).max().unwrap_or(1);
        let room = bytes / longest;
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

/// Returns the length of a checkpoint's note, plus 4 bytes for its protobuf tag and length.
const fn bytes_in_request(saved: &SavedCheckpoint) -> usize {
    saved.note.len() + 4
}

/// Selects up to `count` evenly spaced checkpoints, starting with the largest, and returns their signed text.
fn sample_checkpoints(saved: &[&SavedCheckpoint], count: usize) -> Vec<String> {
    let step = saved.len().div_ceil(count.max(1)).max(1);
    saved.iter().rev().step_by(step).map(|saved| saved.note.clone()).collect()
}
