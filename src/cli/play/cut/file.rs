//! The file of receipts. It only grows, so programs for several tables can share it.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::Path;

use anyhow::{Context, ensure};

use crate::cli::files::sync_name;
use crate::cutter::Cutter;
use crate::evidence::decode_text;
use crate::evidence::receipts::MAX_KIB;
use crate::input;

/// Creates the file, or reads it and ends its last line. An unreadable file stays as it is.
pub(super) fn prepare(path: &Path, cutter: &mut Cutter) -> anyhow::Result<()> {
    ensure!(path.metadata().ok().is_none_or(|found| found.is_file()), "expected a regular file");
    OpenOptions::new().append(true).create(true).open(path)?;
    let text = decode_text(input::read_up_to(path, MAX_KIB)?);
    let text = text.context("expected text in UTF-8, or in UTF-16 with a byte order mark")?;
    cutter.remember(&text).map_err(anyhow::Error::msg)?;
    if text.is_empty() {
        sync_name(&path.canonicalize()?)?;
    }
    Ok(append(path, "")?)
}

/// Returns when the lines are on disk. The file is opened each time, so that none goes into a deleted one.
pub(super) fn append(path: &Path, lines: &str) -> io::Result<()> {
    let mut file = OpenOptions::new().read(true).append(true).open(path)?;
    let (size, mut start) = (file.metadata()?.len(), [0; 2]);
    if size >= 2 {
        file.read_exact_at(&mut start, 0)?;
    }
    // Another program on this file can have crashed since the last append, even within a UTF-16 code unit.
    let newline = encode(start, "\n");
    let (mut last, width) = (newline.clone(), newline.len() as u64);
    if let Some(at) = size.checked_sub(width) {
        file.read_exact_at(&mut last, at)?;
    }
    let mut bytes = vec![0; usize::from(!size.is_multiple_of(width))];
    if last != newline || !bytes.is_empty() {
        bytes.extend(newline);
    }
    bytes.extend(encode(start, lines));
    file.write_all(&bytes)?;
    file.sync_data()
}

/// Encodes text like the file that has these first bytes.
fn encode(start: [u8; 2], text: &str) -> Vec<u8> {
    match start {
        [0xff, 0xfe] => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        [0xfe, 0xff] => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => text.into(),
    }
}
