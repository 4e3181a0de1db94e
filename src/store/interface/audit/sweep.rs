//! The reads with which an audit gets the hands of all tables in the order of their IDs.
//!
//! IDs grow with time, so that is about the order in which the rows lie on the disk. The records of one table lie among
//! those of all tables that played at the same time.

use async_trait::async_trait;

use super::log::HandColumns;
use super::records::{AuditedHand, Orphan, Row};
use crate::ledger::{HandId, TableId};
use crate::store::interface::deck_keys::SealedDeck;
use crate::store::interface::error::StoreError;
use crate::store::interface::state::StoredTable;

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
