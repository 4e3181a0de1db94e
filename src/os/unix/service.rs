//! Follows systemd's conventions, if this process is one of its services.

use std::io::{self, IsTerminal};
use std::os::fd::AsFd;

use sd_notify::NotifyState;

/// Whether an output stream leads to the journal. The variable alone does not show that, because a child inherits it
/// even if its output is redirected.
pub fn is_journal(stream: &impl AsFd) -> bool {
    let Ok(named) = std::env::var("JOURNAL_STREAM") else { return false };
    rustix::fs::fstat(stream).is_ok_and(|found| named == format!("{}:{}", found.st_dev, found.st_ino))
}

/// Whether systemd runs this process, so that there is no terminal that could be closed.
pub fn is_service() -> bool {
    is_journal(&io::stderr()) || (std::env::var_os("NOTIFY_SOCKET").is_some() && !io::stderr().is_terminal())
}

/// Tells systemd that the start has succeeded. It does nothing unless the unit has `Type=notify`.
pub fn report_started() -> io::Result<()> {
    sd_notify::notify(&[NotifyState::Ready])
}
