//! Windows has no systemd.

#![expect(clippy::unnecessary_wraps, reason = "the signatures are those of `unix`")]

use std::io;

pub const fn is_journal<T>(_stream: &T) -> bool {
    false
}

pub const fn is_service() -> bool {
    false
}

pub const fn report_started() -> io::Result<()> {
    Ok(())
}
