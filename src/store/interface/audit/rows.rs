//! The reads with which an audit finds rows that dealers read, but that its replays do not reach.

use async_trait::async_trait;

use super::records::Row;
use crate::store::interface::error::StoreError;
use crate::store::interface::tournaments::{ClockKey, StoredClock};

/// An encoded leaf in the queue, and the index of a leaf in the log with the same key. If there is no index, the other
/// leaf is in the queue too.
pub type RepeatedLeaf = (Vec<u8>, Option<i64>);

#[async_trait]
pub trait RowAudit: Send + Sync {
    /// Describes each kind of row whose key the audit's pages would skip, and counts such rows.
    async fn count_keys_out_of_range(&self) -> Result<Vec<(String, i64)>, StoreError>;

    /// Lists all tournament clocks by key, including those of finished tournaments.
    async fn all_clocks(
        &self,
        after: Option<ClockKey>,
        limit: u32,
    ) -> Result<Vec<Row<ClockKey, StoredClock>>, StoreError>;

    /// Lists the queued leaves whose record has another leaf. The log and the queue are read from one snapshot, so a
    /// leaf that moves between them is not listed.
    async fn repeated_leaves(&self, limit: u32) -> Result<Vec<RepeatedLeaf>, StoreError>;
}
