//! A private temporary folder for a database.
//!
//! On Unix, the folder can be deleted as soon as the database is open, so even a killed process leaves nothing behind.
//! Windows cannot delete an open database. There, each new folder first deletes those of processes that have ended.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::{CAN_DELETE_OPEN_FILES, create_private_folder};

const PREFIX: &str = "razz-dealer-";
/// The file that marks a folder as temporary on Windows. It is locked while the folder is in use.
const MARKER: &str = "temporary.lock";

/// How often to try deleting a folder. An attempt can fail if a signal ends the command, because the database's thread
/// may still add a file or have one open.
const DELETE_ATTEMPTS: u32 = 100;
const RETRY_INTERVAL: Duration = Duration::from_millis(2);

/// A temporary folder that is deleted on drop.
pub(crate) struct TempFolder {
    path: PathBuf,
    marker: Option<File>,
}

impl TempFolder {
    pub fn create() -> io::Result<TempFolder> {
        let created = tempfile::Builder::new().prefix(PREFIX).disable_cleanup(true).make(create_private_folder)?;
        let mut folder = TempFolder { path: created.path().to_owned(), marker: None };
        if CAN_DELETE_OPEN_FILES {
            return Ok(folder);
        }

        // Lock the marker before it gets its name, so that no other process takes the folder for an abandoned one.
        let draft = folder.path.join("draft.lock");
        folder.marker.insert(File::create_new(&draft)?).lock()?;
        fs::rename(draft, folder.path.join(MARKER))?;

        delete_abandoned_folders();
        Ok(folder)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for TempFolder {
    fn drop(&mut self) {
        self.marker = None;
        for _ in 0..DELETE_ATTEMPTS {
            match delete_folder(&self.path) {
                Err(error) if error.kind() != ErrorKind::NotFound || self.path.exists() => {
                    thread::sleep(RETRY_INTERVAL);
                }
                _ => return,
            }
        }
        tracing::warn!(folder = %self.path.display(), "a temporary folder could not be deleted");
    }
}

fn delete_abandoned_folders() {
    for entry in fs::read_dir(std::env::temp_dir()).into_iter().flatten().flatten() {
        let is_ours = entry.file_name().as_encoded_bytes().starts_with(PREFIX.as_bytes())
            && entry.file_type().is_ok_and(|kind| kind.is_dir());
        if is_ours && File::open(entry.path().join(MARKER)).is_ok_and(|marker| marker.try_lock().is_ok()) {
            // After a failure, the next process tries again.
            let _ = delete_folder(&entry.path());
        }
    }
}

/// Deletes the marker last, so that a partly deleted folder is still recognised.
fn delete_folder(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if !path.ends_with(MARKER) {
            fs::remove_file(path)?;
        }
    }
    fs::remove_dir_all(folder)
}
