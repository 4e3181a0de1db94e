//! Paths, files and their permissions.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, FileTypeExt, MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, AtFlags, CWD, accessat};
use rustix::io::Errno;
use rustix::process::{Flock, FlockType, fcntl_getlk};

/// The character between several paths in one option, as in `PATH`.
pub const PATH_LIST_SEPARATOR: char = ':';
/// The environment variable that names the folder for temporary files.
pub const TEMP_VARIABLE: &str = "TMPDIR";
/// Whether SQLite's files can be deleted while they are in use.
pub const CAN_DELETE_OPEN_FILES: bool = true;

/// Creates a file for writing. Fails if the path exists.
pub fn create_file(path: &Path, mode: u32) -> io::Result<File> {
    File::options().write(true).create_new(true).mode(mode).open(path)
}

/// Like [`create_file`], but gives the file the owner and permissions of `database`. Otherwise a lock file left by a
/// killed root process would lock out the database's owner.
pub fn create_lock_file(path: &Path, database: &Path) -> io::Result<File> {
    let database = fs::metadata(database)?;
    let file = create_file(path, database.mode() & 0o660)?;

    // This may fail unless we run as root.
    let _ = fchown(&file, Some(database.uid()), Some(database.gid()));
    Ok(file)
}

/// Creates a folder that only its owner may use. Fails if the path exists.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)
}

/// Returns a file's permissions.
pub fn file_mode(file: &File) -> io::Result<u32> {
    Ok(file.metadata()?.mode() & 0o7777)
}

/// Gives the file `to` the permissions of `from`. Only Windows needs its path.
pub fn copy_permissions(from: &Path, to: &File, _path: &Path) -> io::Result<()> {
    to.set_permissions(fs::metadata(from)?.permissions())
}

/// Gives the file `to` the owner and group of `from`, as far as this user may. Otherwise one run by root would lock the
/// owner out of a private file.
pub fn copy_owner(from: &Path, to: &File) {
    if let Ok(old) = fs::metadata(from) {
        let _ = fchown(to, Some(old.uid()), Some(old.gid()));
    }
}

/// Says that other users can access a file, and how to change that.
pub fn describe_exposed_file(path: &Path, mode: u32) -> String {
    format!("{} is accessible to other users (mode {mode:04o}); run chmod 600 on it", path.display())
}

/// Whether a file or folder exists, but this process may not write to it.
pub fn is_write_protected(path: &Path) -> bool {
    matches!(accessat(CWD, path, Access::WRITE_OK, AtFlags::EACCESS), Err(Errno::ACCESS | Errno::ROFS))
}

/// Returns the system's error for a path that already exists.
pub fn already_exists_error() -> io::Error {
    Errno::EXIST.into()
}

/// Syncs a file to disk.
pub fn sync_file(file: &File) -> io::Result<()> {
    const UNSUPPORTED: [Errno; 4] = [Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY, Errno::INVAL];

    match file.sync_all() {
        // On macOS, `sync_all` is `F_FULLFSYNC`, which an SMB share refuses. Any other error must not be retried,
        // because the second sync could succeed although data was lost.
        Err(error) if Errno::from_io_error(&error).is_some_and(|code| UNSUPPORTED.contains(&code)) => {
            Ok(rustix::fs::fsync(file)?)
        }
        synced => synced,
    }
}

/// Syncs a folder's list of files to disk.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    use io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};

    match File::open(folder).and_then(|folder| sync_file(&folder)) {
        // The folder may be unreadable, and some network file systems can sync only files.
        Err(error) if matches!(error.kind(), InvalidInput | PermissionDenied | Unsupported) => {
            rustix::fs::sync();
            Ok(())
        }
        synced => synced,
    }
}

/// Syncs all files in the file system of `file` with one wait. Returns `false` if the system cannot do that.
#[cfg(target_os = "linux")]
pub fn sync_file_system(file: &File) -> io::Result<bool> {
    // The magic numbers of ext4, XFS, Btrfs, F2FS, overlayfs and tmpfs. Others, such as most FUSE mounts, can report
    // success without having synced anything.
    const SYNCED_AS_A_WHOLE: [u32; 6] = [0xef53, 0x5846_5342, 0x9123_683e, 0xf2f5_2010, 0x794c_7630, 0x0102_1994];

    let kind = rustix::fs::fstatfs(file).ok().and_then(|found| u32::try_from(found.f_type).ok());
    if !kind.is_some_and(|kind| SYNCED_AS_A_WHOLE.contains(&kind)) {
        return Ok(false);
    }
    rustix::fs::syncfs(file)?;
    Ok(true)
}

#[cfg(not(target_os = "linux"))]
#[expect(clippy::unnecessary_wraps, reason = "the signature is that of Linux")]
pub fn sync_file_system(_file: &File) -> io::Result<bool> {
    Ok(false)
}

/// Opens the file to lock in order to exclude other processes from a folder.
pub fn open_folder_lock(folder: &Path) -> io::Result<File> {
    File::open(folder)
}

/// Returns the numbers that distinguish a file from a replacement at the same path.
pub fn path_id(path: &Path) -> Option<(u64, u64)> {
    fs::metadata(path).ok().map(|file| (file.dev(), file.ino()))
}

/// Like [`path_id`], but for an open file.
pub fn file_id(file: &File) -> Option<(u64, u64)> {
    file.metadata().ok().map(|file| (file.dev(), file.ino()))
}

/// Whether a file is a device, such as a terminal.
pub fn is_device(file: &File) -> io::Result<bool> {
    Ok(file.metadata()?.file_type().is_char_device())
}

/// Whether a path names a pipe or a device.
pub fn is_stream(path: &Path) -> bool {
    path.metadata().is_ok_and(|found| found.file_type().is_fifo() || found.file_type().is_char_device())
}

/// Returns the absolute path under which SQLite must open a database.
pub fn sqlite_path(path: &Path) -> io::Result<PathBuf> {
    std::path::absolute(path)
}

/// Whether another process may be writing to an SQLite database, under any name. This process must not have the
/// database open, because closing a file releases the process's locks on it.
pub fn has_sqlite_writer(path: &Path, has_wal: bool) -> io::Result<bool> {
    // With a write-ahead log, even a writer holds only a shared lock.
    let wanted = if has_wal { FlockType::WriteLock } else { FlockType::ReadLock };
    Ok(fcntl_getlk(File::open(path)?, &Flock::from(wanted))?.is_some())
}

/// Returns the folder in which libpq looks for certificates.
pub fn libpq_folder() -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(".postgresql"))
}

/// Returns the default path of libpq's password file.
pub fn libpq_password_file() -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(".pgpass"))
}

/// Quotes a path for a command that the user may paste into a shell.
pub fn shell_quote(path: &Path) -> String {
    format!("'{}'", path.to_string_lossy().replace('\'', r"'\''"))
}

/// Explains a mistake in a path for which the system's own error is unclear. Unix has none.
pub fn explain_bad_path(_path: &Path, _may_be_folder: bool) -> Option<&'static str> {
    None
}
