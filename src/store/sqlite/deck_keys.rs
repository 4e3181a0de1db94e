//! The SQLite implementation of `DeckKeys`.

use std::collections::BTreeMap;

use async_trait::async_trait;
use serde_json::Value;
use sqlx::sqlite::SqliteRow;
use sqlx::{FromRow, Row as _, query_as};

use super::SqliteStore;
use crate::ledger::HandId;
use crate::store::interface::{DeckKeys, ResealedDeck, SealedDeck, StoreError, StoredDeck};

#[async_trait]
impl DeckKeys for SqliteStore {
    async fn decks(&self, after: Option<HandId>, limit: u32) -> Result<Vec<StoredDeck>, StoreError> {
        let sql = "SELECT hands.*, tables.hand = hands.hand AND tables.hand_open AS in_use \
                   FROM hands JOIN tables ON tables.id = hands.table_id \
                   WHERE hands.hand > coalesce(?, x'') ORDER BY hands.hand LIMIT ?";
        self.connection.lock().await.fetch_rows(query_as(sql).bind(after).bind(limit)).await
    }

    async fn reseal_decks(&self, decks: &[ResealedDeck]) -> Result<u64, StoreError> {
        // The unary `+` makes the planner find each hand by its ID.
        let sql = "UPDATE hands SET key_id = unhex(value->>3), sealed = unhex(value->>4) FROM json_each(?) \
                   WHERE hand = unhex(value->>0) AND +key_id = unhex(value->>1) AND sealed = unhex(value->>2) \
                   RETURNING hand";
        let to_row = |ResealedDeck { hand, old, new }: &ResealedDeck| {
            [&hand.0[..], &old.key_id, &old.sealed, &new.key_id, &new.sealed].map(hex::encode).to_vec()
        };
        let rows = decks.iter().map(to_row).collect::<Value>().to_string();
        let changed: Vec<(HandId,)> = self.connection.lock().await.fetch_rows(query_as(sql).bind(rows)).await?;
        Ok(changed.len() as u64)
    }

    async fn keys_in_use(&self) -> Result<Vec<(Vec<u8>, u64)>, StoreError> {
        let sql = "SELECT key_id, count(*) FROM tables JOIN hands ON hands.hand = tables.hand \
                   WHERE hand_open GROUP BY key_id ORDER BY key_id";
        self.connection.lock().await.fetch_rows(query_as(sql)).await
    }

    async fn old_keys(&self) -> Result<BTreeMap<Vec<u8>, bool>, StoreError> {
        let query = query_as("SELECT key_id, retired_at IS NOT NULL FROM old_keys");
        let keys: Vec<(Vec<u8>, bool)> = self.connection.lock().await.fetch_rows(query).await?;
        Ok(keys.into_iter().collect())
    }

    async fn retire_key(&self, key_id: &[u8]) -> Result<(), StoreError> {
        let mut connection = self.connection.lock().await;
        let sql = "SELECT EXISTS (SELECT 1 FROM hands WHERE key_id = ?1), \
                          EXISTS (SELECT 1 FROM old_keys WHERE key_id = ?1)";
        match connection.fetch_rows(query_as(sql).bind(key_id)).await?.first() {
            Some((true, _)) => return Err(StoreError::KeyNeeded),
            Some((false, true)) => {}
            _ => return Err(StoreError::KeyUnknown),
        }
        let sql = "UPDATE old_keys SET retired_at = CAST(unixepoch('subsec') * 1000000 AS INTEGER) \
                   WHERE key_id = ? AND retired_at IS NULL RETURNING retired_at";
        let _: Vec<(i64,)> = connection.fetch_rows(query_as(sql).bind(key_id)).await?;
        Ok(())
    }
}

impl FromRow<'_, SqliteRow> for StoredDeck {
    fn from_row(row: &SqliteRow) -> Result<StoredDeck, sqlx::Error> {
        Ok(StoredDeck {
            hand: row.try_get("hand")?,
            table: row.try_get("table_id")?,
            number: row.try_get("number")?,
            in_use: row.try_get("in_use")?,
            deck: SealedDeck::from_row(row)?,
        })
    }
}
