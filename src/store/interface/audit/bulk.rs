//! The reads with which an audit gets the rows of many tables or wallets at once.

use std::ops::Range;

use async_trait::async_trait;

use super::log::{HandColumns, KnownLeaf};
use super::records::{AuditedHand, Orphan, Row, StoredRecord, StoredTransfer};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::store::interface::deck_keys::SealedDeck;
use crate::store::interface::error::StoreError;
use crate::store::interface::state::StoredTable;

/// Each read returns the rows that the same read of a single table or wallet would return from its start, and in that
/// order. If a result has `limit` rows, any of its tables or wallets may be incomplete.
#[async_trait]
pub trait BulkAudit: Send + Sync {
    async fn records_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, StoredRecord)>, StoreError>;

    async fn hands_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<(TableId, AuditedHand)>, StoreError>;

    async fn hand_columns_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, HandColumns)>, StoreError>;

    async fn transfers_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<StoredTransfer>, StoreError>;

    async fn transfers_of_wallets(&self, wallets: &[WalletKey], limit: u32) -> Result<Vec<StoredTransfer>, StoreError>;

    /// Reads the log's leaves in several ranges of keys, in any order. Each comes with the position of its range.
    async fn leaves_in_ranges(
        &self,
        ranges: &[Range<Vec<u8>>],
        limit: u32,
    ) -> Result<Vec<(usize, KnownLeaf)>, StoreError>;
}

// The reads with which an audit gets the hands of all tables in the order of their IDs.
//
// IDs grow with time, so that is about the order in which the rows lie on the disk. The records of one table lie among
// those of all tables that played at the same time.

/// A hand's own row.
pub struct DealtHand {
    pub id: HandId,
    pub table: TableId,
    pub number: u64,
    pub deck: SealedDeck,
}

/// A hand that has ended, with all its rows. They never change, so it does not matter when they were read.
pub struct SweptHand {
    pub table: TableId,
    pub stored: AuditedHand,
    pub deck: SealedDeck,
    /// As [`super::log::LogAudit::hand_columns`] gives them for a hand that is not the latest of its table.
    pub columns: HandColumns,
}

#[derive(Default)]
pub struct SweptRange {
    /// In the order of their IDs. A hand is left out if it is open, or if two of its rows have the same key.
    pub hands: Vec<SweptHand>,
    /// Whether it is known that each record and result in the range belongs to one of its hands.
    pub has_no_strays: bool,
}

#[async_trait]
pub trait HandSweep: Send + Sync {
    /// Lists the hands after an ID, in the order of their IDs.
    async fn dealt_hands(&self, after: Option<HandId>, limit: u32) -> Result<Vec<DealtHand>, StoreError>;

    /// Reads the records and results of `hands`, which [`HandSweep::dealt_hands`] has listed for `after`.
    async fn read_range(&self, after: Option<HandId>, hands: Vec<DealtHand>) -> Result<SweptRange, StoreError>;

    /// Lists the ID and number of each hand that [`super::records::AuditReads::hands_of`] would return. If `after`
    /// is 0, any hands with a lower number than 1 come first.
    async fn hand_ids_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<(HandId, u64)>, StoreError>;

    /// Loads those of `tables` that exist, in any order.
    async fn tables_by_id(&self, tables: &[TableId]) -> Result<Vec<Row<TableId, StoredTable>>, StoreError>;

    /// Like [`super::records::AuditReads::strays`], but skips the rows of hands up to an ID.
    async fn strays_after(&self, after: HandId, limit: u32) -> Result<Vec<Orphan>, StoreError>;
}
