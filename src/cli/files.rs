//! Writes files so that an interrupted command leaves no partial file under the final name.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf, is_separator};

use tempfile::TempPath;

use crate::os;
pub(super) use crate::os::PRIVATE_MODE;

/// The permissions of a file that is not secret, before the umask is applied.
pub(super) const DEFAULT_MODE: u32 = 0o666;

/// A file that is written under a temporary name in its destination folder. Dropping it without calling `publish`
/// deletes it.
pub(super) struct AtomicFile {
    path: PathBuf,
    temporary: TempPath,
}

impl AtomicFile {
    /// Starts writing a new file. Fails if `path` already exists, even as a dangling symlink.
    pub fn create(path: &Path, mode: u32) -> io::Result<(AtomicFile, File)> {
        ensure_absent(path)?;
        AtomicFile::create_replacement(path, mode)
    }

    /// Starts a new file, writes `bytes` to it and syncs it to disk.
    pub fn with_contents(path: &Path, mode: u32, bytes: &[u8]) -> io::Result<AtomicFile> {
        let (pending, mut file) = AtomicFile::create(path, mode)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        Ok(pending)
    }

    /// Starts writing a file that may replace an existing one.
    pub fn create_replacement(path: &Path, mode: u32) -> io::Result<(AtomicFile, File)> {
        if path.file_name().is_none() || path.to_string_lossy().ends_with(is_separator) {
            return Err(io::Error::new(ErrorKind::InvalidInput, "expected the name of a file"));
        }
        // Open the file ourselves, so that errors do not mention the temporary name.
        let open = |name: &Path| os::create_file(name, mode);
        let created =
            tempfile::Builder::new().prefix(".razz-dealer-").suffix(".part").make_in(parent_folder(path), open)?;
        let (file, temporary) = created.into_parts();
        Ok((AtomicFile { path: path.to_owned(), temporary }, file))
    }

    /// Returns the file's final path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the temporary path, which is valid until `publish` is called.
    pub fn temporary_path(&self) -> &Path {
        &self.temporary
    }

    /// Moves the file to its final path. Fails if that path exists.
    pub fn publish(self) -> io::Result<()> {
        let Err(refused) = self.temporary.persist_noclobber(&self.path) else { return Ok(()) };
        // Fall back to a plain rename: some network file systems support neither hard links nor exclusive renames.
        ensure_absent(&self.path)?;
        Ok(refused.path.persist(&self.path)?)
    }
}

fn parent_folder(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Syncs the parent folder, so that creating, replacing or removing `path` is durable.
pub(super) fn sync_parent_folder(path: &Path) -> io::Result<()> {
    os::sync_folder(parent_folder(path))
}

fn ensure_absent(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(_) => Err(os::already_exists_error()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Checks that [`replace`] may write this file, without changing it.
pub(super) fn check_writable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        // Do not open a pipe to test it, because closing it would signal end-of-file to its reader.
        _ if os::is_stream(path) => Ok(()),
        Ok(old) if !old.is_file() && !old.is_dir() => Ok(()),
        Ok(_) => OpenOptions::new().write(true).open(path).map(drop),
        Err(_) => AtomicFile::create_replacement(path, DEFAULT_MODE).map(drop),
    }
}

/// Creates or replaces a file. An existing file keeps its permissions, and stays intact until the new one is complete.
/// The exceptions are links, pipes, devices and files in an unwritable folder, which are written in place.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let old = path.symlink_metadata().ok();
    // Write through a link, pipe or device directly, because a rename would replace it.
    if old.as_ref().is_some_and(|old| !old.is_file()) || os::is_stream(path) {
        return fs::write(path, bytes);
    }

    let (pending, mut file) = match AtomicFile::create_replacement(path, DEFAULT_MODE) {
        // Write in place, since the file may be writable even though its folder is not.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return fs::write(path, bytes),
        created => created?,
    };
    if old.is_some() {
        os::copy_permissions(path, &file, pending.temporary_path())?;
    }

    file.write_all(bytes)?;
    file.sync_all()?;
    Ok(pending.temporary.persist(path)?)
}
