//! The SQLite implementation of `LogAudit`. SQLite has no queue of leaves.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use serde_json::Value;
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, query_as};

use super::SqliteStore;
use super::audit_reads::CurrencyTotal;
use super::types::to_json_list;
use crate::ledger::{HandId, TableId};
use crate::store::interface::audit::log::{HandColumns, TableColumns};
use crate::store::interface::log::to_bigint;
use crate::store::interface::{KnownLeaf, LogAudit, SealedDeck, StoreError, StoredLeaf, Total};
use crate::store::shared::log::decode_leaves;
use crate::store::shared::log_audit::{COUNT_STREAMS, ENDS_FROM, decode_count, decode_known_leaves, split_off_tables};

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
