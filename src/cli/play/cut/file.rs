//! The file of receipts. It only grows, so programs for several tables can share it.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

use anyhow::{Context, ensure};

use crate::cli::files::sync_name;
use crate::cutter::Cutter;
use crate::evidence::receipts::MAX_KIB;
use crate::input;

/// Creates the file, or reads it and ends its last line. An unreadable file stays as it is.
pub(super) fn prepare(path: &Path, cutter: &mut Cutter) -> anyhow::Result<()> {
    ensure!(path.metadata().ok().is_none_or(|found| found.is_file()), "expected a regular file");
    OpenOptions::new().append(true).create(true).open(path)?;
    let text = String::from_utf8(input::read_up_to(path, MAX_KIB)?).ok().context("expected text in UTF-8")?;
    cutter.remember(&text).map_err(anyhow::Error::msg)?;
    if text.is_empty() {
        sync_name(&path.canonicalize()?)?;
    }
    Ok(append(path, "")?)
}

/// Returns when the lines are on disk. The file is opened each time, so that none goes into a deleted one.
pub(super) fn append(path: &Path, lines: &str) -> io::Result<()> {
    let mut file = OpenOptions::new().read(true).append(true).open(path)?;
    // Another program on this file can have crashed since the last append.
    let mut last = *b"\n";
    if let Some(at) = file.metadata()?.len().checked_sub(1) {
        file.read_exact_at(&mut last, at)?;
    }
    file.write_all([if last == *b"\n" { "" } else { "\n" }, lines].concat().as_bytes())?;
    file.sync_data()
}
