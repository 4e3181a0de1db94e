//! The lists of the office, which the command line prints and the console saves. A cell has a type, so text is always
//! escaped, and a number never is.

pub(crate) mod actors;
pub(crate) mod records;
pub(crate) mod reports;

use std::borrow::Borrow;
use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::Value;

use crate::text::for_csv;

/// A column of rows of type `R`.
pub(crate) struct Column<R> {
    /// Its name in CSV and JSON. Programs depend on it.
    pub key: &'static str,
    /// Its name for people. Without one, only CSV and JSON have the column.
    pub heading: Option<&'static str>,
    pub cell: fn(&R) -> Cell,
}

/// A column of all formats.
pub(crate) const fn shown<R>(key: &'static str, heading: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: Some(heading), cell }
}

/// A column of CSV and JSON.
pub(crate) const fn detail<R>(key: &'static str, cell: fn(&R) -> Cell) -> Column<R> {
    Column { key, heading: None, cell }
}

pub(crate) enum Cell {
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

    /// `names` has the names of tables, by their ids.
    pub fn to_json(&self, zone: &TimeZone, names: &BTreeMap<String, String>) -> Value {
        match self {
            Cell::Absent => Value::Null,
            Cell::Text(text) | Cell::Currency(text) => text.as_str().into(),
            Cell::Integer(number) => (*number).into(),
            Cell::Real(number) => (*number).into(),
            Cell::Time(time) => time.display_with_offset(zone.to_offset(*time)).to_string().into(),
            Cell::Ids(ids) => ids.clone().into(),
            Cell::TableName(id) => names.get(id).map_or("", String::as_str).into(),
        }
    }

    pub fn to_csv(&self, zone: &TimeZone, names: &BTreeMap<String, String>) -> String {
        if let Cell::Ids(ids) = self {
            return for_csv(&ids.join(" "));
        }
        match self.to_json(zone, names) {
            Value::Null => String::new(),
            Value::String(text) => for_csv(&text),
            number => number.to_string(),
        }
    }
}

/// It ends as in RFC 4180, like the lines of `export`.
pub(crate) fn csv_line(fields: &[impl Borrow<str>]) -> String {
    fields.join(",") + "\r\n"
}
