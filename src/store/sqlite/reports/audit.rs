//! The SQLite implementation of `ReportAudit`.

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::query_as;

use super::SqliteStore;
use crate::store::interface::StoreError;
use crate::store::interface::audit::reports::{ReportAudit, StoredHand, StoredOpening, StoredSeat, StoredSum, SumId};
use crate::store::shared::report_audit as audit;

#[async_trait]
impl ReportAudit for SqliteStore {
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError> {
        let (sql, texts, numbers) = audit::sums_query(after);
        let query = texts.into_iter().fold(query_as(sql), QueryAs::bind);
        let query = numbers.into_iter().fold(query, QueryAs::bind).bind(limit);
        Ok(audit::decode_sums(after, self.run_slow_read(query).await?))
    }

    async fn stored_openings(&self, first: i64, limit: u32) -> Result<Vec<StoredOpening>, StoreError> {
        self.run_slow_read(query_as(audit::OPENINGS).bind(first).bind(limit)).await
    }

    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError> {
        let rows = self.run_slow_read(query_as(audit::HANDS).bind(first).bind(limit)).await?;
        Ok(rows.into_iter().map(StoredHand::new).collect())
    }

    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError> {
        let (currency, player, index) = StoredSeat::page_key(first);
        let query = query_as(audit::SEATS).bind(currency).bind(player).bind(index);
        let rows = self.run_slow_read(query.bind(limit)).await?;
        Ok(rows.into_iter().map(StoredSeat::new).collect())
    }
}
