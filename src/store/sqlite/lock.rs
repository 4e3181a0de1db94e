//! The lock that admits one writing process. The locks of `SQLite` last only for a transaction, but a dealer trusts its
//! caches for as long as it runs.
//!
//! It is a `flock`, so it ends with its process. It has a file of its own: on macOS and NFS, a `flock` of the database
//! would collide with the `fcntl` locks of `SQLite`.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::file;
use crate::store::StoreError;

/// A process that is about to end gets a quarter of a second.
const ATTEMPTS: u32 = 10;
const PAUSE: Duration = Duration::from_millis(25);

/// Whether a process has the right to write this database. It creates no file.
pub(crate) fn has_writer(database: &Path) -> bool {
    let file = File::open(file::beside(database, file::LOCK));
    file.is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// The right to write a database.
pub(super) struct WriterLock {
    path: PathBuf,
    file: File,
}

impl WriterLock {
    /// Fails with `Held` if the database has a writer.
    pub async fn take(database: &Path) -> Result<WriterLock, StoreError> {
        let path = file::beside(database, file::LOCK);
        for _ in 0..ATTEMPTS {
            match WriterLock::try_take(database, &path).map_err(|error| file::unreachable(&path, &error))? {
                Some(lock) => return Ok(lock),
                None => tokio::time::sleep(PAUSE).await,
            }
        }
        Err(StoreError::Held)
    }

    fn try_take(database: &Path, path: &Path) -> io::Result<Option<WriterLock>> {
        let like = fs::metadata(database)?;
        let file = match OpenOptions::new().write(true).create_new(true).mode(like.mode() & 0o660).open(path) {
            Ok(file) => {
                // What a killed command of root leaves must not lock the owner out. For others this may fail.
                let _ = fchown(&file, Some(like.uid()), Some(like.gid()));
                file
            }
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
            Err(_) => match OpenOptions::new().write(true).open(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
                opened => opened?,
            },
        };
        match file.try_lock() {
            // The last holder may have deleted the file since it was opened here.
            Ok(()) => Ok(Some(WriterLock { path: path.to_owned(), file }).filter(WriterLock::is_in_place)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    /// Whether others find the locked file under its name.
    pub fn is_in_place(&self) -> bool {
        self.file.metadata().is_ok_and(|own| file::identity(&self.path) == Some((own.dev(), own.ino())))
    }
}

impl Drop for WriterLock {
    /// Deletes the file while it is still locked. One that stays does no harm.
    fn drop(&mut self) {
        if self.is_in_place() {
            let _ = fs::remove_file(&self.path);
        }
    }
}
