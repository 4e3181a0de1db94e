//! What an audit reads to check the log, the decks, the currencies, and the columns beside the records.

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
    /// Its position in the log. `None` while it is in the queue.
    pub index: Option<u64>,
    /// See [`crate::evidence::Leaf`].
    pub bytes: Vec<u8>,
}

/// The columns of a table's row by which the database guards it, the lobby lists it, and dealers find their work. Those
/// without a comment are the fields of [`super::TableChange`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are columns")]
#[doc(hidden)]
pub struct TableColumns {
    /// The number of the record that they are copied from.
    pub seq: i64,
    /// As it is stored, so it may not be a valid name.
    pub currency: String,
    pub small_bet: i64,
    pub seat_count: i64,
    pub closed: bool,
    pub deal_after: Option<i64>,
    pub leaving: bool,
    pub frees_seats: bool,
    pub guests: Option<String>,
    /// `hand_open` or `wake_after` is set, but `hand` is not.
    pub lacks_hand: bool,
    /// In microseconds since 1970.
    pub created_at: i64,
    /// When record 1 was stored.
    pub first_stored_at: Option<i64>,
    /// The lowest number of its records.
    pub first_seq: Option<i64>,
    /// The record that changed the bank last. Only SQLite has it.
    pub bank_seq: Option<i64>,
    /// The last record with a transfer, if there is a `bank_seq`.
    pub transfer_seq: Option<i64>,
}

/// The columns by which an export and a dealer's timer find a hand.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[doc(hidden)]
pub struct HandColumns {
    pub hand: Uuid,
    pub number: i64,
    /// See [`super::Deal::wake_after_ms`]. Postgres keeps it only for the latest hand of a table.
    pub wake_after: Option<i64>,
    /// The lowest `ended` of its results. `None` while it is open.
    pub min_ended: Option<i64>,
    /// The highest one.
    pub max_ended: Option<i64>,
    /// The last number that was given out. `None` if the store has no counter of ends, or this role may not read it.
    pub last_end: Option<i64>,
}

/// Reads a struct from the columns with the names of its fields, in either store.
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

/// The reads of an audit that has a log to check.
#[async_trait]
pub trait LogAudit: Send + Sync {
    /// The first leaves with these indexes, in order. A gap of any length costs nothing.
    async fn first_leaves(&self, indexes: Range<u64>, limit: u32) -> Result<Vec<StoredLeaf>, StoreError>;

    /// The first leaves with these keys, in the order of their keys. With the queue, both are read at one moment, so a
    /// leaf that moves to the log comes exactly once.
    async fn leaves_by_key(
        &self,
        keys: Range<Vec<u8>>,
        with_queue: bool,
        limit: u32,
    ) -> Result<Vec<KnownLeaf>, StoreError>;

    /// The leaves in the queue after this id, each with its id.
    async fn queued(&self, after: i64, limit: u32) -> Result<Vec<(i64, Vec<u8>)>, StoreError>;

    /// The decks of these hands, in any order.
    async fn decks_of(&self, hands: &[HandId]) -> Result<Vec<(HandId, SealedDeck)>, StoreError>;

    /// The chips of each currency, at one moment. The names are as they are stored.
    async fn totals(&self) -> Result<BTreeMap<String, Total>, StoreError>;

    /// `None` if there is no such table.
    async fn table_columns(&self, table: TableId) -> Result<Option<TableColumns>, StoreError>;

    /// The hands of a table after this number and id, in that order.
    async fn hand_columns(
        &self,
        table: TableId,
        after: (i64, HandId),
        limit: u32,
    ) -> Result<Vec<HandColumns>, StoreError>;

    /// The numbers of ends from `first` on, in order, each with its hand. The limit counts results, and not hands.
    async fn ends_from(&self, first: i64, limit: u32) -> Result<Vec<(i64, Uuid)>, StoreError>;
}

/// For [`LogAudit::ends_from`]. With the limit outside, Postgres would read all later results for each page.
pub(super) const ENDS_FROM: &str = "SELECT DISTINCT ended, hand FROM ( \
                                        SELECT ended, hand FROM hand_players WHERE ended >= $1 ORDER BY ended LIMIT $2 \
                                    ) AS page ORDER BY ended, hand";

pub(super) fn known_leaves(rows: Vec<(Option<i64>, Vec<u8>)>) -> Vec<KnownLeaf> {
    // No checkpoint covers a negative index, so such a row is not in the log.
    let known =
        |(index, bytes): (Option<i64>, _)| Some(KnownLeaf { index: index.map(u64::try_from).transpose().ok()?, bytes });
    rows.into_iter().filter_map(known).collect()
}
