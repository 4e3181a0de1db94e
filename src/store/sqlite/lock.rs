//! The lock that allows only one process to write. SQLite's own locks are not enough, because they last for only one
//! transaction. A dealer's caches are valid only if no other process writes for as long as the dealer runs.
//!
//! The lock is released when its process exits. It uses a separate file, because on macOS, Windows and NFS a lock on
//! the database would conflict with SQLite's own locks.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::file;
use crate::os;
use crate::store::interface::StoreError;

/// The number of attempts to acquire the lock. Retrying gives an exiting process a quarter of a second to release the
/// lock.
const ATTEMPTS: u32 = 10;
const RETRY_INTERVAL: Duration = Duration::from_millis(25);

/// Whether a process holds the writer's lock on this database. Does not create the lock file.
pub(crate) fn has_writer(database: &Path) -> bool {
    let file = File::open(file::auxiliary_path(database, file::LOCK));
    file.is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// The exclusive right to write to a database.
pub(super) struct WriterLock {
    path: PathBuf,
    file: File,
}

impl WriterLock {
    /// Acquires the lock, or fails with `Held` if the database already has a writer.
    pub async fn acquire(database: &Path) -> Result<WriterLock, StoreError> {
        let path = file::auxiliary_path(database, file::LOCK);
        for _ in 0..ATTEMPTS {
            match WriterLock::try_acquire(database, &path).map_err(|error| file::io_error(&path, &error))? {
                Some(lock) => return Ok(lock),
                None => tokio::time::sleep(RETRY_INTERVAL).await,
            }
        }
        Err(StoreError::Held)
    }

    fn try_acquire(database: &Path, path: &Path) -> io::Result<Option<WriterLock>> {
        let file = match os::create_lock_file(path, database) {
            Ok(file) => file,
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            Err(_) => match OpenOptions::new().write(true).open(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
                opened => opened?,
            },
        };
        match file.try_lock() {
            // The previous holder may have deleted the file since we opened it.
            Ok(()) => Ok(Some(WriterLock { path: path.to_owned(), file }).filter(WriterLock::is_lock_file_unchanged)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Whether the lock's path still refers to the locked file.
    pub fn is_lock_file_unchanged(&self) -> bool {
        os::file_id(&self.file).is_some_and(|locked| os::path_id(&self.path) == Some(locked))
    }
}

impl Drop for WriterLock {
    /// Deletes the lock file while it is still locked. A leftover file is harmless.
    fn drop(&mut self) {
        if self.is_lock_file_unchanged() {
            let _ = fs::remove_file(&self.path);
        }
    }
}
