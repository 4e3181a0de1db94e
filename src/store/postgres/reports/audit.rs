//! Implements `ReportAudit`: the queries with which an audit reads the stored report rows.

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::query_as;

use super::PostgresStore;
use crate::store::interface::StoreError;
use crate::store::interface::audit::reports::{ReportAudit, StoredHand, StoredOpening, StoredSeat, StoredSum, SumId};
use crate::store::shared::report_audit as audit;

#[async_trait]
impl ReportAudit for PostgresStore {
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError> {
        let query = || {
            let (sql, texts, numbers) = audit::sums_query(after);
            let query = texts.into_iter().fold(query_as(sql), QueryAs::bind);
            numbers.into_iter().fold(query, QueryAs::bind).bind(i64::from(limit))
        };
        Ok(audit::decode_sums(after, self.shares.lists.read_in_index_order(query).await?))
    }

    async fn stored_openings(&self, first: i64, limit: u32) -> Result<Vec<StoredOpening>, StoreError> {
        self.shares.lists.read_in_index_order(|| query_as(audit::OPENINGS).bind(first).bind(i64::from(limit))).await
    }

    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError> {
        let query = || query_as(audit::HANDS).bind(first).bind(i64::from(limit));
        Ok(self.shares.lists.read_in_index_order(query).await?.into_iter().map(StoredHand::new).collect())
    }

    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError> {
        let (currency, player, index) = StoredSeat::page_key(first);
        let query = || {
            query_as(audit::SEATS).bind(currency.to_owned()).bind(player.to_owned()).bind(index).bind(i64::from(limit))
        };
        let rows = self.shares.lists.read_in_index_order(query).await?;
        Ok(rows.into_iter().map(StoredSeat::new).collect())
    }
}
