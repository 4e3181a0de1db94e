//! Defines the columns of the back-office lists. The command line prints these lists, and the console exports them.
//! Each cell has a type, so that text is always escaped and numbers never are.

pub(crate) mod books;
pub(crate) mod records;
pub(crate) mod reports;
pub(crate) mod table_names;

use std::borrow::Borrow;
use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::Value;

use crate::text::escape_csv;

/// A column of a list whose rows have type `R`.
pub(crate) struct Column<R> {
    /// The column's name in CSV and JSON. Other programs depend on it.
    pub key: &'static str,
    /// The column's heading in human-readable output. If `None`, the column appears only in CSV and JSON.
    pub heading: Option<&'static str>,
    /// Whether human-readable output leaves the column out while it has only zeros or empty text.
    pub is_rare: bool,
    pub cell: fn(&R) -> Cell,
}

/// Defines a column that appears in all formats.
pub(crate) const fn visible_column<R>(key: &'static str, heading: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: Some(heading), is_rare: false, cell }
}

/// Defines a column that many rooms never fill, such as the prizes of tournaments.
pub(crate) const fn rare_column<R>(key: &'static str, heading: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: Some(heading), is_rare: true, cell }
}

/// Defines a column that appears only in CSV and JSON.
pub(crate) const fn export_column<R>(key: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: None, is_rare: false, cell }
}

pub(crate) enum Cell {
    Absent,
    Text(String),
    /// A text for JSON, and a more specific label that replaces it in the other formats.
    Labelled(String, &'static str),
    Boolean(bool),
    Integer(i64),
    Real(f64),
    Time(Timestamp),
    /// A list of IDs. They can be separated by spaces, because no ID contains one.
    Ids(Vec<String>),
    /// A table ID, which is rendered as the table's name.
    TableName(String),
    Currency(String),
}

impl Cell {
    pub fn text(text: &str) -> Cell {
        Cell::Text(text.to_owned())
    }

    /// Whether the cell is zero or empty text.
    pub const fn is_blank(&self) -> bool {
        match self {
            Cell::Text(text) => text.is_empty(),
            _ => matches!(self, Cell::Integer(0)),
        }
    }

    pub fn time(time: Option<prost_types::Timestamp>) -> Cell {
        time.and_then(|time| Timestamp::new(time.seconds, time.nanos).ok()).map_or(Cell::Absent, Cell::Time)
    }

    /// Converts the cell to a JSON value. `names` maps table IDs to table names.
    pub fn to_json(&self, zone: &TimeZone, names: &BTreeMap<String, String>) -> Value {
        match self {
            Cell::Absent => Value::Null,
            Cell::Text(text) | Cell::Labelled(text, _) | Cell::Currency(text) => text.as_str().into(),
            Cell::Boolean(value) => (*value).into(),
            Cell::Integer(number) => (*number).into(),
            Cell::Real(number) => (*number).into(),
            Cell::Time(time) => time.display_with_offset(zone.to_offset(*time)).to_string().into(),
            Cell::Ids(ids) => ids.clone().into(),
            Cell::TableName(id) => names.get(id).map_or("", String::as_str).into(),
        }
    }

    pub fn to_csv(&self, zone: &TimeZone, names: &BTreeMap<String, String>) -> String {
        match self {
            Cell::Ids(ids) => escape_csv(&ids.join(" ")),
            Cell::Labelled(_, label) => escape_csv(label),
            _ => match self.to_json(zone, names) {
                Value::Null => String::new(),
                Value::String(text) => escape_csv(&text),
                number => number.to_string(),
            },
        }
    }
}

/// Joins fields into a CSV line. The line ends with CRLF, as RFC 4180 requires and as in the output of `export`.
pub(crate) fn csv_line(fields: &[impl Borrow<str>]) -> String {
    fields.join(",") + "\r\n"
}

/// Returns the first line of a CSV file with these columns.
pub(crate) fn csv_header<'a, R: 'a>(columns: impl IntoIterator<Item = &'a Column<R>>) -> String {
    csv_line(&columns.into_iter().map(|column| column.key).collect::<Vec<_>>())
}

/// Returns the CSV line of a row. `names` has the names of the tables, by their IDs.
pub(crate) fn csv_row<'a, R: 'a>(
    columns: impl IntoIterator<Item = &'a Column<R>>,
    row: &R,
    zone: &TimeZone,
    names: &BTreeMap<String, String>,
) -> String {
    csv_line(&columns.into_iter().map(|column| (column.cell)(row).to_csv(zone, names)).collect::<Vec<_>>())
}

/// Whether a sum from the API has reached the limit of its type, and so may be larger than it says.
pub(crate) const fn is_capped(sum: i64) -> bool {
    sum == i64::MAX || sum == i64::MIN
}

pub(crate) fn has_capped_sum<R>(columns: &[Column<R>], row: &R) -> bool {
    columns.iter().any(|column| matches!((column.cell)(row), Cell::Integer(sum) if is_capped(sum)))
}
