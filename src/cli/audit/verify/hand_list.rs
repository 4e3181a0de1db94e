//! The list of a player's hands that have no receipt. `evidence --receipts` writes the list to its output folder, and
//! `verify` reads it.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::Path;

use anyhow::Context;
use uuid::Uuid;

use crate::evidence::MAX_FILE_KIB;
use crate::evidence::receipts::TableHandNumber;
use crate::ledger::TableId;
use crate::os::files;
use crate::os::input;
use crate::text::encoding;

pub(in crate::cli) const FILE_NAME: &str = "hands-without-receipts.txt";

/// Replaces the list in `folder`, or removes the file if `hands` is empty.
pub(in crate::cli) fn write(folder: &Path, hands: &BTreeSet<TableHandNumber>) -> anyhow::Result<()> {
    let path = folder.join(FILE_NAME);
    let lines: Vec<String> = hands.iter().map(|(table, number)| format!("hand {number} of table {table}\n")).collect();
    let written = match (hands.is_empty(), path.exists()) {
        (false, _) => files::replace_privately(&path, &|file| file.write_all(lines.concat().as_bytes())),
        (true, true) => std::fs::remove_file(&path).and_then(|()| files::sync_parent_folder(&path)),
        (true, false) => Ok(()),
    };
    written.with_context(|| path.display().to_string())
}

pub(super) fn read(path: &Path) -> anyhow::Result<Vec<TableHandNumber>> {
    let text = encoding::decode(&input::read_file_with_limit(path, MAX_FILE_KIB)?).strict()?;
    let lines = (1_u64..).zip(text.split('\n').map(|line| line.trim_matches([' ', '\t', '\r', '\u{feff}'])));
    lines
        .filter(|(_, line)| !line.is_empty())
        .map(|(index, line)| {
            parse_line(line).with_context(|| format!("line {index}: expected \"hand NUMBER of table TABLE_ID\""))
        })
        .collect()
}

fn parse_line(line: &str) -> Option<TableHandNumber> {
    let (number, table) = line.strip_prefix("hand ")?.split_once(" of table ")?;
    let id = Uuid::try_parse(table).ok().filter(|id| id.to_string() == table)?;
    let is_number = number.len() <= 10 && number.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number {
        return None;
    }
    Some((TableId(id.into_bytes()), number.parse().ok()?))
}
