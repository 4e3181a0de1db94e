//! What an audit reads to check the log, the decks and the currencies.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;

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

/// The columns of a table's row by which the database guards its currency, and dealers find their work.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableColumns {
    /// The number of the record that they are copied from.
    pub seq: i64,
    /// As it is stored, so it may not be a valid name.
    pub currency: String,
    /// See [`super::TableChange::leaving`].
    pub leaving: bool,
    /// See [`super::TableChange::frees_seats`].
    pub frees_seats: bool,
}

impl From<(i64, String, bool, bool)> for TableColumns {
    fn from((seq, currency, leaving, frees_seats): (i64, String, bool, bool)) -> TableColumns {
        TableColumns { seq, currency, leaving, frees_seats }
    }
}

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
}

pub(super) fn known_leaves(rows: Vec<(Option<i64>, Vec<u8>)>) -> Vec<KnownLeaf> {
    // No checkpoint covers a negative index, so such a row is not in the log.
    let known =
        |(index, bytes): (Option<i64>, _)| Some(KnownLeaf { index: index.map(u64::try_from).transpose().ok()?, bytes });
    rows.into_iter().filter_map(known).collect()
}
