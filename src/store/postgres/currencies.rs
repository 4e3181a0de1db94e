//! Finds the currencies. Each SQL condition repeats the expression of the index that it should use, and each `ORDER BY`
//! keeps the planner from scanning the table instead.

use async_trait::async_trait;
use sqlx::query_as;

use super::PostgresStore;
use crate::ledger::POOL_IN_KEY;
use crate::store::interface::{CurrencyLists, CurrencyUse, StoreError};

/// Steps from each name to the next one in the index.
const NAMES: &str = "\
    WITH RECURSIVE of_wallets (name) AS ( \
        SELECT ''::text UNION ALL SELECT ( \
            SELECT split_part(player, ' ', 2) FROM wallets \
            WHERE strpos(player, ' ') > 0 AND split_part(player, ' ', 2) > name ORDER BY 1 LIMIT 1 \
        ) FROM of_wallets WHERE name IS NOT NULL \
    ), of_tables (name) AS ( \
        SELECT ''::text UNION ALL SELECT ( \
            SELECT currency FROM tables WHERE currency <> '' AND currency > name ORDER BY 1 LIMIT 1 \
        ) FROM of_tables WHERE name IS NOT NULL \
    ) \
    SELECT name FROM of_wallets WHERE name <> '' UNION SELECT name FROM of_tables WHERE name <> ''";

const USES: &str = "\
    SELECT name, CASE name \
        WHEN '' THEN (SELECT player FROM wallets WHERE strpos(player, ' ') = 0 ORDER BY player LIMIT 1) IS NOT NULL \
        ELSE coalesce(( \
            SELECT split_part(player, ' ', 2) FROM wallets \
            WHERE strpos(player, ' ') > 0 AND split_part(player, ' ', 2) >= name ORDER BY 1 LIMIT 1 \
        ) = name, false) \
    END, CASE name \
        WHEN '' THEN (SELECT count(*) FROM (SELECT FROM tables WHERE currency = '' LIMIT 1) AS first) \
        ELSE (SELECT count(*) FROM ( \
            SELECT FROM tables WHERE currency = name AND currency <> '' ORDER BY created_at, id LIMIT $2 \
        ) AS first) \
    END, (SELECT true FROM wallets WHERE player = $3 || ' ' || name) IS NOT NULL \
    FROM unnest($1::text[]) AS name";

const FIRST_RECORDS: &str = "\
    SELECT name, coalesce((SELECT bytes FROM table_records WHERE table_id = first.id AND seq = 1), '') \
    FROM unnest($1::text[]) AS name, LATERAL ( \
        SELECT id FROM tables WHERE currency = name AND currency <> '' ORDER BY created_at, id LIMIT $2 \
    ) AS first";

const IN_PLAY: &str = "\
    SELECT currency, least(sum(bank - rake), 9e18)::bigint FROM tables \
    WHERE NOT closed AND hand_open GROUP BY currency";

#[async_trait]
impl CurrencyLists for PostgresStore {
    async fn currency_names(&self) -> Result<Vec<String>, StoreError> {
        let rows: Vec<(String,)> = self.shares.lists.read_in_index_order(|| query_as(NAMES)).await?;
        Ok(rows.into_iter().map(|(name,)| name).collect())
    }

    async fn currency_uses(&self, names: &[String], limit: u32) -> Result<Vec<CurrencyUse>, StoreError> {
        let query = || query_as(USES).bind(names.to_vec()).bind(i64::from(limit)).bind(POOL_IN_KEY);
        Ok(self.shares.lists.read_in_index_order(query).await?.into_iter().map(CurrencyUse::from_row).collect())
    }

    async fn first_table_records(&self, names: &[String], limit: u32) -> Result<Vec<(String, Vec<u8>)>, StoreError> {
        let query = || query_as(FIRST_RECORDS).bind(names.to_vec()).bind(i64::from(limit));
        self.shares.lists.read_in_index_order(query).await
    }

    async fn chips_in_play(&self) -> Result<Vec<(String, u64)>, StoreError> {
        let rows: Vec<(String, i64)> = self.pool.read(|| query_as(IN_PLAY)).await?;
        Ok(rows.into_iter().map(|(name, chips)| (name, chips.unsigned_abs())).collect())
    }
}
