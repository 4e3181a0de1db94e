//! Lays out cells in aligned columns for a terminal.

use jiff::tz::TimeZone;

use super::names::TableNames;
use crate::cli::args::times::format_local_time;
use crate::lists::Cell;
use crate::text::{self, for_terminal, isolate_rtl};

/// Formats a cell as human-readable text. The caller must escape the result.
fn format_cell(cell: &Cell, zone: &TimeZone, names: &TableNames) -> String {
    let text = match cell {
        Cell::Absent => String::new(),
        Cell::Currency(name) if name.is_empty() => "(default)".to_owned(),
        Cell::Text(text) | Cell::Currency(text) => text.clone(),
        Cell::Integer(number) => format_thousands(*number),
        Cell::Real(number) => number.to_string(),
        Cell::Time(time) => format_local_time(*time, zone),
        Cell::Ids(ids) => ids.join(" "),
        Cell::TableName(id) => names.label(id),
    };
    if text.is_empty() { "-".to_owned() } else { isolate_rtl(&text).into_owned() }
}

/// Formats a number with thousands separators, as in `-1,234,567`.
pub(super) fn format_thousands(number: i64) -> String {
    let mut digits = number.unsigned_abs().to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    if number < 0 { format!("-{digits}") } else { digits }
}

/// Formats `rows` as aligned lines for a terminal. Columns with numbers are right-aligned, and no cell is truncated.
pub(super) fn align_rows(rows: &[Vec<Cell>], zone: &TimeZone, names: &TableNames) -> Vec<String> {
    let mut lines = vec![String::new(); rows.len()];
    for column in 0..rows.first().map_or(0, Vec::len) {
        let has_numbers = rows.iter().any(|row| matches!(row[column], Cell::Integer(_) | Cell::Real(_)));
        let cells: Vec<String> = rows.iter().map(|row| format_cell(&row[column], zone, names)).collect();
        let width = cells.iter().map(|cell| text::display_width(cell)).max().unwrap_or_default();
        for (line, cell) in lines.iter_mut().zip(&cells) {
            let (padding, cell) = (" ".repeat(width - text::display_width(cell)), for_terminal(cell));
            line.extend(if has_numbers { [&*padding, &*cell, "  "] } else { [&*cell, &*padding, "  "] });
        }
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}
