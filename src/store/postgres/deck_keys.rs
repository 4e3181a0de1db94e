//! Implements `DeckKeys`: lists and reseals encrypted decks, and retires their keys.

use std::collections::BTreeMap;

use async_trait::async_trait;
use sqlx::types::Uuid;

use super::PostgresStore;
use super::link::pool::TypedQuery;
use super::link::waits;
use super::read::hand_lists::check_partitions_exist;
use super::values::{from_i32, uuid};
use crate::ledger::{HandId, TableId};
use crate::store::interface::months::ALL_HANDS;
use crate::store::interface::{DeckKeys, ResealedDeck, SealedDeck, StoreError, StoredDeck};

/// The hand's ID, table and number, the key ID, the sealed deck, and whether the hand is open.
type DeckRow = (Uuid, Uuid, i32, Vec<u8>, Vec<u8>, bool);

fn stored_decks_query(after: Option<HandId>, limit: u32) -> TypedQuery<DeckRow> {
    let sql = "SELECT hands.hand, table_id, number, key_id, sealed, \
                   coalesce(hand_open AND tables.hand = hands.hand, false) \
               FROM hands LEFT JOIN tables ON id = table_id WHERE hands.hand > $1 ORDER BY hands.hand LIMIT $2";
    sqlx::query_as(sql).bind(after.map_or(Uuid::nil(), |hand| uuid(hand.0))).bind(i64::from(limit))
}

fn decode_deck((hand, table, number, key_id, sealed, in_use): DeckRow) -> Result<StoredDeck, StoreError> {
    let hand = HandId(hand.into_bytes());
    let table = TableId(table.into_bytes());
    Ok(StoredDeck { hand, table, number: from_i32(number)?, in_use, deck: SealedDeck { key_id, sealed } })
}

/// Builds the statement that replaces sealed decks, and counts them.
fn reseal_query(decks: &[ResealedDeck]) -> TypedQuery<(i64,)> {
    let hands: Vec<Uuid> = decks.iter().map(|deck| uuid(deck.hand.0)).collect();
    let (first, last) = (hands.iter().min().copied(), hands.iter().max().copied());
    let column = |bytes: fn(&ResealedDeck) -> &Vec<u8>| decks.iter().map(bytes).cloned().collect::<Vec<_>>();
    sqlx::query_as(include_str!("reseal.sql"))
        .bind(hands)
        .bind(column(|deck| &deck.old.key_id))
        .bind(column(|deck| &deck.old.sealed))
        .bind(column(|deck| &deck.new.key_id))
        .bind(column(|deck| &deck.new.sealed))
        .bind(first)
        .bind(last)
}

#[async_trait]
impl DeckKeys for PostgresStore {
    async fn decks(&self, after: Option<HandId>, limit: u32) -> Result<Vec<StoredDeck>, StoreError> {
        let page = self.pool.read(|| stored_decks_query(after, limit)).await?;
        // An empty page tells the caller that there are no more decks, so check that no partition is missing.
        if page.is_empty() {
            check_partitions_exist(&self.pool, ALL_HANDS).await?;
        }
        page.into_iter().map(decode_deck).collect()
    }

    async fn reseal_decks(&self, decks: &[ResealedDeck]) -> Result<u64, StoreError> {
        let count = self.pool.write(reseal_query(decks)).await?.first().map_or(0, |(count,)| count.unsigned_abs());
        if count < decks.len() as u64 {
            let old_keys = self.old_keys().await?;
            if decks.iter().any(|deck| old_keys.get(&deck.new.key_id) == Some(&true)) {
                return Err(StoreError::KeyRetired);
            }
        }
        Ok(count)
    }

    async fn keys_in_use(&self) -> Result<Vec<(Vec<u8>, u64)>, StoreError> {
        let sql = "SELECT key_id, count(*) FROM tables JOIN hands ON hands.hand = tables.hand \
                   WHERE hand_open AND NOT closed GROUP BY key_id ORDER BY key_id";
        let rows: Vec<(Vec<u8>, i64)> = self.shares.lists.read(|| sqlx::query_as(sql)).await?;
        Ok(rows.into_iter().map(|(key, count)| (key, count.unsigned_abs())).collect())
    }

    async fn old_keys(&self) -> Result<BTreeMap<Vec<u8>, bool>, StoreError> {
        Ok(self.pool.read(|| sqlx::query_as("SELECT key_id, retired FROM deck_keys")).await?.into_iter().collect())
    }

    /// Retires the key without locking `hands`, so that dealing can continue. If no deck is sealed with the key, sets
    /// the key's `retired` flag. Then waits for deals that began before the flag was set, and searches the decks again.
    async fn retire_key(&self, key_id: &[u8]) -> Result<(), StoreError> {
        // Decks in a missing partition might still need the key.
        check_partitions_exist(&self.pool, ALL_HANDS).await?;
        if self.is_key_needed(key_id).await? {
            // Clear the `retired` flag, in case an earlier attempt set it and was then interrupted.
            return self.cancel_retirement(key_id).await;
        }
        let retire_sql = "UPDATE deck_keys SET retired = true WHERE key_id = $1 RETURNING 1::bigint";
        if self.pool.write(sqlx::query_as::<_, (i64,)>(retire_sql).bind(key_id.to_vec())).await?.is_empty() {
            return Err(StoreError::KeyUnknown);
        }
        waits::wait_for_writers(&self.pool, "hands").await?;
        if self.is_key_needed(key_id).await? { self.cancel_retirement(key_id).await } else { Ok(()) }
    }
}

impl PostgresStore {
    /// Clears the `retired` flag of a key that decks still need, and returns `KeyNeeded`.
    async fn cancel_retirement(&self, key_id: &[u8]) -> Result<(), StoreError> {
        let sql = "UPDATE deck_keys SET retired = false WHERE key_id = $1 RETURNING 1::bigint";
        self.pool.write(sqlx::query_as::<_, (i64,)>(sql).bind(key_id.to_vec())).await?;
        Err(StoreError::KeyNeeded)
    }

    /// Returns whether any deck is sealed with the key. This may scan all hands, so it runs as a slow read, without the
    /// usual statement timeout.
    async fn is_key_needed(&self, key_id: &[u8]) -> Result<bool, StoreError> {
        let sql = "SELECT EXISTS (SELECT FROM hands WHERE key_id = $1)";
        let search = self.shares.lists.run_slow_read::<(bool,)>(sqlx::query_as(sql).bind(key_id.to_vec()));
        let notice = "still searching all hands for this key: check pg_stat_activity for a lock wait";
        Ok(waits::warn_if_slow(notice, search).await? == [(true,)])
    }
}
