//! Lists that cover several wallets. Each filter has separate SQL, because SQLite chooses an index from a statement's
//! text.

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::sqlite::SqliteArguments;
use sqlx::{AssertSqlSafe, Sqlite, query_as};

use super::SqliteStore;
use crate::engine::{Currencies, Currency, Micros};
use crate::ledger::WalletKey;
use crate::store::interface::{
    PaymentQuery, PlayerTransferQuery, StoreError, StoredTransfer, StoredWallet, TransferCursor, WalletFilter,
    WalletLists, requested_side_sql,
};

/// Matches the wallet keys of player `?1`. A key is the player's ID, optionally followed by a space and a currency. The
/// range excludes other players, because a space sorts just before `!`, the lowest character allowed in an ID.
const OWNER_FILTER: &str = "player >= ?1 AND player < ?1 || '!'";

#[async_trait]
impl WalletLists for SqliteStore {
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&WalletKey>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError> {
        let first_key;
        let (condition, value) = match filter {
            WalletFilter::Key(key) => ("player = ?1", key.as_str()),
            WalletFilter::Owner(owner) => {
                first_key = WalletKey::in_default_currency(owner);
                (OWNER_FILTER, first_key.as_str())
            }
            WalletFilter::Currency(currency) if currency.is_default() => ("instr(player, ' ') = 0", ""),
            WalletFilter::Currency(currency) => {
                ("instr(player, ' ') > 0 AND substr(player, instr(player, ' ') + 1) = ?1", currency.as_str())
            }
            WalletFilter::All => ("true", ""),
        };

        let sql = format!("SELECT * FROM wallets WHERE {condition} AND player > ?2 ORDER BY player LIMIT ?3");
        let query = query_as(AssertSqlSafe(sql)).bind(value).bind(after.map_or("", WalletKey::as_str));
        self.read_list_page(query.bind(limit)).await
    }

    async fn player_transfers(
        &self,
        query: &PlayerTransferQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        // Read a page from each wallet's index, and merge the pages.
        let (in_page, order) = page_clauses(query.oldest_first);
        let sql = format!(
            "SELECT page.* FROM (SELECT player AS key FROM wallets WHERE {OWNER_FILTER}) \
             CROSS JOIN wallet_records AS page \
             WHERE page.rowid IN (SELECT rowid FROM wallet_records WHERE player = key AND {in_page} {order}) {order}"
        );

        let first_key = WalletKey::in_default_currency(&query.owner);
        let rows = query_as(AssertSqlSafe(sql)).bind(first_key.as_str());
        self.read_list_page(bind_page(rows, [query.from, query.until], query.oldest_first, after, limit)).await
    }

    async fn payments(
        &self,
        query: &PaymentQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let (in_page, order) = page_clauses(query.oldest_first);
        let in_currency = match query.currencies {
            Currencies::All => "?1 IS NULL",
            Currencies::One(_) => "substr(player, instr(player || ' ', ' ') + 1) = ?1",
        };
        let purpose = self.purpose_sql().await?;
        let internal = if query.includes_house { requested_side_sql(purpose) } else { "false".to_owned() };
        let is_payment = format!("seat IS NULL AND ({purpose} IS NULL OR {internal})");
        let sql = format!("SELECT * FROM wallet_records WHERE {is_payment} AND {in_currency} AND {in_page} {order}");

        let rows = query_as(AssertSqlSafe(sql)).bind(query.currencies.single_currency().map(Currency::as_str));
        self.read_list_page(bind_page(rows, [query.from, query.until], query.oldest_first, after, limit)).await
    }
}

type Transfers<'q> = QueryAs<'q, Sqlite, StoredTransfer, SqliteArguments>;

/// Returns the condition and the order of a page of transfers. ?2 and ?3 are the period, ?4 to ?6 are the cursor's
/// time, wallet and `seq`, and ?7 is the limit.
fn page_clauses(oldest_first: bool) -> (String, String) {
    let (follows, direction) = if oldest_first { (">", "ASC") } else { ("<", "DESC") };
    (
        format!("stored_at BETWEEN ?2 AND ?3 AND (?4 IS NULL OR (+stored_at, +player, +seq) {follows} (?4, ?5, ?6))"),
        format!("ORDER BY stored_at {direction}, player {direction}, seq {direction} LIMIT ?7"),
    )
}

/// Binds the parameters of [`page_clauses`].
fn bind_page<'q>(
    rows: Transfers<'q>,
    [from, until]: [Option<Micros>; 2],
    oldest_first: bool,
    after: Option<&'q TransferCursor>,
    limit: u32,
) -> Transfers<'q> {
    // Default to the full range, so that a transfer with a damaged time is listed too.
    let mut first_time = from.map_or(i64::MIN, |from| from.0);
    let mut last_time = until.map_or(i64::MAX, |until| until.0.saturating_sub(1));
    // Leave out the part of the period that earlier pages have covered.
    match after {
        Some(cursor) if oldest_first => first_time = first_time.max(cursor.stored_at.0),
        Some(cursor) => last_time = last_time.min(cursor.stored_at.0),
        None => {}
    }

    rows.bind(first_time)
        .bind(last_time)
        .bind(after.map(|after| after.stored_at))
        .bind(after.map(|after| after.wallet.as_str()))
        .bind(after.map(|after| after.seq))
        .bind(limit)
}
