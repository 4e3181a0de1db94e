//! Lists that cover several wallets. Each filter has separate SQL, because SQLite chooses an index from a statement's
//! text.

use async_trait::async_trait;
use sqlx::{AssertSqlSafe, query_as};

use super::SqliteStore;
use crate::engine::PlayerId;
use crate::store::{
    PlayerTransferQuery, StoreError, StoredTransfer, StoredWallet, TransferCursor, WalletFilter, WalletLists,
};

/// Matches the wallet keys of player `?1`. A key is the player's ID, optionally followed by a space and a currency. The
/// range excludes other players, because a space sorts just before `!`, the lowest character allowed in an ID.
const OWNER_FILTER: &str = "player >= ?1 AND player < ?1 || '!'";

#[async_trait]
impl WalletLists for SqliteStore {
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&PlayerId>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError> {
        let (condition, value) = match filter {
            WalletFilter::Key(key) => ("player = ?1", key.as_str()),
            WalletFilter::Owner(owner) => (OWNER_FILTER, owner.as_str()),
            WalletFilter::Currency(currency) if currency.is_default() => ("instr(player, ' ') = 0", ""),
            WalletFilter::Currency(currency) => {
                ("instr(player, ' ') > 0 AND substr(player, instr(player, ' ') + 1) = ?1", currency.as_str())
            }
            WalletFilter::All => ("true", ""),
        };

        let sql = format!("SELECT * FROM wallets WHERE {condition} AND player > ?2 ORDER BY player LIMIT ?3");
        let query = query_as(AssertSqlSafe(sql)).bind(value).bind(after.map_or("", PlayerId::as_str));
        self.read_list_page(query.bind(limit)).await
    }

    async fn player_transfers(
        &self,
        query: &PlayerTransferQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let (follows, direction) = if query.oldest_first { (">", "ASC") } else { ("<", "DESC") };
        let order = format!("ORDER BY stored_at {direction}, player {direction}, seq {direction}");
        // Read a page from each wallet's index, and merge the pages. ?1 is the owner, ?2 and ?3 are the period, ?4 to
        // ?6 are the cursor's time, wallet and `seq`, and ?7 is the limit.
        let sql = format!(
            "SELECT page.* FROM (SELECT player AS key FROM wallets WHERE {OWNER_FILTER}) \
             CROSS JOIN wallet_records AS page WHERE page.rowid IN ( \
                 SELECT rowid FROM wallet_records \
                 WHERE player = key AND stored_at BETWEEN ?2 AND ?3 \
                     AND (?4 IS NULL OR (+stored_at, +player, +seq) {follows} (?4, ?5, ?6)) \
                 {order} LIMIT ?7 \
             ) {order} LIMIT ?7"
        );

        // Default to the full range, so that a transfer with a damaged time is listed too.
        let mut first_time = query.from.map_or(i64::MIN, |from| from.0);
        let mut last_time = query.until.map_or(i64::MAX, |until| until.0.saturating_sub(1));
        // Leave out the part of the period that earlier pages have covered.
        match after {
            Some(cursor) if query.oldest_first => first_time = first_time.max(cursor.stored_at.0),
            Some(cursor) => last_time = last_time.min(cursor.stored_at.0),
            None => {}
        }

        let rows = query_as(AssertSqlSafe(sql))
            .bind(query.owner.as_str())
            .bind(first_time)
            .bind(last_time)
            .bind(after.map(|after| after.stored_at))
            .bind(after.map(|after| after.wallet.as_str()))
            .bind(after.map(|after| after.seq))
            .bind(limit);
        self.read_list_page(rows).await
    }
}
