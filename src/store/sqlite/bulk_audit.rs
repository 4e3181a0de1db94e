//! The SQLite implementation of `BulkAudit`. Each statement is passed to another thread, which takes longer than
//! reading a small table.

use std::ops::Range;

use async_trait::async_trait;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, query_as};

use super::SqliteStore;
use super::audited_hands::{decode_hand, hands_sql};
use super::log_audit::hand_columns_sql;
use super::types::to_json_list;
use crate::ledger::{TableId, WalletKey};
use crate::store::interface::{
    AuditedHand, BulkAudit, HandColumns, KnownLeaf, StoreError, StoredRecord, StoredTransfer,
};
use crate::store::shared::log_audit::{decode_leaves_of_ranges, split_off_tables};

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
