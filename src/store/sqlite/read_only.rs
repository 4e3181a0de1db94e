//! Chooses how to read a database. If no dealer has it open, it is read without changing anything in its folder, using
//! a temporary copy if necessary.
//!
//! An ordinary connection creates the `-wal` and `-shm` files, even if it is read-only. The last connection to close
//! also moves the write-ahead log into the database.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use sqlx::sqlite::SqliteConnectOptions;

use super::file::{self, JOURNAL, SHM, WAL};
use super::lock::has_writer;
use crate::os::{self, TempFolder};
use crate::store::interface::StoreError;

/// The size of the write-ahead log's header. A log of this size contains no commits.
const WAL_HEADER_BYTES: u64 = 32;

/// The offset of the header byte that is 2 if the database uses a write-ahead log.
const WRITE_VERSION_OFFSET: usize = 18;

/// How many times to check for a hidden writer. Retrying gives a dealer two seconds to finish starting or stopping.
const ATTEMPTS: u32 = 80;
const RETRY_INTERVAL: Duration = Duration::from_millis(25);

/// The sizes and modification times of a database's files.
pub(super) struct FileStats([(PathBuf, Option<(u64, SystemTime)>); 4]);

fn file_size_and_mtime(path: &Path) -> Option<(u64, SystemTime)> {
    fs::metadata(path).and_then(|file| Ok((file.len(), file.modified()?))).ok()
}

impl FileStats {
    fn capture(path: &Path) -> FileStats {
        FileStats(["", WAL, SHM, JOURNAL].map(|suffix| {
            let path = file::auxiliary_path(path, suffix);
            let found = file_size_and_mtime(&path);
            (path, found)
        }))
    }

    /// Whether any of the files has changed. The main file is checked last, because a dealer that is shutting down
    /// modifies the main file before deleting the others.
    pub fn has_changed(&self) -> bool {
        self.0.iter().rev().any(|(path, found)| file_size_and_mtime(path) != *found)
    }
}

/// The state in which a reader finds a database.
enum DatabaseState {
    /// A dealer has the database open.
    InUse,
    /// All commits are in the main file.
    Stopped(Box<FileStats>),
    /// Some commits are only in the write-ahead log.
    Killed,
    /// SQLite must write before it can read: the `-shm` file is missing, or a journal must be rolled back.
    NeedsRecovery,
}

fn detect_database_state(path: &Path) -> DatabaseState {
    let stats = FileStats::capture(path);
    let [_, wal, shm, journal] = stats.0.each_ref().map(|(_, found)| found.map(|(bytes, _)| bytes));
    match (wal > Some(WAL_HEADER_BYTES), shm.is_some()) {
        (_, true) if has_writer(path) => DatabaseState::InUse,
        (true, true) => DatabaseState::Killed,
        (false, _) if journal <= Some(0) => DatabaseState::Stopped(Box::new(stats)),
        _ => DatabaseState::NeedsRecovery,
    }
}

/// Returns the connect options for the database's current state. If a `FileStats` is also returned, SQLite takes no
/// locks and ignores the write-ahead log, so a read is valid only if the files are still unchanged afterwards.
pub(super) fn connect_options(usual: &SqliteConnectOptions) -> (SqliteConnectOptions, Option<Box<FileStats>>) {
    let path = usual.get_filename();
    let options = usual.clone();
    match (detect_database_state(path), path.to_str()) {
        (DatabaseState::Stopped(stats), _) => (options.read_only(true).immutable(true), Some(stats)),
        // With `readonly_shm`, SQLite builds the write-ahead log's index in memory. SQLite still takes locks, and
        // notices if a dealer starts.
        (DatabaseState::Killed, Some(path)) => {
            let path = utf8_percent_encode(path, NON_ALPHANUMERIC);
            (options.read_only(true).filename(format!("file:{path}?readonly_shm=1")), None)
        }
        _ => (options, None),
    }
}

/// Whether reading would modify the database, so that a [`PrivateCopy`] must be read instead.
pub(super) fn needs_copy(path: &Path) -> bool {
    matches!(detect_database_state(path), DatabaseState::NeedsRecovery)
}

/// Rejects a file whose latest commits a reader would miss. This happens in two cases:
/// - The writer is the first release, which does not share the index of its write-ahead log.
/// - The writer has a separate write-ahead log, because it opened the file under another name (a hard link, a
///   single-file mount or the name before a move).
pub(super) async fn check_no_hidden_writer(path: &Path) -> Result<(), StoreError> {
    for _ in 0..ATTEMPTS {
        // Ignore errors: either the file system has no locks, or connecting will report the problem.
        if file::may_be_open(path) || !is_locked(path).unwrap_or(false) {
            return Ok(());
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
    Err(StoreError::Held)
}

fn is_locked(path: &Path) -> io::Result<bool> {
    os::has_sqlite_writer(path, uses_wal(path)?)
}

/// Whether the file has no write-ahead log, like the copy that `backup` writes. A reader cannot ask SQLite, which
/// reports none for any file that it reads without locks.
pub(super) fn is_backup(path: &Path) -> bool {
    // Closing a file that this process has open in SQLite would release its locks.
    !file::may_be_open(path) && uses_wal(path).is_ok_and(|uses_wal| !uses_wal)
}

/// Whether a backup was put beside the write-ahead log of the database that it replaces. SQLite would apply that log to
/// the backup, which destroys both. This process must not have the database open.
pub(crate) fn has_foreign_wal(path: &Path) -> bool {
    file::has_wal(path) && uses_wal(path).is_ok_and(|uses_wal| !uses_wal)
}

fn uses_wal(path: &Path) -> io::Result<bool> {
    let mut header = [0; WRITE_VERSION_OFFSET + 1];
    File::open(path)?.read_exact(&mut header)?;
    Ok(header[WRITE_VERSION_OFFSET] == 2)
}

/// A temporary copy of a database, which can safely be recovered and migrated. It is deleted on drop.
pub(super) struct PrivateCopy(pub TempFolder);

impl PrivateCopy {
    /// Copies the database, or returns `None` if it changed during the copy. This process must not have the database
    /// open.
    pub async fn create(path: &Path) -> Result<Option<PrivateCopy>, StoreError> {
        let failed = |error: io::Error| {
            StoreError::Unreachable(format!(
                "cannot create a temporary copy in {} to recover or upgrade the database: {error}; \
                 the database files must be readable, and {} must have enough space for them",
                std::env::temp_dir().display(),
                os::TEMP_VARIABLE
            ))
        };
        let copy = PrivateCopy(TempFolder::create().map_err(failed)?);
        let stats = FileStats::capture(path);
        let (from, to) = (path.to_owned(), copy.path());
        // Copy on a blocking thread, so that a signal can still cancel this future and delete the folder.
        let copied = tokio::task::spawn_blocking(move || copy_files(&from, &to)).await;
        copied.unwrap_or_else(|error| Err(error.into())).map_err(failed)?;
        Ok((!stats.has_changed()).then_some(copy))
    }

    pub fn path(&self) -> PathBuf {
        self.0.path().join("copy.db")
    }
}

/// Copies the database's files. Avoids `fs::copy`, which would also copy read-only permissions.
fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    for suffix in ["", WAL, JOURNAL] {
        match File::open(file::auxiliary_path(from, suffix)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound && !suffix.is_empty() => {}
            source => _ = io::copy(&mut source?, &mut File::create_new(file::auxiliary_path(to, suffix))?)?,
        }
    }
    Ok(())
}
