//! The reads that an audit uses to check the log, the decks, the currencies, and the columns copied from records.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use sqlx::types::Uuid;

use super::records::Total;
use crate::ledger::{HandId, TableId};
use crate::store::interface::deck_keys::SealedDeck;
use crate::store::interface::error::StoreError;
use crate::store::interface::log::StoredLeaf;

/// A leaf in the log or in its queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KnownLeaf {
    /// The leaf's index in the log, or `None` while it is queued.
    pub index: Option<u64>,
    /// The encoded [`crate::evidence::Leaf`].
    pub bytes: Vec<u8>,
}

/// The columns of a table's row that are audited because constraints, the lobby and background jobs rely on them.
/// Fields without a comment have the same meaning as in [`crate::store::TableChange`].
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
    /// See [`crate::store::Deal::wake_after_ms`]. Postgres stores this only for the latest hand of a table.
    pub wake_after: Option<i64>,
    /// The lowest end number (column `ended`) among the hand's player results, or `None` while the hand is open.
    pub min_ended: Option<i64>,
    /// The highest end number among the hand's player results.
    pub max_ended: Option<i64>,
    /// The last end number that the database has assigned. `None` if the store has no such counter, or if this role may
    /// not read it.
    pub last_end: Option<i64>,
}

/// The reads with which an audit checks the signed log, the decks, the chips and the copied columns.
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

    /// Counts all tables, hands and wallets.
    async fn count_streams(&self) -> Result<u64, StoreError>;

    /// Reads the audited columns of those of `tables` that exist, in any order.
    async fn table_columns(&self, tables: &[TableId]) -> Result<Vec<(TableId, TableColumns)>, StoreError>;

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
