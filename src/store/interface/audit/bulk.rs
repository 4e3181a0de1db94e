//! The reads with which an audit gets the rows of many small tables or wallets at once.

use std::ops::Range;

use async_trait::async_trait;

use super::log::{HandColumns, KnownLeaf};
use super::records::{AuditedHand, StoredRecord, StoredTransfer};
use crate::ledger::{TableId, WalletKey};
use crate::store::interface::error::StoreError;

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
