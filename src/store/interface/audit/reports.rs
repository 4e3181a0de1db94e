//! Reads raw report rows for an audit, including values that no dealer would write.

use async_trait::async_trait;

use crate::engine::{Currency, PlayerId};
use crate::store::interface::error::StoreError;
use crate::store::interface::log::to_bigint;
use crate::store::interface::reports::{HandRow, SeatRow, Stamp, Subtotal, Sum, SumKey, TotalKey, rows};

/// Reads pages of report rows, ordered by primary key.
#[async_trait]
pub trait ReportAudit: Send + Sync {
    /// Reads a page of the table that `after` belongs to, and the number of log entries that its sums cover.
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError>;

    /// Reads a page of deck openings, starting at the log index `first`.
    async fn stored_openings(&self, first: i64, limit: u32) -> Result<Vec<StoredOpening>, StoreError>;

    /// Reads a page of hand rows, starting at the log index `first`.
    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError>;

    /// Reads a page of seat rows, starting with the key of `first`.
    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError>;
}

/// The primary key of a stored sum. Within a table, the derived `Ord` matches the database's sort order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SumId {
    /// A key of `report_rake`. `is_day` is an integer, so that an audit can detect values other than 0 and 1. SQLite
    /// can store any number there, and reports skip such a row.
    Rake { currency: String, kind: i64, is_day: i64, start: i64, name: String },
    /// A key of `report_totals`.
    Total { currency: String, player: String, span: i64, start: i64, figure: i64 },
}

pub struct StoredSum {
    pub id: SumId,
    /// For a row of `report_rake`, these are the rake and the number of hands.
    pub subtotal: Subtotal,
}

/// The columns `n`, `table_id` and `table_seq` of `report_openings`.
pub type StoredOpening = (i64, Vec<u8>, i64);

#[derive(Clone, Hash)]
pub struct StoredHand {
    pub currency: String,
    pub index: i64,
    pub at: i64,
    table: Vec<u8>,
    table_seq: i64,
    hand: Vec<u8>,
    number: i64,
    pub facts: Vec<u8>,
}

#[derive(Hash)]
pub struct StoredSeat {
    pub currency: String,
    pub player: String,
    pub index: i64,
    pub at: i64,
    /// The columns `table_id`, `table_seq`, `kind` and `chips`.
    rest: (Vec<u8>, i64, i64, i64),
}

type HandColumns = (String, i64, i64, Vec<u8>, i64, Vec<u8>, i64, Vec<u8>);
type SeatColumns = (String, String, i64, i64, Vec<u8>, i64, i64, i64);

impl SumId {
    /// For each table, a key that sorts before every row that a report can read.
    pub const FIRST: [SumId; 2] = [
        SumId::Rake { currency: String::new(), kind: i64::MIN, is_day: 0, start: 0, name: String::new() },
        SumId::Total { currency: String::new(), player: String::new(), span: i64::MIN, start: 0, figure: 0 },
    ];
}

impl From<(SumKey, Sum)> for StoredSum {
    fn from((SumKey { currency, scope, is_day, start, name }, sum): (SumKey, Sum)) -> StoredSum {
        let currency = currency.as_str().to_owned();
        let id = SumId::Rake { currency, kind: scope as i64, is_day: is_day.into(), start: start.0, name };
        StoredSum { id, subtotal: Subtotal { amount: sum.rake, entries: sum.hands } }
    }
}

impl From<(TotalKey, Subtotal)> for StoredSum {
    fn from((TotalKey { currency, player, span, start, figure }, subtotal): (TotalKey, Subtotal)) -> StoredSum {
        let currency = currency.as_str().to_owned();
        let id = SumId::Total { currency, player, span: span as i64, start: start.0, figure: figure as i64 };
        StoredSum { id, subtotal }
    }
}

impl StoredHand {
    /// Returns the row that a dealer would store for this hand.
    pub fn from_report_row(currency: &Currency, row: &HandRow) -> StoredHand {
        let (index, at, table, seq) = stamp_columns(row.stamp);
        let currency = currency.as_str().to_owned();
        StoredHand::new((
            currency,
            index,
            at,
            table,
            seq,
            row.hand.0.to_vec(),
            to_bigint(row.number),
            row.facts.clone(),
        ))
    }

    pub fn new((currency, index, at, table, table_seq, hand, number, facts): HandColumns) -> StoredHand {
        StoredHand { currency, index, at, table, table_seq, hand, number, facts }
    }

    /// Decodes the row, or returns `None` if no dealer could have stored it.
    pub fn decode(&self) -> Option<(Currency, HandRow)> {
        let StoredHand { currency, index, at, table, table_seq, hand, number, facts } = self.clone();
        Currency::new(&currency)
            .zip(rows::decode_hands(vec![(index, at, table, table_seq, hand, number, facts)]).ok()?.pop())
    }
}

impl StoredSeat {
    /// Returns the row that a dealer would store for this seat change.
    pub fn from_report_row(currency: &Currency, player: &PlayerId, row: &SeatRow) -> StoredSeat {
        let (index, at, table, seq) = stamp_columns(row.stamp);
        let currency = currency.as_str().to_owned();
        StoredSeat::new((currency, player.as_str().to_owned(), index, at, table, seq, row.change as i64, row.chips))
    }

    pub fn new((currency, player, index, at, table, table_seq, kind, chips): SeatColumns) -> StoredSeat {
        StoredSeat { currency, player, index, at, rest: (table, table_seq, kind, chips) }
    }

    /// Decodes the row, or returns `None` if no dealer could have stored it.
    pub fn decode(&self) -> Option<(Currency, PlayerId, SeatRow)> {
        let (table, table_seq, kind, chips) = self.rest.clone();
        let row = rows::decode_seats(vec![(self.index, self.at, table, table_seq, kind, chips)]).ok()?.pop()?;
        Some((Currency::new(&self.currency)?, PlayerId::new(&self.player)?, row))
    }

    /// Returns the key of `row`, or else the lowest possible key.
    pub fn page_key(row: Option<&StoredSeat>) -> (&str, &str, i64) {
        row.map_or(("", "", i64::MIN), |row| (&row.currency, &row.player, row.index))
    }
}

fn stamp_columns(stamp: Stamp) -> (i64, i64, Vec<u8>, i64) {
    (to_bigint(stamp.index), stamp.at.0, stamp.table.0.to_vec(), to_bigint(stamp.table_seq.0))
}
