//! Storage for the signed log. The database creates each leaf in the transaction that stores its record.

use std::ops::Range;

use async_trait::async_trait;

use super::{Epoch, StoreError};
use crate::evidence::{Head, Subject, Subtree, TreeHash};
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

/// The columns of the log's state: size, root, checkpoint, leaf count, whether leaves are queued, and epoch.
pub(super) type StateRow = (i64, Vec<u8>, Option<String>, i64, bool, i64);

pub(super) fn decode_state(row: Option<StateRow>) -> Result<StoredLog, StoreError> {
    let missing = || StoreError::Corrupt("the head of the log is missing".to_owned());
    let (size, root, checkpoint, leaves, has_queued, epoch) = row.ok_or_else(missing)?;
    let head = Head { size: decode_number(size)?, root: TreeHash(decode_hash(root)?) };
    Ok(StoredLog { epoch: Epoch(epoch), head, checkpoint, leaves: decode_number(leaves)?, has_queued })
}

pub(super) fn decode_leaves(rows: Vec<(i64, Vec<u8>)>) -> Result<Vec<StoredLeaf>, StoreError> {
    rows.into_iter().map(|(index, bytes)| Ok(StoredLeaf { index: decode_number(index)?, bytes })).collect()
}

pub(super) fn decode_subtrees(level: u32, rows: Vec<(i64, Vec<u8>)>) -> Result<Vec<Subtree>, StoreError> {
    rows.into_iter()
        .map(|(index, root)| Ok(Subtree { level, index: decode_number(index)?, hash: TreeHash(decode_hash(root)?) }))
        .collect()
}

/// The columns of a `LinkedRecord`. The first is the position of its subject in the request. The others are the
/// sequence number, hash, bytes, previous hash and time stored.
pub(super) type LinkedRow = (i64, i64, Vec<u8>, Vec<u8>, Option<Vec<u8>>, i64);

pub(super) fn decode_linked_records(
    count: usize,
    rows: Vec<LinkedRow>,
) -> Result<Vec<Option<LinkedRecord>>, StoreError> {
    let mut records = vec![None; count];
    for (position, seq, record_hash, bytes, previous, at) in rows {
        let previous = previous.and_then(|bytes| decode_hash(bytes).ok()).map_or_else(Hash::default, Hash);
        let record = ChainedRecord {
            seq: crate::record::Seq(decode_number(seq)?),
            hash: Hash(decode_hash(record_hash)?),
            bytes,
        };
        if let Some(slot) = usize::try_from(position).ok().and_then(|position| records.get_mut(position)) {
            *slot = Some(LinkedRecord { previous, record, stored_at: Micros(at) });
        }
    }
    Ok(records)
}

/// Converts a number to a query parameter, saturating at `i64::MAX`. No stored number is that large, so the result is
/// unaffected.
pub(super) fn to_bigint(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

fn decode_number(stored: i64) -> Result<u64, StoreError> {
    u64::try_from(stored).map_err(|_| StoreError::Corrupt(format!("the number {stored} in the log is negative")))
}

fn decode_hash(bytes: Vec<u8>) -> Result<[u8; 32], StoreError> {
    bytes.try_into().map_err(|_| StoreError::Corrupt("a stored hash does not have 32 bytes".to_owned()))
}
