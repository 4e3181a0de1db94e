//! Storage for the signed log. The database creates each leaf in the transaction that stores its record.

use std::ops::Range;

use async_trait::async_trait;

use super::error::StoreError;
use super::state::Epoch;
use crate::evidence::{Head, Subject, Subtree};
use crate::record::{ChainedRecord, Hash, Micros};

/// A snapshot of the log's state.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredLog {
    /// The epoch in which the state was read.
    pub epoch: Epoch,
    /// The size and root hash of the Merkle tree over the leaves that have been hashed so far.
    pub head: Head,
    /// The latest checkpoint. It may cover a smaller tree than `head`.
    pub checkpoint: Option<String>,
    /// The number of leaves in the log, including those not yet hashed. It is computed as the highest index plus one.
    pub leaves: u64,
    /// Whether any leaves are waiting in the queue.
    pub has_queued: bool,
}

impl StoredLog {
    /// Whether nothing has been logged or signed yet.
    pub(crate) const fn is_empty(&self) -> bool {
        self.checkpoint.is_none() && self.head.size == 0 && self.leaves == 0 && !self.has_queued
    }
}

/// A stored leaf of the signed log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredLeaf {
    /// The leaf's zero-based index in the log.
    pub index: u64,
    /// The encoded [`crate::evidence::Leaf`].
    pub bytes: Vec<u8>,
}

/// The update to store after more leaves have been hashed into the tree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HeadUpdate {
    /// The new size and root hash of the tree.
    pub head: Head,
    /// The checkpoint for the new head. `None` keeps the stored checkpoint.
    pub checkpoint: Option<String>,
    /// The subtrees that the new leaves complete.
    pub subtrees: Vec<Subtree>,
}

/// A record with the previous record's hash, so that its hash can be recomputed from its bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LinkedRecord {
    /// The previous record's hash, or zeros if there is no previous record or its hash is invalid.
    pub previous: Hash,
    /// The record's sequence number, hash and bytes.
    pub record: ChainedRecord,
    /// When the record was stored.
    pub stored_at: Micros,
}

/// Access to a database's signed log. A read may return fewer rows than requested, because the database owner can
/// delete rows.
#[async_trait]
pub trait LogStore: Send + Sync {
    /// Reads the current state of the log.
    async fn read_log_state(&self) -> Result<StoredLog, StoreError>;

    /// Moves up to `limit` leaves from the queue to the end of the log, and returns the number moved. Moves nothing
    /// while another dealer is appending.
    async fn append_queued_leaves(&self, limit: u32) -> Result<u64, StoreError>;

    /// Stores the `HeadUpdate`, provided that the stored epoch, tree size and checkpoint still match `from`. Returns
    /// whether the update was stored.
    async fn update_head(&self, from: &StoredLog, to: &HeadUpdate) -> Result<bool, StoreError>;

    /// Discards the tree's hashes and renumbers the leaves without gaps, but keeps the checkpoint. Only the owner may
    /// call this.
    async fn reset_tree(&self) -> Result<(), StoreError>;

    /// Reads the leaves in `indexes`, in order.
    async fn leaves(&self, indexes: Range<u64>) -> Result<Vec<StoredLeaf>, StoreError>;

    /// Reads the stored subtrees in `indexes` at one level, in order.
    async fn subtrees(&self, level: u32, indexes: Range<u64>) -> Result<Vec<Subtree>, StoreError>;

    /// Finds the leaves whose key is the [`Subject::key`] of `subject`, in order. An intact log has at most one such
    /// leaf.
    async fn find_leaves(&self, subject: &Subject) -> Result<Vec<StoredLeaf>, StoreError>;

    /// Loads the table or wallet record of each subject. The result has `None` where the record is missing or the
    /// subject is a hand.
    async fn load_subject_records(&self, subjects: &[Subject]) -> Result<Vec<Option<LinkedRecord>>, StoreError>;
}

/// Converts a number to a query parameter, saturating at `i64::MAX`. No stored number is that large, so the result is
/// unaffected.
pub(in crate::store) fn to_bigint(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}
