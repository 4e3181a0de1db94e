//! The Postgres implementation of `RowAudit`.

use async_trait::async_trait;
use sqlx::query_as;

use super::PostgresStore;
use crate::store::interface::audit::rows::{RepeatedLeaf, RowAudit};
use crate::store::interface::tournaments::{ClockKey, StoredClock};
use crate::store::interface::{Row, StoreError};
use crate::store::shared::tournaments::{build_clock_page_query, decode_clock_page};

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
