//! Writes files so that an interrupted command leaves no partial file under the final name.

use std::fs::{self, File, OpenOptions, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::io::Errno;
use tempfile::TempPath;

/// The mode of a file that only its owner may read.
pub(super) const PRIVATE: u32 = 0o600;
/// The mode of any other file, before the umask.
pub(super) const SHARED: u32 = 0o666;

/// A file under a temporary name, in the folder of its final name. It is removed if it is dropped.
pub(super) struct Draft {
    path: PathBuf,
    temporary: TempPath,
}

impl Draft {
    /// Begins a new file. Fails if anything has this name, even a link that leads nowhere.
    pub fn create(path: &Path, mode: u32) -> io::Result<(Draft, File)> {
        must_be_new(path)?;
        Draft::beside(path, mode)
    }

    /// A new file with these bytes, which are on the disk.
    pub fn with(path: &Path, mode: u32, bytes: &[u8]) -> io::Result<Draft> {
        let (draft, mut file) = Draft::create(path, mode)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(draft)
    }

    /// Begins a file that may replace another.
    pub fn beside(path: &Path, mode: u32) -> io::Result<(Draft, File)> {
        if path.file_name().is_none() || path.as_os_str().as_encoded_bytes().ends_with(b"/") {
            return Err(io::Error::new(ErrorKind::InvalidInput, "expected the name of a file"));
        }
        // Opened here, so that an error does not mention the temporary name.
        let open = |name: &Path| OpenOptions::new().write(true).create_new(true).mode(mode).open(name);
        let created =
            tempfile::Builder::new().prefix(".razz-dealer-").suffix(".part").make_in(folder_of(path), open)?;
        let (file, temporary) = created.into_parts();
        Ok((Draft { path: path.to_owned(), temporary }, file))
    }

    /// The final name.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The name until it is published.
    pub fn temporary(&self) -> &Path {
        &self.temporary
    }

    /// Gives the file its final name, unless something else has taken it.
    pub fn publish(self) -> io::Result<()> {
        let Err(refused) = self.temporary.persist_noclobber(&self.path) else { return Ok(()) };
        // Some network file systems have neither hard links nor an exclusive rename.
        must_be_new(&self.path)?;
        Ok(refused.path.persist(&self.path)?)
    }
}

fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Waits until the disk knows that this name was created, replaced or removed.
pub(super) fn sync_name(path: &Path) -> io::Result<()> {
    File::open(folder_of(path))?.sync_all()
}

fn must_be_new(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(_) => Err(Errno::EXIST.into()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Checks that [`replace`] may write this file, without changing it.
pub(super) fn check_writable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        // To open a pipe and close it would end its reader.
        Ok(old) if !old.is_file() && !old.is_dir() => Ok(()),
        Ok(_) => OpenOptions::new().write(true).open(path).map(drop),
        Err(_) => Draft::beside(path, SHARED).map(drop),
    }
}

/// Writes a file. An older one stays until the new one is complete, and passes on its permissions.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let old = path.symlink_metadata().ok();
    // A rename would replace the link, pipe or device itself.
    if old.as_ref().is_some_and(|old| !old.is_file()) {
        return fs::write(path, bytes);
    }
    let (draft, mut file) = match Draft::beside(path, SHARED) {
        // The file may be writable although its folder is not.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return fs::write(path, bytes),
        made => made?,
    };
    if let Some(old) = old {
        file.set_permissions(Permissions::from_mode(old.permissions().mode()))?;
    }
    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(draft.temporary.persist(path)?)
}
