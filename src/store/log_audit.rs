//! The reads that an audit uses to check the log, the decks, the currencies, and the columns copied from records.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use sqlx::types::Uuid;
use sqlx::{ColumnIndex, Decode, FromRow, Row, Type};

use super::{SealedDeck, StoreError, StoredLeaf, Total};
use crate::ledger::{HandId, TableId};

/// A leaf in the log or in its queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KnownLeaf {
    /// The leaf's index in the log, or `None` while it is queued.
    pub index: Option<u64>,
    /// The encoded [`crate::evidence::Leaf`].
    pub bytes: Vec<u8>,
}

/// The columns of a table's row that are audited because constraints, the lobby and background jobs rely on them.
/// Fields without a comment have the same meaning as in [`super::TableChange`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are columns")]
#[expect(missing_docs, reason = "the fields are named after the columns")]
pub struct TableColumns {
    /// The sequence number of the record that the columns were copied from.
    pub seq: i64,
    /// The raw stored currency, which may not be a valid name.
    pub currency: String,
    pub small_bet: i64,
    pub seat_count: i64,
    pub closed: bool,
    pub deal_after: Option<i64>,
    pub leaving: bool,
    pub frees_seats: bool,
    pub guests: Option<String>,
    /// Whether the row is inconsistent: `hand` is NULL, but `hand_open` is true or (in Postgres) `wake_after` is not 0.
    pub lacks_hand: bool,
    /// When the table was created, in microseconds since 1970.
    pub created_at: i64,
    /// When the table's record with sequence number 1 was stored.
    pub first_stored_at: Option<i64>,
    /// The lowest sequence number among the table's records.
    pub first_seq: Option<i64>,
    /// The sequence number of the last record that moved chips to or from the table. Only SQLite stores this column.
    pub bank_seq: Option<i64>,
    /// The value that `bank_seq` should have, according to the wallet records. `None` in Postgres, or if the table has
    /// no transfers.
    pub transfer_seq: Option<i64>,
}

/// The columns of a hand that are audited because exports and timers find the hand by them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the fields are named after the columns")]
pub struct HandColumns {
    pub hand: Uuid,
    pub number: i64,
    /// See [`super::Deal::wake_after_ms`]. Postgres stores this only for the latest hand of a table.
    pub wake_after: Option<i64>,
    /// The lowest end number (column `ended`) among the hand's player results, or `None` while the hand is open.
    pub min_ended: Option<i64>,
    /// The highest end number among the hand's player results.
    pub max_ended: Option<i64>,
    /// The last end number that the database has assigned. `None` if the store has no such counter, or if this role may
    /// not read it.
    pub last_end: Option<i64>,
}

/// Implements `FromRow` for both databases, reading each field from the column of the same name.
macro_rules! from_row {
    ($name:ident: $($field:ident)+) => {
        impl<'r, R: Row> FromRow<'r, R> for $name
        where
            &'static str: ColumnIndex<R>,
            bool: Decode<'r, R::Database> + Type<R::Database>,
            i64: Decode<'r, R::Database> + Type<R::Database>,
            String: Decode<'r, R::Database> + Type<R::Database>,
            Uuid: Decode<'r, R::Database> + Type<R::Database>,
        {
            fn from_row(row: &'r R) -> sqlx::Result<$name> {
                Ok($name { $($field: row.try_get(stringify!($field))?,)+ })
            }
        }
    };
}

from_row! {
    TableColumns: seq currency small_bet seat_count closed deal_after leaving frees_seats lacks_hand created_at
    first_stored_at first_seq bank_seq transfer_seq guests
}
from_row! { HandColumns: hand number wake_after min_ended max_ended last_end }

/// The reads that an audit needs when the database has a signed log.
#[async_trait]
pub trait LogAudit: Send + Sync {
    /// Reads the first `limit` leaves in `indexes`, in order. Missing indexes do not slow the read, however many there
    /// are.
    async fn first_leaves_in_range(&self, indexes: Range<u64>, limit: u32) -> Result<Vec<StoredLeaf>, StoreError>;

    /// Reads the first `limit` leaves in `keys`, ordered by key. If `with_queue` is set, the log and the queue are read
    /// from one snapshot, so a leaf that moves between them is returned exactly once.
    async fn leaves_by_key(
        &self,
        keys: Range<Vec<u8>>,
        with_queue: bool,
        limit: u32,
    ) -> Result<Vec<KnownLeaf>, StoreError>;

    /// Lists the queued leaves with an ID above `after`, each with its ID.
    async fn queued_leaves(&self, after: i64, limit: u32) -> Result<Vec<(i64, Vec<u8>)>, StoreError>;

    /// Loads the decks of `hands`, in no particular order.
    async fn decks_of(&self, hands: &[HandId]) -> Result<Vec<(HandId, SealedDeck)>, StoreError>;

    /// Sums the chips of each currency, from one snapshot. The keys are the raw stored currency names.
    async fn chip_totals_by_currency(&self) -> Result<BTreeMap<String, Total>, StoreError>;

    /// Reads the audited columns of a table, or returns `None` if the table does not exist.
    async fn table_columns(&self, table: TableId) -> Result<Option<TableColumns>, StoreError>;

    /// Lists the audited columns of a table's hands, ordered by number and ID, starting after `after`.
    async fn hand_columns(
        &self,
        table: TableId,
        after: (i64, HandId),
        limit: u32,
    ) -> Result<Vec<HandColumns>, StoreError>;

    /// Lists the end numbers from `first` onwards, in order, each with its hand. `limit` counts player results, not
    /// hands.
    async fn hands_from_end_number(&self, first: i64, limit: u32) -> Result<Vec<(i64, Uuid)>, StoreError>;
}

/// The query for [`LogAudit::hands_from_end_number`]. The limit is in the subquery, because Postgres would otherwise
/// read all later results for each page.
pub(super) const ENDS_FROM: &str = "SELECT DISTINCT ended, hand FROM ( \
                                        SELECT ended, hand FROM hand_players WHERE ended >= $1 ORDER BY ended LIMIT $2 \
                                    ) AS page ORDER BY ended, hand";

pub(super) fn decode_known_leaves(rows: Vec<(Option<i64>, Vec<u8>)>) -> Vec<KnownLeaf> {
    // Skip rows with a negative index. No checkpoint can cover them, so they are not part of the log.
    rows.into_iter()
        .filter_map(|(index, bytes)| Some(KnownLeaf { index: index.map(u64::try_from).transpose().ok()?, bytes }))
        .collect()
}
