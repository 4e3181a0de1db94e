//! Paths and files.

use std::fs::{File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::windows::fs::OpenOptionsExt;
use std::path::{Component, Path, PathBuf, Prefix};

pub const PATH_LIST_SEPARATOR: char = ';';
pub const TEMP_VARIABLE: &str = "TMP";
pub const CAN_DELETE_OPEN_FILES: bool = false;

/// For a folder, these are the rights to add a file and to add a folder.
const FILE_WRITE_DATA: u32 = 2;
const FILE_APPEND_DATA: u32 = 4;
const FILE_SHARE_READ: u32 = 1;
const FILE_SHARE_DELETE: u32 = 4;
/// The flag that is needed to open a folder.
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x200_0000;

const ERROR_INVALID_FUNCTION: i32 = 1;
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_NOT_SUPPORTED: i32 = 50;
const ERROR_FILE_EXISTS: i32 = 80;

/// Opens an existing file or folder with exactly these rights.
pub(super) fn open_with_access(path: &Path, rights: u32) -> io::Result<File> {
    File::options().access_mode(rights).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path)
}

pub fn is_write_protected(path: &Path) -> bool {
    let opened = open_with_access(path, FILE_WRITE_DATA);
    opened.is_err_and(|error| matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem))
}

pub fn already_exists_error() -> io::Error {
    io::Error::from_raw_os_error(ERROR_FILE_EXISTS)
}

pub fn sync_file(file: &File) -> io::Result<()> {
    file.sync_all()
}

pub fn sync_folder(folder: &Path) -> io::Result<()> {
    // Either right is enough. In the root of the system drive, users have only the second.
    let folder = open_with_access(folder, FILE_WRITE_DATA).or_else(|_| open_with_access(folder, FILE_APPEND_DATA))?;
    match folder.sync_all() {
        // Network drives can sync only files.
        Err(error) if matches!(error.raw_os_error(), Some(ERROR_INVALID_FUNCTION | ERROR_NOT_SUPPORTED)) => Ok(()),
        synced => synced,
    }
}

#[expect(clippy::unnecessary_wraps, reason = "the signature is that of `unix`")]
pub fn sync_file_system(_file: &File) -> io::Result<bool> {
    Ok(false)
}

/// Windows cannot lock a folder, so this creates an empty file in it, which stays.
pub fn open_folder_lock(folder: &Path) -> io::Result<File> {
    File::options().write(true).create(true).truncate(false).open(folder.join(".razz-dealer-lock"))
}

pub fn path_id(path: &Path) -> Option<(u64, u64)> {
    file_id(&open_with_access(path, 0).ok()?)
}

pub fn file_id(file: &File) -> Option<(u64, u64)> {
    winapi_util::file::information(file).ok().map(|file| (file.volume_serial_number(), file.file_index()))
}

pub fn is_device(file: &File) -> io::Result<bool> {
    Ok(winapi_util::file::typ(file)?.is_char())
}

/// The absolute paths of pipes, and of devices such as `NUL`, begin with `\\.\`.
pub fn is_stream(path: &Path) -> bool {
    let path = std::path::absolute(path).unwrap_or_default();
    let Some(Component::Prefix(prefix)) = path.components().next() else { return false };
    matches!(prefix.kind(), Prefix::DeviceNS(name) if !name.as_encoded_bytes().ends_with(b":"))
}

/// Resolves a symbolic link, as SQLite itself does on Unix. Otherwise the write-ahead log would be next to the link.
pub fn sqlite_path(path: &Path) -> io::Result<PathBuf> {
    if path.is_symlink() { dunce::canonicalize(path) } else { std::path::absolute(path) }
}

pub fn has_sqlite_writer(path: &Path, has_wal: bool) -> io::Result<bool> {
    if !has_wal {
        return Ok(matches!(File::open(path)?.try_lock_shared(), Err(TryLockError::WouldBlock)));
    }

    // Testing for a shared lock would make other processes' reads fail. So open the file without sharing write access.
    match File::options().read(true).share_mode(FILE_SHARE_READ | FILE_SHARE_DELETE).open(path) {
        Err(error) if error.raw_os_error() == Some(ERROR_SHARING_VIOLATION) => Ok(true),
        opened => opened.map(|_| false),
    }
}

pub fn libpq_folder() -> Option<PathBuf> {
    Some(Path::new(&std::env::var_os("APPDATA")?).join("postgresql"))
}

pub fn libpq_password_file() -> Option<PathBuf> {
    Some(libpq_folder()?.join("pgpass.conf"))
}

/// Uses double quotes, which all shells accept, unless PowerShell would expand something inside them.
pub fn shell_quote(path: &Path) -> String {
    // Drop a final backslash, which would escape the quote.
    let path = path.components().as_path().to_string_lossy();
    if path.contains(['$', '`']) { format!("'{}'", path.replace('\'', "''")) } else { format!("\"{path}\"") }
}

/// Windows reports these only as an invalid name, or as denied access.
pub fn explain_bad_path(path: &Path, may_be_folder: bool) -> Option<&'static str> {
    let text = path.to_string_lossy();
    if text.starts_with("postgres") && text.contains("://") {
        None
    } else if text.contains(char::is_control) {
        Some("the path has a control character. In a TOML file, write a path with backslashes in single quotes")
    } else if text.contains('"') {
        Some("the path has a quotation mark. Remove the backslash before the closing quote")
    } else if text.contains('*') {
        Some("the shell has not expanded the `*`. List the files, in PowerShell with (Get-Item PATTERN)")
    } else if !may_be_folder && path.is_dir() {
        Some("the path names a folder, but a file is expected")
    } else {
        None
    }
}
