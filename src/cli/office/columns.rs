//! Columns and their cells. A cell has a type, so text is always escaped, and a number never is.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::Value;

use super::names::TableNames;
use super::times::on_the_clock;
use crate::text::{self, for_csv, for_terminal, isolate};

/// A column of rows of type `R`.
pub(super) struct Column<R> {
    /// Its name in CSV and JSON. Programs depend on it.
    pub key: &'static str,
    /// Its name for people. Without one, only CSV and JSON have the column.
    pub heading: Option<&'static str>,
    pub cell: fn(&R) -> Cell,
}

/// A column of all formats.
pub(super) const fn shown<R>(key: &'static str, heading: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: Some(heading), cell }
}

/// A column of CSV and JSON.
pub(super) const fn detail<R>(key: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: None, cell }
}

pub(super) enum Cell {
    Absent,
    Text(String),
    Integer(i64),
    Real(f64),
    Time(Timestamp),
    /// Ids have no spaces, so spaces can separate them.
    Ids(Vec<String>),
    /// The name of the table with this id.
    TableName(String),
    Currency(String),
}

impl Cell {
    pub fn text(text: &str) -> Cell {
        Cell::Text(text.to_owned())
    }

    pub fn time(time: Option<prost_types::Timestamp>) -> Cell {
        time.and_then(|time| Timestamp::new(time.seconds, time.nanos).ok()).map_or(Cell::Absent, Cell::Time)
    }

    pub fn to_json(&self, zone: &TimeZone, names: &TableNames) -> Value {
        match self {
            Cell::Absent => Value::Null,
            Cell::Text(text) | Cell::Currency(text) => text.as_str().into(),
            Cell::Integer(number) => (*number).into(),
            Cell::Real(number) => (*number).into(),
            Cell::Time(time) => time.display_with_offset(zone.to_offset(*time)).to_string().into(),
            Cell::Ids(ids) => ids.clone().into(),
            Cell::TableName(id) => names.name(id).into(),
        }
    }

    pub fn to_csv(&self, zone: &TimeZone, names: &TableNames) -> String {
        if let Cell::Ids(ids) = self {
            return for_csv(&ids.join(" "));
        }
        match self.to_json(zone, names) {
            Value::Null => String::new(),
            Value::String(text) => for_csv(&text),
            number => number.to_string(),
        }
    }

    /// For a person. It is not escaped yet.
    fn to_text(&self, zone: &TimeZone, names: &TableNames) -> String {
        let text = match self {
            Cell::Absent => String::new(),
            Cell::Currency(name) if name.is_empty() => "(default)".to_owned(),
            Cell::Text(text) | Cell::Currency(text) => text.clone(),
            Cell::Integer(number) => grouped(*number),
            Cell::Real(number) => number.to_string(),
            Cell::Time(time) => on_the_clock(*time, zone),
            Cell::Ids(ids) => ids.join(" "),
            Cell::TableName(id) => names.label(id),
        };
        if text.is_empty() { "-".to_owned() } else { isolate(&text).into_owned() }
    }
}

/// As in `-1,234,567`.
pub(super) fn grouped(number: i64) -> String {
    let mut digits = number.unsigned_abs().to_string();
    for at in (1..digits.len().saturating_sub(2)).rev().step_by(3) {
        digits.insert(at, ',');
    }
    if number < 0 { format!("-{digits}") } else { digits }
}

/// The lines of a table for a terminal. A column that has numbers is aligned to the right. Nothing is cut off.
pub(super) fn align(rows: &[Vec<Cell>], zone: &TimeZone, names: &TableNames) -> Vec<String> {
    let mut lines = vec![String::new(); rows.len()];
    for column in 0..rows.first().map_or(0, Vec::len) {
        let has_numbers = rows.iter().any(|row| matches!(row[column], Cell::Integer(_) | Cell::Real(_)));
        let cells: Vec<String> = rows.iter().map(|row| row[column].to_text(zone, names)).collect();
        let width = cells.iter().map(|cell| text::columns(cell)).max().unwrap_or_default();
        for (line, cell) in lines.iter_mut().zip(&cells) {
            let (padding, cell) = (" ".repeat(width - text::columns(cell)), for_terminal(cell));
            line.extend(if has_numbers { [&*padding, &*cell, "  "] } else { [&*cell, &*padding, "  "] });
        }
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}
