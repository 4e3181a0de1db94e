//! Reads all hands and seat changes of a period or a table, in slices.
//!
//! Each slice is returned as a single row of concatenated values, because the driver spends more time per row than the
//! database does. A slice covers a range of keys. The key is the row's time, or the table record's sequence number if
//! only one table is selected. Rows with the same key are always in the same slice.

use std::ops::Range;

use sqlx::AssertSqlSafe;

use super::{SeatChange, damaged_row_error};
use crate::engine::{Currency, Micros};
use crate::ledger::{HandId, TableId};
use crate::store::interface::error::StoreError;

/// The approximate maximum number of hands in a slice. The same limit applies to seat changes.
const ROWS_PER_SLICE: u32 = 4_000;

/// A filter for the hands and seat changes to read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Selection {
    pub(crate) currency: Currency,
    /// If set, selects only this table, which must use `currency`.
    pub(crate) table: Option<TableId>,
    pub(crate) period: Range<Micros>,
    /// Only log entries with an index below this are selected.
    pub(crate) entries: u64,
    /// Whether to also read each row's time, log index and table, and each hand's ID.
    pub(crate) has_places: bool,
}

impl Selection {
    /// Returns the key at which the first slice starts.
    pub const fn first_key(&self) -> i64 {
        if self.table.is_some() { 0 } else { self.period.start.0 }
    }

    pub(in crate::store) const fn end_key(&self) -> i64 {
        if self.table.is_some() { i64::MAX } else { self.period.end.0 }
    }

    pub(in crate::store) fn table_bytes(&self) -> Option<Vec<u8>> {
        self.table.map(|table| table.0.to_vec())
    }

    /// Returns the key column and the SQL condition for a key range. The parameters are the currency, the table, the
    /// range's start and its exclusive end.
    const fn key_range_sql(&self) -> (&'static str, &'static str) {
        match self.table {
            Some(_) => ("table_seq", "table_id = $2 AND table_seq >= $3 AND table_seq < $4"),
            None => ("at", "currency = $1 AND at >= $3 AND at < $4"),
        }
    }

    /// Builds the query for the next slice's first key, which is NULL if there is no next slice. The offset is in a
    /// subquery to hide it from the planner, as in `rows::HANDS_BY_TIME`.
    pub(in crate::store) fn next_key_sql(&self) -> AssertSqlSafe<String> {
        let (key, range) = self.key_range_sql();
        let [hands, seats] = ["report_hands", "report_seats"].map(|rows| {
            format!(
                "SELECT (SELECT {key} FROM {rows} WHERE {range} ORDER BY 1 LIMIT 1 \
                OFFSET (SELECT {ROWS_PER_SLICE})) AS edge"
            )
        });
        AssertSqlSafe(format!("SELECT min(edge) + 1 FROM ({hands} UNION ALL {seats}) AS edges"))
    }

    /// Builds the query for one slice. `bytes` is the database's name for its binary type.
    pub(in crate::store) fn slice_sql(&self, bytes: &str) -> AssertSqlSafe<String> {
        AssertSqlSafe(format!(include_str!("slice.sql"), bytes = bytes, range = self.key_range_sql().1))
    }
}

/// A column of space-separated values.
type SpaceSeparated = Option<String>;
type SliceColumns = (
    Vec<u8>,
    SpaceSeparated,
    Vec<u8>,
    SpaceSeparated,
    Vec<u8>,
    SpaceSeparated,
    SpaceSeparated,
    SpaceSeparated,
    Vec<u8>,
);
/// A row's time and log index, and its table.
type Place = ([i64; 2], TableId);

/// A set of hands and seat changes. Their order is unspecified, but is the same in every accessor.
pub struct Slice {
    facts: Vec<u8>,
    lengths: SpaceSeparated,
    hands: Vec<u8>,
    hand_places: SpaceSeparated,
    hand_tables: Vec<u8>,
    players: SpaceSeparated,
    changes: SpaceSeparated,
    seat_places: SpaceSeparated,
    seat_tables: Vec<u8>,
    /// The key at which the next slice starts, or `None` if this is the last slice.
    pub(crate) next: Option<i64>,
}

impl Slice {
    pub(in crate::store) fn new(mut rows: Vec<SliceColumns>, next: Option<i64>) -> Result<Slice, StoreError> {
        let (facts, lengths, hands, hand_places, hand_tables, players, changes, seat_places, seat_tables) =
            rows.pop().ok_or_else(damaged_row_error)?;
        Ok(Slice { facts, lengths, hands, hand_places, hand_tables, players, changes, seat_places, seat_tables, next })
    }

    /// Returns the encoded facts of each hand.
    pub(crate) fn facts(&self) -> Result<Vec<&[u8]>, StoreError> {
        let mut rest = &self.facts[..];
        let facts = split_values(self.lengths.as_deref()).map(|length| rest.split_off(..length.parse::<usize>().ok()?));
        facts.collect::<Option<_>>().ok_or_else(damaged_row_error)
    }

    /// Returns each hand's time, log index, table and ID. Empty unless the selection sets `has_places`.
    pub(crate) fn hand_locations(&self) -> Result<Vec<(Place, HandId)>, StoreError> {
        let places = decode_locations(self.hand_places.as_deref(), &self.hand_tables)?;
        if self.hands.len() != places.len() * size_of::<HandId>() {
            return Err(damaged_row_error());
        }
        Ok(places.into_iter().zip(self.hands.as_chunks().0.iter().copied().map(HandId)).collect())
    }

    /// Returns the player, kind and chip amount of each seat change.
    pub(crate) fn seat_changes(&self) -> Result<Vec<(&str, SeatChange, i64)>, StoreError> {
        let players = split_values(self.players.as_deref());
        let changes = parse_pairs(self.changes.as_deref())?;
        if players.clone().count() != changes.len() {
            return Err(damaged_row_error());
        }
        players.zip(changes).map(|(player, [kind, chips])| Ok((player, SeatChange::from_kind(kind)?, chips))).collect()
    }

    /// Returns each seat change's time, log index and table. Empty unless the selection sets `has_places`.
    pub(crate) fn seat_change_locations(&self) -> Result<Vec<Place>, StoreError> {
        decode_locations(self.seat_places.as_deref(), &self.seat_tables)
    }
}

fn split_values(column: Option<&str>) -> std::str::SplitAsciiWhitespace<'_> {
    column.unwrap_or_default().split_ascii_whitespace()
}

fn decode_locations(column: Option<&str>, tables: &[u8]) -> Result<Vec<Place>, StoreError> {
    let times = parse_pairs(column)?;
    if tables.len() != times.len() * size_of::<TableId>() {
        return Err(damaged_row_error());
    }
    Ok(times.into_iter().zip(tables.as_chunks().0.iter().copied().map(TableId)).collect())
}

fn parse_pairs(column: Option<&str>) -> Result<Vec<[i64; 2]>, StoreError> {
    let numbers: Vec<i64> =
        split_values(column).map(str::parse).collect::<Result<_, _>>().map_err(|_| damaged_row_error())?;
    Ok(numbers.as_chunks().0.to_vec())
}
