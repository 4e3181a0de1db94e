//! Writes files so that an interrupted command leaves no partial file under the final name, and so that a file that a
//! command reports as saved survives a power cut.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf, is_separator};

use anyhow::Context;
use tempfile::TempPath;

use crate::os;
pub(crate) use crate::os::PRIVATE_MODE;

/// The permissions of a file that is not secret, before the umask is applied.
pub(crate) const DEFAULT_MODE: u32 = 0o666;

/// Up to this many files are synced one by one. Syncing the whole file system also waits for other programs' files.
const MAX_SINGLE_SYNCS: usize = 100;

/// A file that is written under a temporary name in its destination folder. Dropping it without calling `publish`
/// deletes it.
pub(crate) struct AtomicFile {
    path: PathBuf,
    temporary: TempPath,
}

/// A function that writes the contents of a file, so that they need not be in memory.
type Contents<'a> = &'a dyn Fn(&mut File) -> io::Result<()>;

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
        os::sync_file(&file)?;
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

    /// Moves the file, which must be synced, to its final path. Fails if that path exists.
    pub fn publish(self) -> io::Result<()> {
        let path = self.path.clone();
        self.rename()?;
        sync_parent_folder(&path)
    }

    /// Syncs and publishes files of one folder. An error names its file.
    pub fn publish_all(files: Vec<AtomicFile>) -> anyhow::Result<()> {
        let Some(first) = files.first() else { return Ok(()) };
        let folder = parent_folder(&first.path).to_owned();
        let folder_name = || folder.display().to_string();

        let are_synced = files.len() > MAX_SINGLE_SYNCS
            && first.reopen().and_then(|file| os::sync_file_system(&file)).with_context(folder_name)?;
        if !are_synced {
            for file in &files {
                file.reopen().and_then(|open| os::sync_file(&open)).with_context(|| file.path.display().to_string())?;
            }
        }

        for file in files {
            let name = file.path.display().to_string();
            file.rename().context(name)?;
        }
        os::sync_folder(&folder).with_context(folder_name)
    }

    /// Writes `bytes` to the open `file`, and durably moves it over whatever is at the final path.
    fn write_and_replace(self, mut file: File, write: Contents<'_>) -> io::Result<()> {
        write(&mut file)?;
        os::sync_file(&file)?;
        self.temporary.persist(&self.path)?;
        sync_parent_folder(&self.path)
    }

    /// Windows syncs only a file that is open for writing.
    fn reopen(&self) -> io::Result<File> {
        OpenOptions::new().read(true).write(cfg!(windows)).open(&self.temporary)
    }

    fn rename(self) -> io::Result<()> {
        let Err(refused) = self.temporary.persist_noclobber(&self.path) else { return Ok(()) };
        // Fall back to a plain rename: some network file systems support neither hard links nor exclusive renames.
        ensure_absent(&self.path)?;
        Ok(refused.path.persist(&self.path)?)
    }
}

pub(crate) fn parent_folder(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.is_empty()).unwrap_or(Path::new("."))
}

/// Syncs the parent folder, so that creating, replacing or removing `path` is durable.
pub(crate) fn sync_parent_folder(path: &Path) -> io::Result<()> {
    os::sync_folder(parent_folder(path))
}

/// Creates a folder and its missing parents, durably.
pub(crate) fn create_folders(path: &Path) -> io::Result<()> {
    let missing: Vec<&Path> = path.ancestors().take_while(|it| !it.is_empty() && !it.exists()).collect();
    fs::create_dir_all(path)?;
    missing.into_iter().try_for_each(sync_parent_folder)
}

fn ensure_absent(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(_) => Err(os::already_exists_error()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// Checks that [`replace`] may write this file, without changing it.
pub(crate) fn check_writable(path: &Path) -> io::Result<()> {
    match path.metadata() {
        // Do not open a pipe to test it, because closing it would signal end-of-file to its reader.
        _ if os::is_stream(path) => Ok(()),
        Ok(old) if !old.is_file() && !old.is_dir() => Ok(()),
        Ok(_) => OpenOptions::new().write(true).open(path).map(drop),
        Err(_) => AtomicFile::create_replacement(path, DEFAULT_MODE).map(drop),
    }
}

/// Creates or replaces a file, durably. An existing file keeps its permissions, and stays intact until the new one is
/// complete. The exceptions are links, pipes, devices and files in an unwritable folder, which are written in place.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with_mode(path, DEFAULT_MODE, &|file| file.write_all(bytes))
}

/// Like [`replace`], but the file is private. An existing file keeps its permissions only if they do not let everybody
/// read it, because its owner may have shared it with a group.
pub(crate) fn replace_privately(path: &Path, write: Contents<'_>) -> io::Result<()> {
    replace_with_mode(path, PRIVATE_MODE, write)
}

fn replace_with_mode(path: &Path, mode: u32, write: Contents<'_>) -> io::Result<()> {
    let old = path.symlink_metadata().ok();
    // Write through a link, pipe or device directly, because a rename would replace it.
    if old.as_ref().is_some_and(|old| !old.is_file()) || os::is_stream(path) {
        return write_in_place(path, write);
    }

    let (pending, file) = match AtomicFile::create_replacement(path, mode) {
        // Write in place, since the file may be writable even though its folder is not.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => return write_in_place(path, write),
        created => created?,
    };
    if old.is_some() {
        os::copy_owner(path, &file);
        if !os::is_private(mode) || !is_readable_by_everybody(path)? {
            os::copy_permissions(path, &file, pending.temporary_path())?;
        }
    }

    pending.write_and_replace(file, write)
}

/// Creates or replaces a file whose contents must never be lost, so it is never written in place. It gets the owner and
/// the permissions of `model`.
pub(crate) fn replace_secret(path: &Path, model: &Path, bytes: &[u8]) -> io::Result<()> {
    let (pending, file) = AtomicFile::create_replacement(path, PRIVATE_MODE)?;
    os::copy_owner(model, &file);
    os::copy_permissions(model, &file, pending.temporary_path())?;
    pending.write_and_replace(file, &|file| file.write_all(bytes))
}

fn is_readable_by_everybody(path: &Path) -> io::Result<bool> {
    const OTHERS_READ: u32 = 0o004;
    Ok(os::file_mode(&File::open(path)?)? & OTHERS_READ != 0)
}

fn write_in_place(path: &Path, write: Contents<'_>) -> io::Result<()> {
    let is_stream = os::is_stream(path);
    let mut file = File::create(path)?;
    write(&mut file)?;

    // A pipe or a device cannot be synced.
    if !is_stream && file.metadata()?.is_file() {
        os::sync_file(&file)?;
    }
    Ok(())
}
