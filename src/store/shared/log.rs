//! The SQL and the rows of the signed log, and of an audit of the log and the copied columns.

use sqlx::types::Uuid;
use sqlx::{ColumnIndex, Decode, FromRow, Row, Type};

use crate::evidence::{Head, Subtree, TreeHash};
use crate::ledger::TableId;
use crate::record::{ChainedRecord, Hash, Micros};
use crate::store::interface::audit::log::{HandColumns, KnownLeaf, TableColumns};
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

/// The query for [`LogAudit::hands_from_end_number`]. The limit is in the subquery, because Postgres would otherwise
/// read all later results for each page.
pub(in crate::store) const ENDS_FROM: &str = "SELECT DISTINCT ended, hand FROM ( \
                                        SELECT ended, hand FROM hand_players WHERE ended >= $1 ORDER BY ended LIMIT $2 \
                                    ) AS page ORDER BY ended, hand";

pub(in crate::store) const COUNT_STREAMS: &str =
    "SELECT CAST(count(*) + coalesce(sum(hands), 0) + (SELECT count(*) FROM wallets) AS bigint) FROM tables";

pub(in crate::store) fn decode_count(rows: &[(i64,)]) -> u64 {
    rows.first().map_or(0, |(count,)| count.unsigned_abs())
}

/// A row with the column `table_id`, and with the columns of a `T`.
pub(in crate::store) struct TableRow<T>(Uuid, T);

impl<'r, R: Row, T: FromRow<'r, R>> FromRow<'r, R> for TableRow<T>
where
    &'static str: ColumnIndex<R>,
    Uuid: Decode<'r, R::Database> + Type<R::Database>,
{
    fn from_row(row: &'r R) -> sqlx::Result<TableRow<T>> {
        Ok(TableRow(row.try_get("table_id")?, T::from_row(row)?))
    }
}

pub(in crate::store) fn split_off_tables<T>(rows: Vec<TableRow<T>>) -> Vec<(TableId, T)> {
    rows.into_iter().map(|TableRow(table, row)| (TableId(table.into_bytes()), row)).collect()
}

/// Decodes rows that have the position of a range, and a leaf with its index. A negative index is an error, because
/// skipping the row would hide that the rows had reached their limit.
pub(in crate::store) fn decode_leaves_of_ranges(
    rows: Vec<(i64, i64, Vec<u8>)>,
) -> Result<Vec<(usize, KnownLeaf)>, StoreError> {
    let decode = |(position, index, bytes): (i64, i64, Vec<u8>)| {
        Some((position.try_into().ok()?, KnownLeaf { index: Some(index.try_into().ok()?), bytes }))
    };
    let leaves: Option<_> = rows.into_iter().map(decode).collect();
    leaves.ok_or_else(|| StoreError::Corrupt("a leaf has a negative index".to_owned()))
}

pub(in crate::store) fn decode_known_leaves(rows: Vec<(Option<i64>, Vec<u8>)>) -> Vec<KnownLeaf> {
    // Skip rows with a negative index. No checkpoint can cover them, so they are not part of the log.
    rows.into_iter()
        .filter_map(|(index, bytes)| Some(KnownLeaf { index: index.map(u64::try_from).transpose().ok()?, bytes }))
        .collect()
}

/// Implements `FromRow` for both databases, reading each field from the column of the same name.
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
