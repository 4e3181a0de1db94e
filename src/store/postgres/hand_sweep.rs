//! Implements `HandSweep`.

use async_trait::async_trait;
use sqlx::query_as;
use sqlx::types::Uuid;

use super::PostgresStore;
use super::read::{audit, state};
use super::values::{from_i32, to_i32, uuid};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::{ChainedRecord, Hash, Seq};
use crate::store::interface::{
    AuditedHand, DealtHand, HandColumns, HandSweep, Orphan, Row, SealedDeck, StoreError, StoredRecord, StoredTable,
    SweptHand, SweptRange,
};

const HANDS: &str = "SELECT hand, table_id, number, key_id, sealed FROM hands WHERE hand >= $1 ORDER BY hand LIMIT $2";
const RESULTS: &str = include_str!("read/sql/swept_results.sql");
const RECORDS: &str = include_str!("read/sql/swept_records.sql");
const LAST_END: &str = "SELECT coalesce(pg_sequence_last_value('hand_ends'), 0) \
                        WHERE has_sequence_privilege('hand_ends', 'SELECT, USAGE')";

/// The most rows that a read returns for each hand of a range, on average. Without a limit, the rows of many deleted
/// hands could fill the memory.
const ROWS_PER_HAND: usize = 100;

/// The rows of a range: their number, the columns of a fixed size of each, and the other column of each.
type PackedRows = (i64, Vec<u8>, Vec<u8>);

/// Calls `add` with each row's hand, its further columns of a fixed size, and its other column. `SIZE` includes the
/// hand and the other column's length. Returns `None` unless all rows are complete and `add` accepts them.
fn unpack<const SIZE: usize>(
    (count, fixed, variable): &PackedRows,
    mut add: impl FnMut(u128, &[u8], &[u8]) -> Option<()>,
) -> Option<()> {
    let (rows, mut variable) = (fixed.as_chunks::<SIZE>().0, &variable[..]);
    for mut row in rows.iter().map(|row| &row[..]) {
        let (hand, length) = (u128::from_be_bytes(take(&mut row)?), u32::from_be_bytes(take(&mut row)?));
        add(hand, row, variable.split_off(..length as usize)?)?;
    }
    (i64::try_from(rows.len()) == Ok(*count) && variable.is_empty()).then_some(())
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

/// Sorts the rows of a range by their hands. Returns `None` if any is damaged.
fn assemble_range(
    hands: Vec<DealtHand>,
    [results, records]: &[PackedRows; 2],
    last_end: Option<i64>,
) -> Option<SweptRange> {
    let ids: Vec<u128> = hands.iter().map(|hand| u128::from_be_bytes(hand.id.0)).collect();
    // The last entry collects the rows that belong to no hand.
    let mut rows: Vec<HandRows> = (0..=hands.len()).map(|_| HandRows::default()).collect();
    let position_of = |hand: u128| ids.binary_search(&hand).unwrap_or(ids.len());

    unpack::<54>(results, |hand, mut columns, player| {
        let seat = i16::from_be_bytes(take(&mut columns)?);
        let [put_in, won, rake, ended] = [(); 4].map(|()| take(&mut columns).map(i64::from_be_bytes));
        let HandRows { results, ends, .. } = &mut rows[position_of(hand)];
        results.push(audit::decode_result(seat, str::from_utf8(player).ok()?, [put_in?, won?, rake?]).ok()?);
        let ended = ended?;
        *ends = Some(ends.map_or((ended, ended), |(lowest, highest)| (lowest.min(ended), highest.max(ended))));
        Some(())
    })?;
    unpack::<64>(records, |hand, mut columns, bytes| {
        let seq = Seq(from_i32(i32::from_be_bytes(take(&mut columns)?)).ok()?);
        let stored_at = audit::decode_binary_time(take(&mut columns)?);
        let record = ChainedRecord { seq, hash: Hash(take(&mut columns)?), bytes: bytes.to_vec() };
        rows[position_of(hand)].records.push(StoredRecord { record, stored_at, request: None });
        Some(())
    })?;

    let has_no_strays = rows.pop().is_some_and(|strays| strays.records.is_empty() && strays.results.is_empty());
    let hands = rows.into_iter().zip(hands).filter_map(|(rows, hand)| rows.into_hand(hand, last_end)).collect();
    Some(SweptRange { hands, has_no_strays })
}

/// Returns the first ID of the range that begins after `after`.
fn first_id(after: Option<HandId>) -> Option<Uuid> {
    after.map_or(Some(Uuid::nil()), |hand| audit::next_id(uuid(hand.0)))
}

/// The rows of one hand, in the order in which they were read.
#[derive(Default)]
struct HandRows {
    records: Vec<StoredRecord>,
    results: Vec<PlayerResult>,
    /// The lowest and the highest value of `ended`.
    ends: Option<(i64, i64)>,
}

impl HandRows {
    /// Returns `None` if the hand is open, or if two of its rows have the same key.
    fn into_hand(self, DealtHand { id, table, number, deck }: DealtHand, last_end: Option<i64>) -> Option<SweptHand> {
        let HandRows { mut records, mut results, ends } = self;
        let (min_ended, max_ended) = Some(ends?).unzip();
        records.sort_unstable_by_key(|stored| stored.record.seq);
        results.sort_unstable_by_key(|result| result.seat);

        let has_unique_keys = records.is_sorted_by(|one, next| one.record.seq < next.record.seq)
            && results.is_sorted_by(|one, next| one.seat < next.seat);
        let (hand, stored) = (uuid(id.0), AuditedHand { id, number, records, results });
        let columns =
            HandColumns { hand, number: number.cast_signed(), wake_after: None, min_ended, max_ended, last_end };
        has_unique_keys.then_some(SweptHand { table, stored, deck, columns })
    }
}

#[async_trait]
impl HandSweep for PostgresStore {
    async fn dealt_hands(&self, after: Option<HandId>, limit: u32) -> Result<Vec<DealtHand>, StoreError> {
        let Some(first) = first_id(after) else { return Ok(Vec::new()) };
        let rows = self.shares.lists.read_in_index_order(|| query_as(HANDS).bind(first).bind(i64::from(limit))).await?;
        let decode = |(hand, table, number, key_id, sealed): (Uuid, Uuid, i32, _, _)| {
            let (id, table) = (HandId(hand.into_bytes()), TableId(table.into_bytes()));
            Ok(DealtHand { id, table, number: from_i32(number)?, deck: SealedDeck { key_id, sealed } })
        };
        rows.into_iter().map(decode).collect()
    }

    async fn read_range(&self, after: Option<HandId>, hands: Vec<DealtHand>) -> Result<SweptRange, StoreError> {
        let Some((first, last)) = first_id(after).zip(hands.last()) else { return Ok(SweptRange::default()) };
        let (pool, last) = (&self.shares.lists, uuid(last.id.0));
        let limit = i64::try_from(ROWS_PER_HAND * (hands.len() + 10)).unwrap_or(i64::MAX);

        // The order matters. A hand's results are committed with its last record, so a hand that has results in the
        // first read has all its records in the second. And the counter must cover every end that was read.
        let mut packed = <[PackedRows; 2]>::default();
        for (rows, sql) in packed.iter_mut().zip([RESULTS, RECORDS]) {
            match pool.read_in_disk_order(|| query_as(sql).bind(first).bind(last).bind(limit)).await {
                // A column may have another type, or the rows may be too large. The replays then read them.
                Err(StoreError::Unusable(_)) => return Ok(SweptRange::default()),
                read => *rows = read?.pop().unwrap_or_default(),
            }
        }
        let last_end = pool.read(|| query_as::<_, (i64,)>(LAST_END)).await?.pop().map(|(last,)| last);

        let is_complete = packed.iter().all(|(count, ..)| *count < limit);
        Ok(if is_complete { assemble_range(hands, &packed, last_end) } else { None }.unwrap_or_default())
    }

    async fn hand_ids_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<(HandId, u64)>, StoreError> {
        let sql = "SELECT hand, number FROM hands WHERE table_id = $1 AND number >= $2 ORDER BY number, hand LIMIT $3";
        let first = if after == 0 { i32::MIN } else { to_i32(after.saturating_add(1)) };
        let query = || query_as::<_, (Uuid, i32)>(sql).bind(uuid(table.0)).bind(first).bind(i64::from(limit));
        let rows = self.shares.lists.read(query).await?;
        rows.into_iter().map(|(hand, number)| Ok((HandId(hand.into_bytes()), from_i32(number)?))).collect()
    }

    async fn tables_by_id(&self, tables: &[TableId]) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        let rows = self.shares.lists.read(|| state::tables_by_id_query(tables)).await?;
        Ok(rows.into_iter().map(state::TableRow::into_keyed_row).collect())
    }

    async fn strays_after(&self, after: HandId, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        audit::find_orphans(&self.shares.lists, first_id(Some(after)), limit).await
    }
}
