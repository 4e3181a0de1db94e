//! Implements `BulkAudit`. Planning a statement takes longer than reading a small table, so each reads many.

use std::ops::Range;

use async_trait::async_trait;
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, query_as};

use super::PostgresStore;
use super::read::audit::{self, TABLE_RECORD_COLUMNS, TableRecordRow, table_uuids};
use super::read::lists::TransferRow;
use crate::ledger::{TableId, WalletKey};
use crate::store::interface::{
    AuditedHand, BulkAudit, HandColumns, KnownLeaf, StoreError, StoredRecord, StoredTransfer,
};
use crate::store::shared::log_audit::{decode_leaves_of_ranges, split_off_tables};

/// The number of hands whose records one statement reads. Each record can cost a disk read, and there is a timeout.
const HANDS_PER_READ: usize = 100;

/// Returns the query for the transfers whose column `owner` is in the list `$1`. `position` numbers each owner's rows.
fn transfers_sql(owner: &str, position: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(
        "SELECT *, (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint AS at \
         FROM wallet_records WHERE {owner} = ANY ($1) AND {position} > 0 ORDER BY {owner}, {position} LIMIT $2"
    ))
}

#[async_trait]
impl BulkAudit for PostgresStore {
    async fn records_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, StoredRecord)>, StoreError> {
        let sql = format!(
            "SELECT {TABLE_RECORD_COLUMNS}, table_id FROM table_records \
             WHERE table_id = ANY ($1) AND seq > 0 ORDER BY table_id, seq LIMIT $2"
        );
        let query = || query_as(AssertSqlSafe(sql.as_str())).bind(table_uuids(tables)).bind(i64::from(limit));
        let rows = split_off_tables::<TableRecordRow>(self.shares.lists.read(query).await?);
        rows.into_iter().map(|(table, row)| Ok((table, audit::decode_table_record(row)?))).collect()
    }

    async fn hands_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<(TableId, AuditedHand)>, StoreError> {
        let sql = "SELECT hand, number, table_id FROM hands \
                   WHERE table_id = ANY ($1) AND number > 0 ORDER BY table_id, number, hand LIMIT $2";
        let rows = self.shares.lists.read(|| query_as(sql).bind(table_uuids(tables)).bind(i64::from(limit))).await?;
        let (tables, hands): (Vec<_>, Vec<_>) = split_off_tables::<(Uuid, i32)>(rows).into_iter().unzip();

        let mut audited = Vec::with_capacity(hands.len());
        for hands in hands.chunks(HANDS_PER_READ) {
            let ids: Vec<Uuid> = hands.iter().map(|(hand, _)| *hand).collect();
            let contents = self.shares.lists.read(|| audit::hand_contents_query(&ids)).await?;
            audited.extend(audit::decode_audited_hands(hands, contents)?);
        }
        Ok(tables.into_iter().zip(audited).collect())
    }

    async fn hand_columns_of_tables(
        &self,
        tables: &[TableId],
        limit: u32,
    ) -> Result<Vec<(TableId, HandColumns)>, StoreError> {
        let query = || {
            query_as(audit::hand_columns_sql("table_id = ANY ($1)")).bind(table_uuids(tables)).bind(i64::from(limit))
        };
        Ok(split_off_tables(self.shares.lists.read(query).await?))
    }

    async fn transfers_of_tables(&self, tables: &[TableId], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let query =
            || query_as(transfers_sql("table_id", "table_seq")).bind(table_uuids(tables)).bind(i64::from(limit));
        self.shares.lists.read(query).await?.into_iter().map(TransferRow::decode).collect()
    }

    async fn transfers_of_wallets(&self, wallets: &[WalletKey], limit: u32) -> Result<Vec<StoredTransfer>, StoreError> {
        let keys: Vec<String> = wallets.iter().map(|key| key.as_str().to_owned()).collect();
        let query = || query_as(transfers_sql("player", "seq")).bind(keys.clone()).bind(i64::from(limit));
        self.shares.lists.read(query).await?.into_iter().map(TransferRow::decode).collect()
    }

    async fn leaves_in_ranges(
        &self,
        ranges: &[Range<Vec<u8>>],
        limit: u32,
    ) -> Result<Vec<(usize, KnownLeaf)>, StoreError> {
        let sql = "SELECT position - 1, n, leaf \
                   FROM unnest($1::bytea[], $2::bytea[]) WITH ORDINALITY AS asked (first, until, position), LATERAL ( \
                       SELECT n, leaf FROM tlog_leaves \
                       WHERE razz_leaf_key(leaf) >= first AND razz_leaf_key(leaf) < until \
                       ORDER BY razz_leaf_key(leaf) LIMIT $3 \
                   ) AS found LIMIT $3";
        let (firsts, ends): (Vec<_>, Vec<_>) = ranges.iter().map(|keys| (keys.start.clone(), keys.end.clone())).unzip();
        let query = || query_as(sql).bind(firsts.clone()).bind(ends.clone()).bind(i64::from(limit));
        decode_leaves_of_ranges(self.shares.lists.read(query).await?)
    }
}
