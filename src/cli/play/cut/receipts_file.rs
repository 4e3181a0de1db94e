//! Reads and writes the receipts file. It is append-only, so cutting programs for several tables can share it.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

use anyhow::ensure;

use crate::cutter::Cutter;
use crate::evidence::receipts::MAX_KIB;
use crate::os::files::sync_parent_folder;
use crate::os::{self, input};
use crate::text::encoding;

/// Loads the file's receipts into `cutter`, creating the file if it is missing. Adds a newline if the last line is
/// incomplete. An unreadable file is left unchanged.
pub(super) fn load_or_create(path: &Path, cutter: &mut Cutter) -> anyhow::Result<()> {
    ensure!(path.metadata().ok().is_none_or(|found| found.is_file()), "the path is not a regular file");
    OpenOptions::new().append(true).create(true).open(path)?;
    let text = encoding::decode(&input::read_file_with_limit(path, MAX_KIB)?).strict_with_zeros()?;
    cutter.load_receipts(&text).map_err(anyhow::Error::msg)?;
    if text.is_empty() {
        sync_parent_folder(&path.canonicalize()?)?;
    }
    Ok(append(path, "")?)
}

/// Appends `lines` and syncs them to disk. The file is reopened on every call, so that no line is written to a deleted
/// file.
pub(super) fn append(path: &Path, lines: &str) -> io::Result<()> {
    let mut file = OpenOptions::new().read(true).append(true).open(path)?;
    let size = file.metadata()?.len();
    let mut bom = [0; 2];
    if size >= 2 {
        file.rewind()?;
        file.read_exact(&mut bom)?;
    }

    let mut bytes = bytes_to_finish_last_line(&mut file, size, bom)?;
    bytes.extend(encode_to_match_bom(bom, lines));
    file.write_all(&bytes)?;
    os::sync_file(&file)
}

/// Returns the bytes that end the file's last line, if it is incomplete. Another program that shares the file may have
/// crashed in the middle of a line, or even of a UTF-16 code unit.
fn bytes_to_finish_last_line(file: &mut File, size: u64, bom: [u8; 2]) -> io::Result<Vec<u8>> {
    let newline = encode_to_match_bom(bom, "\n");
    let unit_size = newline.len() as u64;
    let Some(last_unit_offset) = size.checked_sub(unit_size) else { return Ok(Vec::new()) };

    let mut last_unit = vec![0; newline.len()];
    file.seek(SeekFrom::Start(last_unit_offset))?;
    file.read_exact(&mut last_unit)?;

    let has_half_code_unit = !size.is_multiple_of(unit_size);
    let mut bytes = if has_half_code_unit { vec![0] } else { Vec::new() };
    if last_unit != newline || has_half_code_unit {
        bytes.extend(newline);
    }
    Ok(bytes)
}

/// Encodes `text` in the encoding indicated by `start`, the first two bytes of the file.
fn encode_to_match_bom(start: [u8; 2], text: &str) -> Vec<u8> {
    match start {
        [0xff, 0xfe] => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        [0xfe, 0xff] => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => text.into(),
    }
}
