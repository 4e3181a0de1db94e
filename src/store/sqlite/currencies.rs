//! Finds the currencies. Each SQL condition repeats the expression of the index that it should use.

use async_trait::async_trait;
use serde_json::json;
use sqlx::query_as;

use super::SqliteStore;
use crate::ledger::POOL_IN_KEY;
use crate::store::interface::{CurrencyLists, CurrencyUse, StoreError};

/// Steps from each name to the next one in the index.
const NAMES: &str = "\
    WITH RECURSIVE of_wallets (name) AS ( \
        SELECT '' UNION ALL SELECT ( \
            SELECT substr(player, instr(player, ' ') + 1) FROM wallets \
            WHERE instr(player, ' ') > 0 AND substr(player, instr(player, ' ') + 1) > name ORDER BY 1 LIMIT 1 \
        ) FROM of_wallets WHERE name IS NOT NULL \
    ), of_tables (name) AS ( \
        SELECT '' UNION ALL SELECT (SELECT currency FROM tables WHERE currency > name ORDER BY 1 LIMIT 1) \
        FROM of_tables WHERE name IS NOT NULL \
    ) \
    SELECT name FROM of_wallets WHERE name <> '' UNION SELECT name FROM of_tables WHERE name <> ''";

const USES: &str = "\
    SELECT asked.value, CASE asked.value \
        WHEN '' THEN EXISTS (SELECT 1 FROM wallets WHERE instr(player, ' ') = 0) \
        ELSE EXISTS ( \
            SELECT 1 FROM wallets \
            WHERE instr(player, ' ') > 0 AND substr(player, instr(player, ' ') + 1) = asked.value \
        ) \
    END, CASE asked.value \
        WHEN '' THEN EXISTS (SELECT 1 FROM tables WHERE currency = '') \
        ELSE (SELECT count(*) FROM (SELECT 1 FROM tables WHERE currency = asked.value LIMIT ?2)) \
    END, EXISTS (SELECT 1 FROM wallets WHERE player = ?3 || ' ' || asked.value) \
    FROM json_each(?1) AS asked";

const FIRST_RECORDS: &str = "\
    SELECT asked.value, coalesce((SELECT bytes FROM table_records WHERE table_id = first.id AND seq = 1), x'') \
    FROM json_each(?1) AS asked CROSS JOIN tables AS first \
    WHERE first.id IN (SELECT id FROM tables WHERE currency = asked.value ORDER BY created_at, id LIMIT ?2)";

const IN_PLAY: &str = "SELECT currency, sum(bank - rake) FROM tables WHERE hand_open GROUP BY +currency";

#[async_trait]
impl CurrencyLists for SqliteStore {
    async fn currency_names(&self) -> Result<Vec<String>, StoreError> {
        let rows: Vec<(String,)> = self.read_list_page(query_as(NAMES)).await?;
        Ok(rows.into_iter().map(|(name,)| name).collect())
    }

    async fn currency_uses(&self, names: &[String], limit: u32) -> Result<Vec<CurrencyUse>, StoreError> {
        let query = query_as(USES).bind(json!(names).to_string()).bind(limit).bind(POOL_IN_KEY);
        let rows = self.read_list_page(query).await?;
        Ok(rows.into_iter().map(CurrencyUse::from_row).collect())
    }

    async fn first_table_records(&self, names: &[String], limit: u32) -> Result<Vec<(String, Vec<u8>)>, StoreError> {
        self.read_list_page(query_as(FIRST_RECORDS).bind(json!(names).to_string()).bind(limit)).await
    }

    async fn chips_in_play(&self) -> Result<Vec<(String, u64)>, StoreError> {
        self.read_list_page(query_as(IN_PLAY)).await
    }
}
