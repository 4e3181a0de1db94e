//! Locks, reads and replaces the file of `--state`.

use std::fs::{File, TryLockError};
use std::io::{BufWriter, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};

use crate::audit::Extent;
use crate::audit::state::{self, State};
use crate::cli::output::warn;
use crate::os::files::{self, AtomicFile};
use crate::text::escape_for_terminal;

const MISSING_FILE_ERROR: &str = "the file does not exist. If this is the first check, add --full";
const LOCK_ERROR: &str = "cannot acquire the lock file";
const LOCK_RETRY_DELAY: Duration = Duration::from_millis(200);

/// A state file, locked against concurrent runs.
pub(super) struct StateFile {
    path: PathBuf,
    /// The file's description in error messages.
    pub name: String,
    lock: File,
}

impl StateFile {
    /// Locks the file, waiting for other runs if necessary, and reads it. The file may be missing only for a full
    /// check.
    pub async fn open(path: &Path, extent: Extent) -> anyhow::Result<(StateFile, State)> {
        let name = format!("state file {}", escape_for_terminal(&path.to_string_lossy()));
        let lock_and_read = async {
            // Resolve symlinks, because `replace` is not atomic for a symlink, so a killed run could leave a partial
            // file.
            let path = dunce::canonicalize(path).unwrap_or_else(|_| path.to_owned());
            match path.symlink_metadata() {
                Ok(found) => ensure!(found.is_file(), "the path is not a regular file"),
                // The state file does not exist yet. If its lock file does, the first check may still be running, so
                // wait for that check instead of failing.
                Err(error) if error.kind() == ErrorKind::NotFound => {
                    ensure!(extent == Extent::Full || path.with_added_extension("lock").exists(), MISSING_FILE_ERROR);
                }
                Err(error) => return Err(error.into()),
            }

            // Create and discard a temporary file, to find out before the audit whether the state can be saved.
            AtomicFile::create_replacement(&path, files::PRIVATE_MODE)
                .context("the file cannot be written (choose a path in a writable folder)")?;
            // Windows cannot lock a file that is open only for appending.
            let lock = File::options().write(true).create(true).truncate(false).open(path.with_added_extension("lock"));
            let lock = lock.context(LOCK_ERROR)?;
            acquire_lock(&lock, &name).await.context(LOCK_ERROR)?;

            let state = match File::open(&path) {
                Err(error) if error.kind() == ErrorKind::NotFound => None,
                Err(error) => return Err(error.into()),
                Ok(file) => Some(state::read(file, extent)?),
            };
            ensure!(state.is_some() || extent == Extent::Full, MISSING_FILE_ERROR);
            anyhow::Ok((StateFile { path, name: name.clone(), lock }, state.unwrap_or_default()))
        };
        lock_and_read.await.with_context(|| name.clone())
    }

    /// Lets other runs use the file, until [`StateFile::lock_again`].
    pub fn unlock(&self) -> anyhow::Result<()> {
        self.lock.unlock().with_context(|| format!("{} cannot be unlocked", self.name))
    }

    /// Locks the file, and reads what other runs have saved in the meantime.
    pub async fn lock_again(&self) -> anyhow::Result<State> {
        let lock_and_read = async {
            acquire_lock(&self.lock, &self.name).await.context(LOCK_ERROR)?;
            state::read(File::open(&self.path).context("the file cannot be read again after the check")?, Extent::Full)
        };
        lock_and_read.await.with_context(|| self.name.clone())
    }

    pub fn save(&self, state: &State) -> anyhow::Result<()> {
        let saved = files::replace_privately(&self.path, &|file| state::write(state, BufWriter::new(file)));
        saved.with_context(|| format!("{} cannot be saved", self.name))
    }
}

/// Waits for an exclusive lock. Without it, one run could overwrite the findings of another.
async fn acquire_lock(file: &File, name: &str) -> std::io::Result<()> {
    let mut has_warned = false;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(()),
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) if has_warned => tokio::time::sleep(LOCK_RETRY_DELAY).await,
            Err(TryLockError::WouldBlock) => {
                warn(&format!("{name}: waiting for another check that is using the file"));
                has_warned = true;
            }
        }
    }
}
