//! Implements `LogStore`, the storage of the signed log, for Postgres.

mod audit;

use std::ops::Range;

use async_trait::async_trait;
use sqlx::query_as;

use super::PostgresStore;
use super::link::pool::TypedQuery;
use super::values::uuid;
use crate::evidence::{Subject, Subtree};
use crate::store::interface::log::to_bigint;
use crate::store::interface::{HeadUpdate, LinkedRecord, LogStore, StoreError, StoredLeaf, StoredLog};
use crate::store::shared::log::{LinkedRow, decode_leaves, decode_linked_records, decode_state, decode_subtrees};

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
