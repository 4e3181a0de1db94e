//! The calls that differ between operating systems. `unix` and `windows` export the same items. `unix` documents what
//! each one does, and `windows` only how it differs.
//!
//! Permissions are Unix modes everywhere. Windows distinguishes only whether a mode is [private](is_private).

pub(crate) mod files;
pub(crate) mod input;
mod temp_folder;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

use std::path::{Component, Path};

pub(crate) use temp_folder::TempFolder;
#[cfg(unix)]
pub(crate) use unix::{files::*, net::*, process::*, service::*};
#[cfg(windows)]
pub(crate) use windows::{files::*, net::*, permissions::*, process::*, service::*};

/// The permissions of a file that only its owner may read.
pub(crate) const PRIVATE_MODE: u32 = 0o600;

/// An event that the system reports to a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Signal {
    /// SIGINT, or Ctrl-C.
    Interrupt,
    /// SIGTERM, or Ctrl-Break on Windows.
    Terminate,
    /// The terminal was closed. This never arrives in a process that `nohup` started.
    Hangup,
    /// The terminal has a new size. This never arrives on Windows.
    Resize,
    /// Ctrl-Z. This never arrives on Windows.
    Suspend,
}

/// Whether a mode gives no access to users other than the owner.
pub(crate) const fn is_private(mode: u32) -> bool {
    const GROUP_AND_OTHERS: u32 = 0o077;
    mode & GROUP_AND_OTHERS == 0
}

/// Returns an absolute Windows path without its drive, whose colon would look like the end of a URL scheme. Returns any
/// other text unchanged.
pub(crate) fn without_drive(text: &str) -> &str {
    let path = Path::new(text);
    match path.components().next() {
        Some(Component::Prefix(drive)) if path.is_absolute() => text.get(drive.as_os_str().len()..).unwrap_or(text),
        _ => text,
    }
}

/// Like [`shell_quote`], but leaves a path without special characters as it is.
pub(crate) fn shell_quote_if_needed(path: &Path) -> String {
    let text = path.to_string_lossy();
    let is_plain = text.chars().all(|letter| letter.is_alphanumeric() || "/._-".contains(letter));
    if is_plain { text.into_owned() } else { shell_quote(path) }
}

/// Returns the name of the user that runs this process. In a container, that user may have no name.
pub(crate) fn user_name() -> Option<String> {
    whoami::username().ok()
}
