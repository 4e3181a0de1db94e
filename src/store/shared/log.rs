//! Decodes the rows of the signed log.

use crate::evidence::{Head, Subtree, TreeHash};
use crate::record::{ChainedRecord, Hash, Micros};
use crate::store::interface::log::{LinkedRecord, StoredLeaf, StoredLog};
use crate::store::interface::{Epoch, StoreError};

/// The columns of the log's state: size, root, checkpoint, leaf count, whether leaves are queued, and epoch.
pub(in crate::store) type StateRow = (i64, Vec<u8>, Option<String>, i64, bool, i64);

pub(in crate::store) fn decode_state(row: Option<StateRow>) -> Result<StoredLog, StoreError> {
    let missing = || StoreError::Corrupt("the head of the log is missing".to_owned());
    let (size, root, checkpoint, leaves, has_queued, epoch) = row.ok_or_else(missing)?;
    let head = Head { size: decode_number(size)?, root: TreeHash(decode_hash(root)?) };
    Ok(StoredLog { epoch: Epoch(epoch), head, checkpoint, leaves: decode_number(leaves)?, has_queued })
}

pub(in crate::store) fn decode_leaves(rows: Vec<(i64, Vec<u8>)>) -> Result<Vec<StoredLeaf>, StoreError> {
    rows.into_iter().map(|(index, bytes)| Ok(StoredLeaf { index: decode_number(index)?, bytes })).collect()
}

pub(in crate::store) fn decode_subtrees(level: u32, rows: Vec<(i64, Vec<u8>)>) -> Result<Vec<Subtree>, StoreError> {
    rows.into_iter()
        .map(|(index, root)| Ok(Subtree { level, index: decode_number(index)?, hash: TreeHash(decode_hash(root)?) }))
        .collect()
}

/// The columns of a `LinkedRecord`. The first is the position of its subject in the request. The others are the
/// sequence number, hash, bytes, previous hash and time stored.
pub(in crate::store) type LinkedRow = (i64, i64, Vec<u8>, Vec<u8>, Option<Vec<u8>>, i64);

pub(in crate::store) fn decode_linked_records(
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

fn decode_number(stored: i64) -> Result<u64, StoreError> {
    u64::try_from(stored).map_err(|_| StoreError::Corrupt(format!("the number {stored} in the log is negative")))
}

fn decode_hash(bytes: Vec<u8>) -> Result<[u8; 32], StoreError> {
    bytes.try_into().map_err(|_| StoreError::Corrupt("a stored hash does not have 32 bytes".to_owned()))
}
