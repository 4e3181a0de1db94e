//! The signed log in SQLite. Triggers append leaves immediately, so there is no queue.

use std::ops::Range;

use async_trait::async_trait;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, SqliteConnection, query, query_as, raw_sql};

use super::SqliteStore;
use super::connection::begin_write;
use super::error::to_store_error;
use super::rows::EPOCH;
use crate::evidence::{Subject, Subtree};
use crate::store::interface::log::to_bigint;
use crate::store::interface::{HeadUpdate, LinkedRecord, LogStore, StoreError, StoredLeaf, StoredLog};
use crate::store::shared::log::{decode_leaves, decode_linked_records, decode_state, decode_subtrees};

#[async_trait]
impl LogStore for SqliteStore {
    async fn read_log_state(&self) -> Result<StoredLog, StoreError> {
        let sql = "SELECT size, root, checkpoint, (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves), false, ? \
                   FROM tlog_head WHERE one = 1";
        decode_state(self.connection.lock().await.fetch_rows(query_as(sql).bind(EPOCH.0)).await?.pop())
    }

    async fn append_queued_leaves(&self, _limit: u32) -> Result<u64, StoreError> {
        Ok(0)
    }

    async fn update_head(&self, from: &StoredLog, to: &HeadUpdate) -> Result<bool, StoreError> {
        let mut connection = self.connection.lock().await;
        let advanced = try_update_head(connection.get_or_reconnect().await?, from, to).await.map_err(to_store_error);
        if advanced.as_ref().is_err_and(StoreError::is_outage) {
            connection.disconnect().await;
        }
        advanced
    }

    async fn reset_tree(&self) -> Result<(), StoreError> {
        reset(self.connection.lock().await.get_or_reconnect().await?).await.map_err(to_store_error)
    }

    async fn leaves(&self, indexes: Range<u64>) -> Result<Vec<StoredLeaf>, StoreError> {
        let sql = "SELECT n, CAST(leaf AS BLOB) FROM tlog_leaves WHERE n >= ? AND n < ? ORDER BY n";
        decode_leaves(
            self.read_list_page(query_as(sql).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end))).await?,
        )
    }

    async fn subtrees(&self, level: u32, indexes: Range<u64>) -> Result<Vec<Subtree>, StoreError> {
        let sql = "SELECT n, hash FROM tlog_hashes WHERE level = ? AND n >= ? AND n < ? ORDER BY n";
        let query = query_as(sql).bind(level).bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end));
        decode_subtrees(level, self.read_list_page(query).await?)
    }

    async fn find_leaves(&self, subject: &Subject) -> Result<Vec<StoredLeaf>, StoreError> {
        // The expression must match that of the index `tlog_keys`.
        let sql = "SELECT n, leaf FROM tlog_leaves \
                   WHERE substr(leaf, 1, 10 + unicode(CAST(substr(leaf, 2, 1) AS TEXT))) = ? ORDER BY n";
        decode_leaves(self.connection.lock().await.fetch_rows(query_as(sql).bind(subject.key())).await?)
    }

    async fn load_subject_records(&self, subjects: &[Subject]) -> Result<Vec<Option<LinkedRecord>>, StoreError> {
        let subject_to_json = |subject: &Subject| match subject {
            Subject::Hand { .. } => json!([]),
            Subject::Table { table, seq } => json!([hex::encode(table.0), null, to_bigint(seq.0)]),
            Subject::Wallet { key, seq } => json!([null, hex::encode(key.as_str()), to_bigint(seq.0)]),
        };
        let requested = subjects.iter().map(subject_to_json).collect::<Value>().to_string();
        decode_linked_records(
            subjects.len(),
            self.read_list_page(query_as(include_str!("log_records.sql")).bind(requested)).await?,
        )
    }
}

/// Resets the log. SQLite cannot disable a trigger, so the triggers that protect the log are dropped and recreated.
async fn reset(conn: &mut SqliteConnection) -> Result<(), sqlx::Error> {
    let mut transaction = begin_write(conn).await?;
    let sql = "SELECT group_concat(format('DROP TRIGGER \"%w\";', name), ''), group_concat(sql || ';', '') \
               FROM sqlite_schema WHERE type = 'trigger' AND tbl_name GLOB 'tlog_*'";
    let (drop, create): (Option<String>, Option<String>) = query_as(sql).fetch_one(&mut *transaction).await?;
    let script = [&drop.unwrap_or_default(), include_str!("log_reset.sql"), &create.unwrap_or_default()].concat();
    raw_sql(AssertSqlSafe(script)).execute(&mut *transaction).await?;
    transaction.commit().await
}

async fn try_update_head(conn: &mut SqliteConnection, from: &StoredLog, to: &HeadUpdate) -> Result<bool, sqlx::Error> {
    let mut transaction = begin_write(conn).await?;
    let sql = "UPDATE tlog_head SET size = ?, root = ?, checkpoint = coalesce(?, checkpoint) \
               WHERE size = ? AND checkpoint IS ?";
    let update = query(sql).bind(to_bigint(to.head.size)).bind(&to.head.root.0[..]).bind(&to.checkpoint);
    let update = update.bind(to_bigint(from.head.size)).bind(&from.checkpoint);
    if update.execute(&mut *transaction).await?.rows_affected() == 0 {
        return transaction.rollback().await.map(|()| false);
    }
    for Subtree { level, index, hash } in &to.subtrees {
        let insert = query("INSERT INTO tlog_hashes (level, n, hash) VALUES (?, ?, ?)");
        insert.bind(level).bind(to_bigint(*index)).bind(&hash.0[..]).execute(&mut *transaction).await?;
    }
    transaction.commit().await.map(|()| true)
}
