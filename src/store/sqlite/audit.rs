//! The reads with which an audit checks the records, the log and the other rows in SQLite.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use serde_json::{Value, json};
use sqlx::sqlite::SqliteRow;
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, FromRow, Row as _, query_as};

use super::SqliteStore;
use super::rows::{to_integer, to_json_list};
use crate::engine::{Chips, PlayerId, Seat};
use crate::ledger::{HandId, PlayerResult, TableId, WalletKey};
use crate::record::{ChainedRecord, Hash, Micros, Seq};
use crate::store::interface::audit::log::{HandColumns, TableColumns};
use crate::store::interface::audit::rows::{RepeatedLeaf, RowAudit};
use crate::store::interface::log::to_bigint;
use crate::store::interface::tournaments::{ClockKey, StoredClock};
use crate::store::interface::{
    AuditReads, AuditedHand, BulkAudit, KnownLeaf, LogAudit, Orphan, Row, SealedDeck, StoreError, StoredLeaf,
    StoredRecord, StoredTransfer, StoredWallet, Total,
};
use crate::store::shared::log::{
    COUNT_STREAMS, ENDS_FROM, decode_count, decode_known_leaves, decode_leaves, decode_leaves_of_ranges,
    split_off_tables,
};
use crate::store::shared::tournaments::{build_clock_page_query, decode_clock_page};

#[async_trait]
impl AuditReads for SqliteStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        let sql = "SELECT * FROM table_records WHERE table_id = ? AND seq > ? ORDER BY seq LIMIT ?";
        self.connection.lock().await.fetch_rows(query_as(sql).bind(table).bind(after).bind(limit)).await
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        let query =
            query_as(hands_sql("table_id = ?1 AND number > ?3")).bind(table).bind(limit).bind(to_integer(after));
        let rows = self.connection.lock().await.fetch_rows(query).await?;
        rows.into_iter().map(|row| Ok(decode_hand(row)?.1)).collect()
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        let query = query_as("SELECT * FROM wallets WHERE player > coalesce(?, '') ORDER BY player LIMIT ?");
        self.connection.lock().await.fetch_rows(query.bind(after.map(str::to_owned)).bind(limit)).await
    }

    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        find_orphans(self, limit).await
    }
}

/// A row of `total.sql`.
pub(super) struct CurrencyTotal(pub String, pub Total);

impl FromRow<'_, SqliteRow> for CurrencyTotal {
    fn from_row(row: &SqliteRow) -> Result<CurrencyTotal, sqlx::Error> {
        Ok(CurrencyTotal(row.try_get("currency")?, Total::from_row(row)?))
    }
}

impl FromRow<'_, SqliteRow> for Total {
    fn from_row(row: &SqliteRow) -> Result<Total, sqlx::Error> {
        let sum = |quotients: usize, remainders: usize| -> Result<i128, sqlx::Error> {
            let (quotients, remainders): (i64, i64) = (row.try_get(quotients)?, row.try_get(remainders)?);
            Ok(i128::from(quotients) * 1_000_000_000 + i128::from(remainders))
        };
        Ok(Total { deposited: sum(0, 1)?, in_wallets: sum(2, 3)?, at_tables: sum(4, 5)? })
    }
}

/// The columns of `audited_hands.sql`.
pub(super) type HandRow = (TableId, HandId, u64, Vec<u8>, String);

/// Returns the query for the hands that meet a condition. `?2` is the limit.
pub(super) fn hands_sql(hands: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(include_str!("audited_hands.sql"), hands = hands))
}

pub(super) fn decode_hand(
    (table, id, number, records, results): HandRow,
) -> Result<(TableId, AuditedHand), StoreError> {
    let damaged = |what| StoreError::Corrupt(format!("hand {number} has {what} with an invalid column"));
    let mut records = decode_records(&records).ok_or_else(|| damaged("a record"))?;
    let mut results = decode_results(&results).ok_or_else(|| damaged("a result"))?;

    // An aggregate function may see its rows in any order.
    records.sort_unstable_by_key(|stored| stored.record.seq);
    results.sort_unstable_by_key(|result| result.seat);
    Ok((table, AuditedHand { id, number, records, results }))
}

/// Decodes concatenated records. Each has four numbers that end with a space, and then its hash and its bytes.
fn decode_records(mut rest: &[u8]) -> Option<Vec<StoredRecord>> {
    let mut records = Vec::new();
    while !rest.is_empty() {
        let (seq, stored_at) = (Seq(take_number(&mut rest)?), Micros(take_number(&mut rest)?));
        let [hash_length, length]: [usize; 2] = [take_number(&mut rest)?, take_number(&mut rest)?];
        let hash = Hash(rest.split_off(..hash_length)?.try_into().ok()?);
        let record = ChainedRecord { seq, hash, bytes: rest.split_off(..length)?.to_vec() };
        records.push(StoredRecord { record, stored_at, request: None });
    }
    Some(records)
}

fn take_number<T: std::str::FromStr>(rest: &mut &[u8]) -> Option<T> {
    let length = rest.iter().position(|byte| *byte == b' ')?;
    let with_space = rest.split_off(..=length)?;
    str::from_utf8(&with_space[..length]).ok()?.parse().ok()
}

fn decode_results(json: &str) -> Option<Vec<PlayerResult>> {
    let rows: Vec<(u8, String, i64, i64, i64)> = serde_json::from_str(json).ok()?;
    let decode = |(seat, player, put_in, won, rake): (u8, String, i64, i64, i64)| {
        let (seat, player) = (Seat::new(seat)?, PlayerId::new(&player)?);
        Some(PlayerResult { player, seat, put_in: Chips::new(put_in)?, won: Chips::new(won)?, rake: Chips::new(rake)? })
    };
    rows.into_iter().map(decode).collect()
}

// The SQLite implementation of `BulkAudit`. Each statement is passed to another thread, which takes longer than
// reading a small table.

/// The condition that a row belongs to a table in the list `?1`.
const IS_LISTED: &str = "table_id IN (SELECT unhex(value) FROM json_each(?1))";

/// The key expression must match that of the index `tlog_keys`.
const LEAVES: &str = "SELECT asked.key, n, leaf FROM json_each(?1) AS asked CROSS JOIN ( \
                          SELECT n, leaf, substr(leaf, 1, 10 + unicode(CAST(substr(leaf, 2, 1) AS TEXT))) AS leaf_key \
                          FROM tlog_leaves \
                      ) WHERE leaf_key >= unhex(value->>0) AND leaf_key < unhex(value->>1) LIMIT ?2";

#[async_trait]
impl BulkAudit for SqliteStore {
    async fn records_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, StoredRecord)>, StoreError> {
        let sql = format!("SELECT * FROM table_records WHERE {IS_LISTED} AND seq > 0 ORDER BY table_id, seq LIMIT ?2");
        let query = query_as(AssertSqlSafe(sql)).bind(to_json_list(tables)).bind(limit);
        Ok(split_off_tables(self.run_slow_read(query).await?))
    }

    async fn hands_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<(TableId, AuditedHand)>, StoreError> {
        let query = query_as(hands_sql(&format!("{IS_LISTED} AND number > 0"))).bind(to_json_list(tables)).bind(limit);
        self.run_slow_read(query).await?.into_iter().map(decode_hand).collect()
    }

    async fn hand_columns_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, HandColumns)>, StoreError> {
        let query = query_as(hand_columns_sql(IS_LISTED)).bind(to_json_list(tables)).bind(limit);
        Ok(split_off_tables(self.run_slow_read(query).await?))
    }

    async fn transfers_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let sql = format!(
            "SELECT * FROM wallet_records WHERE {IS_LISTED} AND table_seq > 0 ORDER BY table_id, table_seq LIMIT ?2"
        );
        self.run_slow_read(query_as(AssertSqlSafe(sql)).bind(to_json_list(tables)).bind(limit)).await
    }

    async fn transfers_of_wallets(&self, wallets: &[WalletKey], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let sql = "SELECT * FROM wallet_records WHERE player IN (SELECT value FROM json_each(?1)) AND seq > 0 \
                   ORDER BY player, seq LIMIT ?2";
        let keys: Value = wallets.iter().map(WalletKey::as_str).collect();
        self.run_slow_read(query_as(sql).bind(keys.to_string()).bind(limit)).await
    }

    async fn leaves_in_ranges(
        &self,
        ranges: &[Range<Vec<u8>>],
        limit: u32,
    ) -> Result<Vec<(usize, KnownLeaf)>, StoreError> {
        let ranges: Value =
            ranges.iter().map(|keys| json!([hex::encode(&keys.start), hex::encode(&keys.end)])).collect();
        decode_leaves_of_ranges(self.run_slow_read(query_as(LEAVES).bind(ranges.to_string()).bind(limit)).await?)
    }
}

// The SQLite implementation of `LogAudit`. SQLite has no queue of leaves.

/// Selects leaves by key. The key expression must match that of the index `tlog_keys`.
const LEAVES_BY_KEY: &str = "SELECT n, leaf FROM ( \
                          SELECT n, leaf, substr(leaf, 1, 10 + unicode(CAST(substr(leaf, 2, 1) AS TEXT))) AS key \
                          FROM tlog_leaves \
                      ) WHERE key >= ? AND key < ? ORDER BY key LIMIT ?";

/// Returns the query for the audited columns of the hands that meet a condition. `?2` is the limit.
pub(super) fn hand_columns_sql(hands: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(include_str!("hand_columns.sql"), hands = hands))
}

#[async_trait]
impl LogAudit for SqliteStore {
    async fn first_leaves_in_range(&self, indexes: Range<u64>, limit: u32) -> Result<Vec<StoredLeaf>, StoreError> {
        let sql = "SELECT n, leaf FROM tlog_leaves WHERE n >= ? AND n < ? ORDER BY n LIMIT ?";
        let query = query_as(sql).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end)).bind(limit);
        decode_leaves(self.run_slow_read(query).await?)
    }

    async fn leaves_by_key(
        &self,
        keys: Range<Vec<u8>>,
        _with_queue: bool,
        limit: u32,
    ) -> Result<Vec<KnownLeaf>, StoreError> {
        let query = query_as(LEAVES_BY_KEY).bind(keys.start).bind(keys.end).bind(limit);
        Ok(decode_known_leaves(self.run_slow_read(query).await?))
    }

    async fn queued_leaves(&self, _after: i64, _limit: u32) -> Result<Vec<(i64, Vec<u8>)>, StoreError> {
        Ok(Vec::new())
    }

    async fn decks_of(&self, hands: &[HandId]) -> Result<Vec<(HandId, SealedDeck)>, StoreError> {
        let sql = "SELECT hand, key_id, sealed FROM json_each(?) CROSS JOIN hands ON hand = unhex(value)";
        let requested = hands.iter().map(|hand| hex::encode(hand.0)).collect::<Value>().to_string();
        let rows = self.run_slow_read(query_as(sql).bind(requested)).await?;
        Ok(rows.into_iter().map(|(hand, key_id, sealed)| (hand, SealedDeck { key_id, sealed })).collect())
    }

    async fn chip_totals_by_currency(&self) -> Result<BTreeMap<String, Total>, StoreError> {
        let rows = self.run_slow_read(query_as(include_str!("total.sql"))).await?;
        Ok(rows.into_iter().map(|CurrencyTotal(currency, total)| (currency, total)).collect())
    }

    async fn count_streams(&self) -> Result<u64, StoreError> {
        Ok(decode_count(&self.run_slow_read(query_as(COUNT_STREAMS)).await?))
    }

    async fn table_columns(&self, tables: &[TableId]) -> Result<Vec<(TableId, TableColumns)>, StoreError> {
        let query = query_as(include_str!("table_columns.sql")).bind(to_json_list(tables));
        Ok(split_off_tables(self.run_slow_read(query).await?))
    }

    async fn hand_columns(
        &self,
        table: TableId,
        after: (i64, HandId),
        limit: u32,
    ) -> Result<Vec<HandColumns>, StoreError> {
        let query = query_as(hand_columns_sql("table_id = ?1 AND number >= ?3 AND (number > ?3 OR hand > ?4)"));
        self.run_slow_read(query.bind(table).bind(limit).bind(after.0).bind(after.1)).await
    }

    async fn hands_from_end_number(&self, first: i64, limit: u32) -> Result<Vec<(i64, Uuid)>, StoreError> {
        self.run_slow_read(query_as(ENDS_FROM).bind(first).bind(limit)).await
    }
}

// The SQLite implementation of `RowAudit`. SQLite has no queue of leaves.

const FIRST_SCHEMA_WITH_CLOCKS: i64 = 18;
const FIRST_SCHEMA_WITH_STOPS: i64 = 22;

#[async_trait]
impl RowAudit for SqliteStore {
    async fn count_keys_out_of_range(&self) -> Result<Vec<(String, i64)>, StoreError> {
        self.run_slow_read(query_as(include_str!("keys_out_of_range.sql"))).await
    }

    async fn all_clocks(
        &self,
        after: Option<ClockKey>,
        limit: u32,
    ) -> Result<Vec<Row<ClockKey, StoredClock>>, StoreError> {
        // An audit reads an older file without migrating it.
        let schema = self.run_slow_read(query_as::<_, (i64,)>("SELECT max(version) FROM _sqlx_migrations")).await?;
        let play_stop = match schema[..] {
            [(..FIRST_SCHEMA_WITH_CLOCKS,)] => return Ok(Vec::new()),
            [(FIRST_SCHEMA_WITH_CLOCKS..FIRST_SCHEMA_WITH_STOPS,)] => "0",
            _ => "play_stop",
        };

        let (currency, start) = after.unzip();
        let select = query_as(build_clock_page_query(play_stop)).bind(currency).bind(start).bind(limit);
        Ok(decode_clock_page(self.run_slow_read(select).await?))
    }

    async fn repeated_leaves(&self, _limit: u32) -> Result<Vec<RepeatedLeaf>, StoreError> {
        Ok(Vec::new())
    }
}

// Finds rows that belong to no hand, table or wallet. The service never leaves such rows, so they indicate an outside
// change to the file.

/// Selects the last hand of the next chunk to search. A chunk has about 20,000 records, and other callers can use the
/// connection between chunks.
const SELECT_STEP_END: &str =
    "SELECT hand FROM hand_records WHERE hand > coalesce(?1, x'') ORDER BY hand LIMIT 1 OFFSET 20000";

/// The searches for orphaned hand data, as (description, missing parent, query). Each query selects at most `?3` hands
/// after `?1` and up to `?2`.
const HAND_SEARCHES: [(&str, &str, &str); 3] = [
    (
        "records",
        "hand",
        "SELECT DISTINCT hand FROM hand_records AS found \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM hands WHERE hands.hand = found.hand) LIMIT ?3",
    ),
    (
        "results",
        "hand",
        "SELECT DISTINCT hand FROM hand_players AS found \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM hands WHERE hands.hand = found.hand) LIMIT ?3",
    ),
    (
        "deck",
        "table",
        "SELECT hand FROM hands \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?3",
    ),
];

/// The searches for tables that have records or transfers but do not exist. Each query returns at most `?1` IDs.
const TABLE_SEARCHES: [(&str, &str); 2] = [
    (
        "records",
        "SELECT DISTINCT table_id FROM table_records \
         WHERE NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?1",
    ),
    (
        "transfers",
        "SELECT DISTINCT table_id FROM wallet_records \
         WHERE table_id IS NOT NULL AND NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?1",
    ),
];

/// The searches for transfers whose wallet is missing, or whose sequence number is below 1. Each query returns at most
/// `?1` wallet keys.
const WALLET_SEARCHES: [(&str, &str, &str); 2] = [
    (
        "transfers",
        "wallet",
        "SELECT DISTINCT player FROM wallet_records AS found \
         WHERE NOT EXISTS (SELECT 1 FROM wallets WHERE wallets.player = found.player) LIMIT ?1",
    ),
    ("transfers before record 1", "chain", "SELECT DISTINCT player FROM wallet_records WHERE seq < 1 LIMIT ?1"),
];

/// Finds orphaned rows, at most `limit` of each kind.
pub(super) async fn find_orphans(store: &SqliteStore, limit: u32) -> Result<Vec<Orphan>, StoreError> {
    let mut strays = Vec::new();
    for (what, missing, sql) in HAND_SEARCHES {
        let hands = find_orphaned_hands(store, sql, limit).await?;
        strays.extend(hands.into_iter().map(|hand| Orphan { what: format!("{what} of hand {hand}"), missing }));
    }
    for (what, sql) in TABLE_SEARCHES {
        let tables: Vec<(TableId,)> = store.run_slow_read(query_as(sql).bind(limit)).await?;
        for (table,) in tables {
            strays.push(Orphan { what: format!("{what} of table {table}"), missing: "table" });
        }
    }
    for (what, missing, sql) in WALLET_SEARCHES {
        let keys: Vec<(String,)> = store.run_slow_read(query_as(sql).bind(limit)).await?;
        strays.extend(keys.into_iter().map(|(key,)| Orphan { what: format!("{what} of {key}"), missing }));
    }
    Ok(strays)
}

async fn find_orphaned_hands(store: &SqliteStore, sql: &'static str, limit: u32) -> Result<Vec<HandId>, StoreError> {
    let mut found = Vec::new();
    let mut after = None;
    loop {
        let next: Option<(HandId,)> = store.run_slow_read(query_as(SELECT_STEP_END).bind(after)).await?.pop();
        let next = next.map(|(hand,)| hand);
        let query = query_as(sql).bind(after).bind(next).bind(limit);
        found.extend(store.run_slow_read(query).await?.into_iter().map(|(hand,): (HandId,)| hand));
        if next.is_none() || found.len() >= limit as usize {
            found.truncate(limit as usize);
            return Ok(found);
        }
        after = next;
    }
}
