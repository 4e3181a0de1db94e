//! The SQLite implementation of `AuditReads`.

use async_trait::async_trait;
use sqlx::sqlite::SqliteRow;
use sqlx::{FromRow, Row as _, query_as};

use super::audited_hands::{decode_hand, hands_sql};
use super::types::to_integer;
use super::{SqliteStore, orphans};
use crate::ledger::TableId;
use crate::record::Seq;
use crate::store::interface::{AuditReads, AuditedHand, Orphan, Row, StoreError, StoredRecord, StoredWallet, Total};

#[async_trait]
impl AuditReads for SqliteStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        let sql = "SELECT * FROM table_records WHERE table_id = ? AND seq > ? ORDER BY seq LIMIT ?";
        self.connection.lock().await.fetch_rows(query_as(sql).bind(table).bind(after).bind(limit)).await
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        let query =
            query_as(hands_sql("table_id = ?1 AND number > ?3")).bind(table).bind(limit).bind(to_integer(after));
        let rows = self.connection.lock().await.fetch_rows(query).await?;
        rows.into_iter().map(|row| Ok(decode_hand(row)?.1)).collect()
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        let query = query_as("SELECT * FROM wallets WHERE player > coalesce(?, '') ORDER BY player LIMIT ?");
        self.connection.lock().await.fetch_rows(query.bind(after.map(str::to_owned)).bind(limit)).await
    }

    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        orphans::find_orphans(self, limit).await
    }
}

/// A row of `total.sql`.
pub(super) struct CurrencyTotal(pub String, pub Total);

impl FromRow<'_, SqliteRow> for CurrencyTotal {
    fn from_row(row: &SqliteRow) -> Result<CurrencyTotal, sqlx::Error> {
        Ok(CurrencyTotal(row.try_get("currency")?, Total::from_row(row)?))
    }
}

impl FromRow<'_, SqliteRow> for Total {
    fn from_row(row: &SqliteRow) -> Result<Total, sqlx::Error> {
        let sum = |quotients: usize, remainders: usize| -> Result<i128, sqlx::Error> {
            let (quotients, remainders): (i64, i64) = (row.try_get(quotients)?, row.try_get(remainders)?);
            Ok(i128::from(quotients) * 1_000_000_000 + i128::from(remainders))
        };
        Ok(Total { deposited: sum(0, 1)?, in_wallets: sum(2, 3)?, at_tables: sum(4, 5)? })
    }
}
