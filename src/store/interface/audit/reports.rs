//! Reads raw report rows for an audit, including values that no dealer would write.

use async_trait::async_trait;

use crate::engine::{Currency, PlayerId};
use crate::store::interface::error::StoreError;
use crate::store::interface::log::to_bigint;
use crate::store::interface::reports::{HandRow, SeatRow, Stamp, Sum, SumKey, rows};

/// Reads pages of report rows, ordered by primary key.
#[async_trait]
pub trait ReportAudit: Send + Sync {
    /// Reads a page of sums, and the number of log entries that they cover.
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError>;

    /// Reads a page of hand rows, starting at the log index `first`.
    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError>;

    /// Reads a page of seat rows, starting with the key of `first`.
    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError>;
}

/// The primary key of `report_rake`. The derived `Ord` matches the database's sort order.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SumId {
    pub currency: String,
    pub kind: i64,
    /// An integer rather than a `bool`, so that an audit can detect other values. SQLite can store any number here, and
    /// reports skip a row whose value is not 0 or 1.
    pub is_day: i64,
    pub start: i64,
    pub name: String,
}

pub struct StoredSum {
    pub id: SumId,
    pub sum: Sum,
}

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
    /// A key that sorts before every row that a report can read.
    pub const FIRST: SumId =
        SumId { currency: String::new(), kind: i64::MIN, is_day: 0, start: 0, name: String::new() };
}

impl From<SumKey> for SumId {
    fn from(SumKey { currency, scope, is_day, start, name }: SumKey) -> SumId {
        SumId {
            currency: currency.as_str().to_owned(),
            kind: scope as i64,
            is_day: is_day.into(),
            start: start.0,
            name,
        }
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

    /// Returns the key of `row`, or else the lowest possible key.
    pub fn page_key(row: Option<&StoredSeat>) -> (&str, &str, i64) {
        row.map_or(("", "", i64::MIN), |row| (&row.currency, &row.player, row.index))
    }
}

fn stamp_columns(stamp: Stamp) -> (i64, i64, Vec<u8>, i64) {
    (to_bigint(stamp.index), stamp.at.0, stamp.table.0.to_vec(), to_bigint(stamp.table_seq.0))
}
