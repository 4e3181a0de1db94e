//! The SQLite implementation of `RowAudit`. SQLite has no queue of leaves.

use async_trait::async_trait;
use sqlx::query_as;

use super::SqliteStore;
use crate::store::interface::audit::rows::{RepeatedLeaf, RowAudit};
use crate::store::interface::tournaments::{ClockKey, StoredClock};
use crate::store::interface::{Row, StoreError};
use crate::store::shared::tournaments::{build_clock_page_query, decode_clock_page};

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
