//! The SQLite queries for listing and searching hands.

use std::ops::{Range, RangeInclusive};

use async_trait::async_trait;
use serde_json::Value;
use sqlx::query_as;

use super::SqliteStore;
use crate::engine::{Currency, PlayerId};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::{ChainedRecord, Hash, Micros, Seq};
use crate::store::interface::hand_lists::group_by_hand;
use crate::store::interface::{HandEnd, HandLists, HandQuery, HandWithRecords, StoreError};
use crate::store::shared::hand_search::{self, HandAttributes, HandIndexes, ScanResult, TableKey};

/// Encodes hand IDs as a JSON array, which is the only way to bind a list in SQLite.
fn hand_ids_to_json(hands: &[HandId]) -> String {
    hands.iter().map(|hand| hex::encode(hand.0)).collect::<Value>().to_string()
}

#[async_trait]
impl HandLists for SqliteStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        let (first, end) = query.ids(after);
        hand_search::find_newest_hands(self, query, first..end, limit).await
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        let last: Vec<(Seq,)> =
            self.read_list_page(query_as("SELECT coalesce(max(ended), 0) FROM hand_players")).await?;
        Ok(last.first().map_or(0, |(last,)| last.0))
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        hand_search::find_ended_hands(self, query, [after, until], limit).await
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<HandWithRecords>, StoreError> {
        let sql = "SELECT hand, seq, hash, bytes FROM hand_records \
                   WHERE hand IN (SELECT unhex(value) FROM json_each(?)) ORDER BY hand, seq";
        let rows: Vec<(HandId, Seq, Hash, Vec<u8>)> =
            self.read_list_page(query_as(sql).bind(hand_ids_to_json(hands))).await?;
        Ok(group_by_hand(rows.into_iter().map(|(hand, seq, hash, bytes)| (hand, ChainedRecord { seq, hash, bytes }))))
    }
}

#[async_trait]
impl HandIndexes for SqliteStore {
    async fn hands_by_time(&self, player: Option<&PlayerId>, ids: &Range<HandId>, limit: u32) -> ScanResult<HandId> {
        let sql = if player.is_some() {
            "SELECT hand FROM hand_players WHERE player = ?4 AND hand >= ?1 AND hand < ?2 ORDER BY hand DESC LIMIT ?3"
        } else {
            "SELECT hand FROM hands WHERE hand >= ?1 AND hand < ?2 ORDER BY hand DESC LIMIT ?3"
        };
        let rows = self.read_list_page(query_as(sql).bind(ids.start).bind(ids.end).bind(limit).bind(player)).await?;
        Ok(rows.into_iter().map(|(hand,)| hand).collect())
    }

    async fn hands_at_tables(
        &self,
        tables: &[(TableId, HandId)],
        first: HandId,
        limit: u32,
    ) -> ScanResult<(TableId, HandId)> {
        let sql = "SELECT table_id, hand FROM json_each(?1) AS asked CROSS JOIN hands WHERE hand IN ( \
                       SELECT hand FROM hands \
                       WHERE table_id = unhex(asked.key) AND hand < unhex(asked.value) AND hand >= ?2 \
                       ORDER BY hand DESC LIMIT ?3 \
                   )";
        let requested: Value = tables.iter().map(|(id, before)| (hex::encode(id.0), hex::encode(before.0))).collect();
        self.read_list_page(query_as(sql).bind(requested.to_string()).bind(first).bind(limit)).await
    }

    async fn hands_by_end_number(
        &self,
        numbers: &RangeInclusive<u64>,
        _: &Range<HandId>,
        limit: u32,
    ) -> ScanResult<HandEnd> {
        let sql = "SELECT ended, hand FROM hand_players WHERE ended BETWEEN ? AND ? ORDER BY ended LIMIT ?";
        let query = query_as(sql).bind(Seq(*numbers.start())).bind(Seq(*numbers.end())).bind(limit);
        Ok(self.read_list_page(query).await?.into_iter().map(|(Seq(number), hand)| HandEnd { number, hand }).collect())
    }

    async fn tables_in_currency(
        &self,
        currency: &Currency,
        before: Option<TableKey>,
        limit: u32,
    ) -> ScanResult<TableKey> {
        let sql = "SELECT created_at, id FROM tables WHERE currency = ? AND (created_at, id) < (?, ?) \
                   ORDER BY created_at DESC, id DESC LIMIT ?";
        let (at, id) = before.unwrap_or((Micros(i64::MAX), TableId([u8::MAX; 16])));
        self.read_list_page(query_as(sql).bind(currency.as_str()).bind(at).bind(id).bind(limit)).await
    }

    async fn tables_of_wallet(&self, wallet: &WalletKey, before: Option<TableId>, limit: u32) -> ScanResult<TableId> {
        let sql = "SELECT table_id FROM wallet_records WHERE player = ? AND table_id < ? \
                   ORDER BY table_id DESC LIMIT ?";
        // A 17-byte value sorts after every 16-byte ID.
        let before = before.map_or_else(|| vec![u8::MAX; 17], |id| id.0.to_vec());
        let rows = self.read_list_page(query_as(sql).bind(wallet).bind(before).bind(limit)).await?;
        Ok(rows.into_iter().map(|(table,)| table).collect())
    }

    async fn open_hands_of(&self, player: &PlayerId) -> ScanResult<HandId> {
        let sql = "SELECT hand FROM tables INDEXED BY tables_with_open_hands WHERE hand_open AND hand IS NOT NULL \
                   AND ? IN (player1, player2, player3, player4, player5, player6, player7, player8)";
        Ok(self.read_list_page(query_as(sql).bind(player)).await?.into_iter().map(|(hand,)| hand).collect())
    }

    async fn hand_attributes(&self, hands: &[HandId], player: Option<&PlayerId>) -> ScanResult<HandAttributes> {
        let sql = "SELECT unhex(value), table_id, coalesce(currency, ''), \
                       (SELECT ended FROM hand_players WHERE hand = unhex(value) AND (?2 IS NULL OR player = ?2)) \
                   FROM json_each(?1) \
                   LEFT JOIN hands ON hands.hand = unhex(value) LEFT JOIN tables ON tables.id = table_id";
        let rows = self.read_list_page(query_as(sql).bind(hand_ids_to_json(hands)).bind(player)).await?;
        Ok(rows
            .into_iter()
            .map(|(hand, table, currency, ended)| HandAttributes { hand, table, currency, ended })
            .collect())
    }
}
