//! Implements the reads of many rows at once that only an audit needs: `BulkAudit`, `HandSweep` and `RowAudit`.
//! Planning a statement takes longer than reading a small table, so each reads many.

use std::ops::Range;

use async_trait::async_trait;
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, query_as};

use super::PostgresStore;
use super::read::audit::{TABLE_RECORD_COLUMNS, TableRecordRow, table_uuids};
use super::read::lists::TransferRow;
use super::read::{audit, state};
use super::values::{from_i32, to_i32, uuid};
use crate::ledger::{HandId, PlayerResult, TableId, WalletKey};
use crate::record::{ChainedRecord, Hash, Seq};
use crate::store::interface::audit::rows::{RepeatedLeaf, RowAudit};
use crate::store::interface::tournaments::{ClockKey, StoredClock};
use crate::store::interface::{
    AuditedHand, BulkAudit, DealtHand, HandColumns, HandSweep, KnownLeaf, Orphan, Row, SealedDeck, StoreError,
    StoredRecord, StoredTable, StoredTransfer, SweptHand, SweptRange,
};
use crate::store::shared::log::{decode_leaves_of_ranges, split_off_tables};
use crate::store::shared::tournaments::{build_clock_page_query, decode_clock_page};

/// The number of hands whose records one statement reads. Each record can cost a disk read, and there is a timeout.
const HANDS_PER_READ: usize = 100;

/// Returns the query for the transfers whose column `owner` is in the list `$1`. `position` numbers each owner's rows.
fn transfers_sql(owner: &str, position: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(
        "SELECT *, (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint AS at \
         FROM wallet_records WHERE {owner} = ANY ($1) AND {position} > 0 ORDER BY {owner}, {position} LIMIT $2"
    ))
}

#[async_trait]
impl BulkAudit for PostgresStore {
    async fn records_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, StoredRecord)>, StoreError> {
        let sql = format!(
            "SELECT {TABLE_RECORD_COLUMNS}, table_id FROM table_records \
             WHERE table_id = ANY ($1) AND seq > 0 ORDER BY table_id, seq LIMIT $2"
        );
        let query = || query_as(AssertSqlSafe(sql.as_str())).bind(table_uuids(tables)).bind(i64::from(limit));
        let rows = split_off_tables::<TableRecordRow>(self.shares.lists.read(query).await?);
        rows.into_iter().map(|(table, row)| Ok((table, audit::decode_table_record(row)?))).collect()
    }

    async fn hands_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<(TableId, AuditedHand)>, StoreError> {
        let sql = "SELECT hand, number, table_id FROM hands \
                   WHERE table_id = ANY ($1) AND number > 0 ORDER BY table_id, number, hand LIMIT $2";
        let rows = self.shares.lists.read(|| query_as(sql).bind(table_uuids(tables)).bind(i64::from(limit))).await?;
        let (tables, hands): (Vec<_>, Vec<_>) = split_off_tables::<(Uuid, i32)>(rows).into_iter().unzip();

        let mut audited = Vec::with_capacity(hands.len());
        for hands in hands.chunks(HANDS_PER_READ) {
            let ids: Vec<Uuid> = hands.iter().map(|(hand, _)| *hand).collect();
            let contents = self.shares.lists.read(|| audit::hand_contents_query(&ids)).await?;
            audited.extend(audit::decode_audited_hands(hands, contents)?);
        }
        Ok(tables.into_iter().zip(audited).collect())
    }

    async fn hand_columns_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, HandColumns)>, StoreError> {
        let query = || {
            query_as(audit::hand_columns_sql("table_id = ANY ($1)")).bind(table_uuids(tables)).bind(i64::from(limit))
        };
        Ok(split_off_tables(self.shares.lists.read(query).await?))
    }

    async fn transfers_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let query =
            || query_as(transfers_sql("table_id", "table_seq")).bind(table_uuids(tables)).bind(i64::from(limit));
        self.shares.lists.read(query).await?.into_iter().map(TransferRow::decode).collect()
    }

    async fn transfers_of_wallets(&self, wallets: &[WalletKey], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let keys: Vec<String> = wallets.iter().map(|key| key.as_str().to_owned()).collect();
        let query = || query_as(transfers_sql("player", "seq")).bind(keys.clone()).bind(i64::from(limit));
        self.shares.lists.read(query).await?.into_iter().map(TransferRow::decode).collect()
    }

    async fn leaves_in_ranges(
        &self,
        ranges: &[Range<Vec<u8>>],
        limit: u32,
    ) -> Result<Vec<(usize, KnownLeaf)>, StoreError> {
        let sql = "SELECT position - 1, n, leaf \
                   FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY AS asked (first, until, position), LATERAL ( \
                       SELECT n, leaf FROM tlog_leaves \
                       WHERE razz_leaf_key(leaf) >= first AND razz_leaf_key(leaf) < until \
                       ORDER BY razz_leaf_key(leaf) LIMIT $3 \
                   ) AS found LIMIT $3";
        let (firsts, ends): (Vec<_>, Vec<_>) = ranges.iter().map(|keys| (keys.start.clone(), keys.end.clone())).unzip();
        let query = || query_as(sql).bind(firsts.clone()).bind(ends.clone()).bind(i64::from(limit));
        decode_leaves_of_ranges(self.shares.lists.read(query).await?)
    }
}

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

const KEYS_OUT_OF_RANGE: &str = "\
    SELECT 'leaves with a negative index', count(*) FROM tlog_leaves WHERE n < 0 \
    UNION ALL SELECT 'queued leaves with a negative id', count(*) FROM tlog_queue WHERE id < 0";

/// A leaf of fewer than two bytes has no key. The audit reports it as unreadable.
const REPEATED_LEAVES: &str = "\
    SELECT leaf, logged FROM ( \
        SELECT id, leaf, row_number() OVER (PARTITION BY key ORDER BY id) AS nth, \
            (SELECT min(n + 0) FROM tlog_leaves AS log WHERE razz_leaf_key(log.leaf) = key) AS logged \
        FROM (SELECT id, leaf, razz_leaf_key(leaf) AS key FROM tlog_queue WHERE length(leaf) > 1 OFFSET 0) AS queued \
    ) AS found WHERE nth > 1 OR logged IS NOT NULL ORDER BY id LIMIT $1";

#[async_trait]
impl RowAudit for PostgresStore {
    async fn count_keys_out_of_range(&self) -> Result<Vec<(String, i64)>, StoreError> {
        self.shares.lists.read(|| query_as(KEYS_OUT_OF_RANGE)).await
    }

    async fn all_clocks(
        &self,
        after: Option<ClockKey>,
        limit: u32,
    ) -> Result<Vec<Row<ClockKey, StoredClock>>, StoreError> {
        let (currency, start) = after.unzip();
        let select =
            || query_as(build_clock_page_query("play_stop")).bind(currency.clone()).bind(start).bind(i64::from(limit));
        Ok(decode_clock_page(self.shares.lists.read(select).await?))
    }

    async fn repeated_leaves(&self, limit: u32) -> Result<Vec<RepeatedLeaf>, StoreError> {
        // The queue is long if no dealer has hashed the log for a while.
        self.shares.lists.run_slow_read(query_as(REPEATED_LEAVES).bind(i64::from(limit))).await
    }
}
