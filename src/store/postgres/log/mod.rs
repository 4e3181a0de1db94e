//! The signed log in Postgres, and the queries that audit it, the decks and the totals per currency.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use sqlx::query_as;
use sqlx::types::Uuid;

use super::PostgresStore;
use super::link::pool::TypedQuery;
use super::values::uuid;
use crate::evidence::{Subject, Subtree};
use crate::ledger::{HandId, TableId};
use crate::store::interface::audit::log::{HandColumns, TableColumns};
use crate::store::interface::log::to_bigint;
use crate::store::interface::{
    HeadUpdate, KnownLeaf, LinkedRecord, LogAudit, LogStore, SealedDeck, StoreError, StoredLeaf, StoredLog, Total,
};
use crate::store::postgres::read::audit;
use crate::store::shared::log::{
    COUNT_STREAMS, ENDS_FROM, LinkedRow, decode_count, decode_known_leaves, decode_leaves, decode_linked_records,
    decode_state, decode_subtrees, split_off_tables,
};

#[async_trait]
impl LogStore for PostgresStore {
    async fn read_log_state(&self) -> Result<StoredLog, StoreError> {
        decode_state(self.shares.log.read(|| query_as(include_str!("state.sql"))).await?.pop())
    }

    async fn append_queued_leaves(&self, limit: u32) -> Result<u64, StoreError> {
        let query = query_as("SELECT razz_tlog_append($1::integer)").bind(i64::from(limit));
        let moved: Option<(i64,)> = self.shares.log.write(query).await?.pop();
        Ok(moved.map_or(0, |(moved,)| moved.unsigned_abs()))
    }

    async fn update_head(&self, from: &StoredLog, to: &HeadUpdate) -> Result<bool, StoreError> {
        let subtrees = || to.subtrees.iter();
        let query: TypedQuery<(i64,)> = query_as(include_str!("advance.sql"))
            .bind(from.epoch.0)
            .bind(to_bigint(from.head.size))
            .bind(from.checkpoint.clone())
            .bind(to_bigint(to.head.size))
            .bind(to.head.root.0.to_vec())
            .bind(to.checkpoint.clone())
            .bind(subtrees().map(|subtree| i64::from(subtree.level)).collect::<Vec<_>>())
            .bind(subtrees().map(|subtree| to_bigint(subtree.index)).collect::<Vec<_>>())
            .bind(subtrees().map(|subtree| subtree.hash.0.to_vec()).collect::<Vec<_>>());
        Ok(!self.shares.log.write(query).await?.is_empty())
    }

    async fn reset_tree(&self) -> Result<(), StoreError> {
        self.shares.log.write(query_as::<_, ()>(include_str!("reset.sql"))).await.map(drop)
    }

    async fn leaves(&self, indexes: Range<u64>) -> Result<Vec<StoredLeaf>, StoreError> {
        let sql = "SELECT n, leaf FROM tlog_leaves WHERE n >= $1 AND n < $2 ORDER BY n";
        decode_leaves(
            self.shares.log.read(|| query_as(sql).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end))).await?,
        )
    }

    async fn subtrees(&self, level: u32, indexes: Range<u64>) -> Result<Vec<Subtree>, StoreError> {
        let sql = "SELECT n, hash FROM tlog_hashes WHERE level = $1 AND n >= $2 AND n < $3 ORDER BY n";
        let query = || query_as(sql).bind(i64::from(level)).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end));
        decode_subtrees(level, self.shares.log.read(query).await?)
    }

    async fn find_leaves(&self, subject: &Subject) -> Result<Vec<StoredLeaf>, StoreError> {
        // `n + 0` keeps the planner from scanning the whole log in primary key order.
        let sql = "SELECT n, leaf FROM tlog_leaves WHERE razz_leaf_key(leaf) = $1 ORDER BY n + 0";
        decode_leaves(self.shares.log.read(|| query_as(sql).bind(subject.key())).await?)
    }

    async fn load_subject_records(&self, subjects: &[Subject]) -> Result<Vec<Option<LinkedRecord>>, StoreError> {
        decode_linked_records(subjects.len(), self.shares.log.read(|| records_query(subjects)).await?)
    }
}

fn records_query(subjects: &[Subject]) -> TypedQuery<LinkedRow> {
    let rows = subjects.iter().map(|subject| match subject {
        Subject::Hand { .. } => (None, None, 0),
        Subject::Table { table, seq } => (Some(uuid(table.0)), None, to_bigint(seq.0)),
        Subject::Wallet { key, seq } => (None, Some(key.as_str().to_owned()), to_bigint(seq.0)),
    });
    let (tables, players, seqs): (Vec<_>, Vec<_>, Vec<_>) = rows.collect();
    query_as(include_str!("records.sql")).bind(tables).bind(players).bind(seqs)
}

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
