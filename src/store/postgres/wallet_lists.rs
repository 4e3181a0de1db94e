//! Lists that span several wallets. Each SQL condition repeats the expression of the index that it should use.

use async_trait::async_trait;
use sqlx::AssertSqlSafe;

use super::PostgresStore;
use super::link::pool::TypedQuery;
use super::read::lists::{TransferRow, clamp_time};
use super::values::{decode_tip, decode_wallet_key, to_i32};
use crate::engine::{Currencies, Micros};
use crate::ledger::WalletKey;
use crate::store::interface::{
    PaymentQuery, PlayerTransferQuery, StoreError, StoredTransfer, StoredWallet, TransferCursor, WalletFilter,
    WalletLists, requested_side_sql,
};

/// An SQL condition that matches all wallets of the owner whose key in the default currency is `$1`.
const OWNER_CONDITION: &str = "(player = $1 OR strpos(player, ' ') > 0 AND split_part(player, ' ', 1) = $1)";

fn wallets_query(
    filter: &WalletFilter,
    after: Option<&WalletKey>,
    limit: u32,
) -> TypedQuery<(String, i32, Vec<u8>, i64)> {
    // The `player` column holds the wallet's key: "OWNER" in the default currency, and otherwise "OWNER CURRENCY".
    let first_key;
    let (condition, condition_value) = match filter {
        WalletFilter::Key(key) => ("player = $1", key.as_str()),
        WalletFilter::Owner(owner) => {
            first_key = WalletKey::in_default_currency(owner);
            (OWNER_CONDITION, first_key.as_str())
        }
        WalletFilter::Currency(currency) if currency.is_default() => ("strpos(player, ' ') = 0", ""),
        WalletFilter::Currency(currency) => {
            ("strpos(player, ' ') > 0 AND split_part(player, ' ', 2) = ANY (ARRAY[$1])", currency.as_str())
        }
        WalletFilter::All => ("true", ""),
    };

    // `OFFSET 0` makes the planner find the player's few wallets first, instead of scanning all wallets in key order.
    let fence = if matches!(filter, WalletFilter::Owner(_)) { "OFFSET 0" } else { "" };
    // Sorting by currency stops the planner from scanning the wallets of all currencies. The condition above uses
    // `ANY`, because with a plain `=` the planner would drop the currency from the sort order.
    let is_named_currency = matches!(filter, WalletFilter::Currency(currency) if !currency.is_default());
    let order = if is_named_currency { "split_part(player, ' ', 2), player" } else { "player" };

    let sql = format!(
        "SELECT player, seq, hash, balance FROM (SELECT * FROM wallets WHERE {condition} {fence}) AS found \
         WHERE player > $2 ORDER BY {order} LIMIT $3"
    );
    let after = after.map_or("", WalletKey::as_str).to_owned();
    sqlx::query_as(AssertSqlSafe(sql)).bind(condition_value.to_owned()).bind(after).bind(i64::from(limit))
}

/// The transfers that a list covers.
#[derive(Clone, Copy)]
enum Source<'a> {
    /// All transfers of the owner of this wallet, which is in the default currency.
    Owner(&'a WalletKey),
    /// The payments of all players.
    Payments(&'a PaymentQuery),
}

/// Builds a query for a page of the transfers of several wallets.
fn transfers_query(
    source: Source<'_>,
    period: [Option<Micros>; 2],
    oldest_first: bool,
    after: Option<&TransferCursor>,
    limit: u32,
) -> TypedQuery<TransferRow> {
    let (is_listed, name) = match source {
        Source::Owner(owner) => (OWNER_CONDITION.to_owned(), owner.as_str()),
        Source::Payments(query) => {
            let internal = if query.includes_house { requested_side_sql("purpose") } else { "false".to_owned() };
            let (in_currency, name) = match &query.currencies {
                Currencies::All => ("", ""),
                Currencies::One(name) => (" AND split_part(player, ' ', 2) = $1", name.as_str()),
            };
            (format!("seat IS NULL AND (purpose IS NULL OR {internal}){in_currency}"), name)
        }
    };
    let (follows, follows_or_equals, direction) = if oldest_first { (">", ">=", "ASC") } else { ("<", "<=", "DESC") };
    let timestamp = |parameter: u8| format!("timestamptz 'epoch' + ${parameter} * interval '1 microsecond'");

    // $2 and $3 are the bounds of the period.
    let from = timestamp(2);
    let until = timestamp(3);
    let in_period = format_args!("($2 IS NULL OR stored_at >= {from}) AND ($3 IS NULL OR stored_at < {until})");

    // $4 to $6 are the cursor's time, wallet and `seq`.
    // Use the timestamp of the row that the cursor points to, if that row exists. The page token's own timestamp may be
    // wrong, because a token cannot represent every damaged value.
    let stored_time = format!("SELECT stored_at FROM wallet_records WHERE player = $5 AND seq = $6 AND {is_listed}");
    let cursor_time = format!("coalesce(({stored_time}), {})", timestamp(4));

    // `row_follows` implies `time_bound`, which is there as a plain range for the index on the time.
    let time_bound = format_args!("stored_at {follows_or_equals} {cursor_time}");
    let row_follows = format_args!("(stored_at, player, seq) {follows} ({cursor_time}, $5, $6)");
    let after_cursor = format_args!("($4 IS NULL OR {time_bound} AND {row_follows})");

    let order = format!("ORDER BY stored_at {direction}, player {direction}, seq {direction} LIMIT $7");
    // The index of a wallet has only the order of time, so its page includes all rows with the time of the last one.
    let wallet_order = format!("ORDER BY stored_at {direction} FETCH FIRST ($7) ROWS WITH TIES");
    let page_where = |condition: &str, order: &str| {
        format!(
            "SELECT player, seq, hash, bytes, stored_at, actor, request_id, amount, table_id, table_seq, seat, purpose \
             FROM wallet_records WHERE {condition} AND {in_period} AND {after_cursor} {order}"
        )
    };
    let pages = match source {
        // Read a page from each of the player's wallets, and merge the pages.
        Source::Owner(_) => format!(
            "(SELECT player AS key FROM wallets WHERE {is_listed}) AS owned CROSS JOIN LATERAL ({})",
            page_where("player = key", &wallet_order)
        ),
        Source::Payments(_) => format!("({})", page_where(&is_listed, &order)),
    };
    // `at` is `stored_at` in microseconds, clamped so that even a damaged value fits a `bigint`.
    let sql = format!(
        "SELECT page.*, (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint AS at \
         FROM {pages} AS page {order}"
    );

    sqlx::query_as(AssertSqlSafe(sql))
        .bind(name.to_owned())
        .bind(period[0].map(clamp_time))
        .bind(period[1].map(clamp_time))
        .bind(after.map(|after| clamp_time(after.stored_at)))
        .bind(after.map(|after| after.wallet.as_str().to_owned()))
        .bind(after.map(|after| to_i32(after.seq.0)))
        .bind(i64::from(limit))
}

#[async_trait]
impl WalletLists for PostgresStore {
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&WalletKey>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError> {
        let rows = self.shares.lists.read_in_index_order(|| wallets_query(filter, after, limit)).await?;
        rows.into_iter()
            .map(|(key, seq, hash, balance)| {
                Ok(StoredWallet { key: decode_wallet_key(&key)?, tip: decode_tip(seq, hash)?, balance })
            })
            .collect()
    }

    async fn player_transfers(
        &self,
        query: &PlayerTransferQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let first_key = WalletKey::in_default_currency(&query.owner);
        let source = Source::Owner(&first_key);
        let page = || transfers_query(source, [query.from, query.until], query.oldest_first, after, limit);
        self.shares.lists.read_in_index_order(page).await?.into_iter().map(TransferRow::decode).collect()
    }

    async fn payments(
        &self,
        query: &PaymentQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let source = Source::Payments(query);
        let page = || transfers_query(source, [query.from, query.until], query.oldest_first, after, limit);
        self.shares.lists.read_in_index_order(page).await?.into_iter().map(TransferRow::decode).collect()
    }
}
