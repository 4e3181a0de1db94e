//! Reads all hands and seats of a period or a table, in slices.
//!
//! A row costs more in the driver than in the database, so a slice arrives as one row of joined columns. It is a range
//! of a key: the time, or at one table the number of its record. Rows with the same key stay together.

use std::ops::Range;

use sqlx::AssertSqlSafe;

use super::{SeatChange, damaged};
use crate::engine::{Currency, Micros};
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;

/// About the most hands in a slice, and the most changes of seats.
const ROWS: u32 = 4_000;

/// Which hands and changes of seats to read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Selection {
    pub(crate) currency: Currency,
    /// It must have that currency.
    pub(crate) table: Option<TableId>,
    pub(crate) period: Range<Micros>,
    /// Only the first so many entries of the log.
    pub(crate) entries: u64,
    /// Whether to read the places of rows and the ids of hands.
    pub(crate) has_places: bool,
}

impl Selection {
    /// Where the first slice begins.
    pub const fn first(&self) -> i64 {
        if self.table.is_some() { 0 } else { self.period.start.0 }
    }

    pub(in crate::store) const fn end(&self) -> i64 {
        if self.table.is_some() { i64::MAX } else { self.period.end.0 }
    }

    pub(in crate::store) fn table_bytes(&self) -> Option<Vec<u8>> {
        self.table.map(|table| table.0.to_vec())
    }

    /// The key, and a condition whose parameters are the currency, the table, the first key and the end.
    const fn range(&self) -> (&'static str, &'static str) {
        match self.table {
            Some(_) => ("table_seq", "table_id = $2 AND table_seq >= $3 AND table_seq < $4"),
            None => ("at", "currency = $1 AND at >= $3 AND at < $4"),
        }
    }

    /// Finds where the next slice begins, or NULL. The subquery hides the offset, as in `rows::HANDS_BY_TIME`.
    pub(in crate::store) fn next_sql(&self) -> AssertSqlSafe<String> {
        let (key, range) = self.range();
        let [hands, seats] = ["report_hands", "report_seats"].map(|rows| {
            format!("SELECT (SELECT {key} FROM {rows} WHERE {range} ORDER BY 1 LIMIT 1 OFFSET (SELECT {ROWS})) AS edge")
        });
        AssertSqlSafe(format!("SELECT min(edge) + 1 FROM ({hands} UNION ALL {seats}) AS edges"))
    }

    /// `bytes` is the store's name of that type.
    pub(in crate::store) fn slice_sql(&self, bytes: &str) -> AssertSqlSafe<String> {
        AssertSqlSafe(format!(include_str!("slice.sql"), bytes = bytes, range = self.range().1))
    }
}

/// Values with spaces between them.
type Words = Option<String>;
type Columns = (Vec<u8>, Words, Vec<u8>, Words, Vec<u8>, Words, Words, Words, Vec<u8>);
/// The time of a row with the index of its entry, and its table.
type Place = ([i64; 2], TableId);

/// Hands and changes of seats, in no order. Each method returns them in the same one.
pub struct Slice {
    facts: Vec<u8>,
    lengths: Words,
    hands: Vec<u8>,
    hand_places: Words,
    hand_tables: Vec<u8>,
    players: Words,
    changes: Words,
    seat_places: Words,
    seat_tables: Vec<u8>,
    /// Where the next slice begins. `None` after the last one.
    pub(crate) next: Option<i64>,
}

impl Slice {
    pub(in crate::store) fn new(mut rows: Vec<Columns>, next: Option<i64>) -> Result<Slice, StoreError> {
        let (facts, lengths, hands, hand_places, hand_tables, players, changes, seat_places, seat_tables) =
            rows.pop().ok_or_else(damaged)?;
        Ok(Slice { facts, lengths, hands, hand_places, hand_tables, players, changes, seat_places, seat_tables, next })
    }

    /// The encoded facts of each hand.
    pub(crate) fn facts(&self) -> Result<Vec<&[u8]>, StoreError> {
        let mut rest = &self.facts[..];
        let facts = words(self.lengths.as_deref()).map(|length| rest.split_off(..length.parse::<usize>().ok()?));
        facts.collect::<Option<_>>().ok_or_else(damaged)
    }

    /// Empty unless the selection has places.
    pub(crate) fn hand_places(&self) -> Result<Vec<(Place, HandId)>, StoreError> {
        let places = places(self.hand_places.as_deref(), &self.hand_tables)?;
        if self.hands.len() != places.len() * size_of::<HandId>() {
            return Err(damaged());
        }
        Ok(places.into_iter().zip(self.hands.as_chunks().0.iter().copied().map(HandId)).collect())
    }

    /// Who did what, with how many chips.
    pub(crate) fn seats(&self) -> Result<Vec<(&str, SeatChange, i64)>, StoreError> {
        let (players, changes) = (words(self.players.as_deref()), pairs(self.changes.as_deref())?);
        if players.clone().count() != changes.len() {
            return Err(damaged());
        }
        players.zip(changes).map(|(player, [kind, chips])| Ok((player, SeatChange::of_kind(kind)?, chips))).collect()
    }

    /// Empty unless the selection has places.
    pub(crate) fn seat_places(&self) -> Result<Vec<Place>, StoreError> {
        places(self.seat_places.as_deref(), &self.seat_tables)
    }
}

fn words(column: Option<&str>) -> std::str::SplitAsciiWhitespace<'_> {
    column.unwrap_or_default().split_ascii_whitespace()
}

fn places(column: Option<&str>, tables: &[u8]) -> Result<Vec<Place>, StoreError> {
    let times = pairs(column)?;
    if tables.len() != times.len() * size_of::<TableId>() {
        return Err(damaged());
    }
    Ok(times.into_iter().zip(tables.as_chunks().0.iter().copied().map(TableId)).collect())
}

fn pairs(column: Option<&str>) -> Result<Vec<[i64; 2]>, StoreError> {
    let numbers: Vec<i64> = words(column).map(str::parse).collect::<Result<_, _>>().map_err(|_| damaged())?;
    Ok(numbers.as_chunks().0.to_vec())
}
