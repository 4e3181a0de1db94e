//! Implements `LogAudit`: audit queries for the signed log, the decks and the totals per currency.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use sqlx::query_as;
use sqlx::types::Uuid;

use crate::ledger::{HandId, TableId};
use crate::store::interface::audit::log::{HandColumns, TableColumns};
use crate::store::interface::log::to_bigint;
use crate::store::interface::{KnownLeaf, LogAudit, SealedDeck, StoreError, StoredLeaf, Total};
use crate::store::postgres::PostgresStore;
use crate::store::postgres::read::audit;
use crate::store::postgres::values::uuid;
use crate::store::shared::log::decode_leaves;
use crate::store::shared::log_audit::{COUNT_STREAMS, ENDS_FROM, decode_count, decode_known_leaves, split_off_tables};

const LEAVES_BY_KEY: &str = "SELECT n, leaf FROM tlog_leaves WHERE razz_leaf_key(leaf) >= $1 AND razz_leaf_key(leaf) < \
                      $2 ORDER BY razz_leaf_key(leaf) LIMIT $3";

/// Like `LEAVES_BY_KEY`, but includes the queue, which is scanned in full because it has no index on the key. Sorting
/// by the leaf's bytes also sorts by key, because a leaf begins with its key.
const LEAVES_BY_KEY_WITH_QUEUE: &str = "(SELECT n, leaf FROM tlog_leaves \
                                     WHERE razz_leaf_key(leaf) >= $1 AND razz_leaf_key(leaf) < $2 \
                                     ORDER BY razz_leaf_key(leaf) LIMIT $3) \
                                 UNION ALL SELECT NULL, leaf FROM tlog_queue WHERE leaf >= $1 AND leaf < $2 \
                                 ORDER BY leaf LIMIT $3";

#[async_trait]
impl LogAudit for PostgresStore {
    async fn first_leaves_in_range(&self, indexes: Range<u64>, limit: u32) -> Result<Vec<StoredLeaf>, StoreError> {
        let sql = "SELECT n, leaf FROM tlog_leaves WHERE n >= $1 AND n < $2 ORDER BY n LIMIT $3";
        let query = || query_as(sql).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end)).bind(i64::from(limit));
        decode_leaves(self.shares.lists.read(query).await?)
    }

    async fn leaves_by_key(
        &self,
        keys: Range<Vec<u8>>,
        with_queue: bool,
        limit: u32,
    ) -> Result<Vec<KnownLeaf>, StoreError> {
        let sql = if with_queue { LEAVES_BY_KEY_WITH_QUEUE } else { LEAVES_BY_KEY };
        let query = || query_as(sql).bind(keys.start.clone()).bind(keys.end.clone()).bind(i64::from(limit));
        Ok(decode_known_leaves(self.shares.lists.read(query).await?))
    }

    async fn queued_leaves(&self, after: i64, limit: u32) -> Result<Vec<(i64, Vec<u8>)>, StoreError> {
        let sql = "SELECT id, leaf FROM tlog_queue WHERE id > $1 ORDER BY id LIMIT $2";
        self.shares.lists.read(|| query_as(sql).bind(after).bind(i64::from(limit))).await
    }

    async fn decks_of(&self, hands: &[HandId]) -> Result<Vec<(HandId, SealedDeck)>, StoreError> {
        let ids: Vec<Uuid> = hands.iter().map(|hand| uuid(hand.0)).collect();
        let rows: Vec<(Uuid, _, _)> = self.shares.lists.read(|| audit::decks_query(&ids)).await?;
        let decks =
            rows.into_iter().map(|(hand, key_id, sealed)| (HandId(hand.into_bytes()), SealedDeck { key_id, sealed }));
        Ok(decks.collect())
    }

    async fn chip_totals_by_currency(&self) -> Result<BTreeMap<String, Total>, StoreError> {
        // Use the long timeout, because this query scans all deposits and withdrawals.
        let rows = self.shares.lists.run_slow_read(audit::totals_query()).await?;
        rows.into_iter().map(|row| Ok((row.0.clone(), audit::decode_total(row)?))).collect()
    }

    async fn count_streams(&self) -> Result<u64, StoreError> {
        Ok(decode_count(&self.shares.lists.scan_table(query_as(COUNT_STREAMS)).await?))
    }

    async fn table_columns(&self, tables: &[TableId]) -> Result<Vec<(TableId, TableColumns)>, StoreError> {
        let query = || query_as(include_str!("../read/sql/table_columns.sql")).bind(audit::table_uuids(tables));
        Ok(split_off_tables(self.shares.lists.read(query).await?))
    }

    async fn hand_columns(
        &self,
        table: TableId,
        after: (i64, HandId),
        limit: u32,
    ) -> Result<Vec<HandColumns>, StoreError> {
        self.shares.lists.read(|| audit::hand_columns_query(table, after, limit)).await
    }

    async fn hands_from_end_number(&self, first: i64, limit: u32) -> Result<Vec<(i64, Uuid)>, StoreError> {
        self.shares.lists.read(|| query_as(ENDS_FROM).bind(first).bind(i64::from(limit))).await
    }
}
