//! The SQLite queries that list tables, hands, wallets, transfers and payments. SQLite chooses an index from a
//! statement's text, not its parameters, so each statement contains only the requested conditions.

use std::ops::{Range, RangeInclusive};

use async_trait::async_trait;
use serde_json::Value;
use sqlx::query::QueryAs;
use sqlx::sqlite::SqliteArguments;
use sqlx::{AssertSqlSafe, Sqlite, query_as};

use super::SqliteStore;
use super::rows::to_json_list;
use crate::engine::{Chips, Currencies, Currency, Micros, PlayerId};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::{ChainedRecord, Hash, Seq};
use crate::store::interface::hand_lists::group_by_hand;
use crate::store::interface::{
    HandEnd, HandLists, HandQuery, HandWithRecords, ListedTable, LobbyFilter, PaymentQuery, PlayerTransferQuery, Row,
    StoreError, StoredTransfer, StoredWallet, TransferCursor, TransferQuery, TransferScope, WalletFilter, WalletLists,
    requested_side_sql,
};
use crate::store::shared::hand_search;
use crate::store::shared::hand_search::{HandAttributes, HandIndexes, ScanResult, TableKey};

type Rows<T> = QueryAs<'static, Sqlite, T, SqliteArguments>;

const LOBBY: &str = concat!(include_str!("tables.sql"), include_str!("lobby.sql"));

/// The latest time that SQLite can store.
const MAX_TIME: Micros = Micros(i64::MAX);

pub(super) fn lobby_query(
    filter: &LobbyFilter,
    before: Option<(Micros, TableId)>,
    limit: u32,
) -> Rows<Row<(Micros, TableId), ListedTable>> {
    // `LOBBY` describes ?1 to ?5. ?6 is the player, ?7 the limit, ?8 the currency, ?9 the viewer and ?10 the IDs.
    let open = if filter.closed { "" } else { "AND NOT tables.closed" };
    // Narrow the search to the tables in the player's transfers, because a seated player must have bought in. The key
    // range covers all of the player's wallets. Do this only if closed tables are included: otherwise it is cheaper to
    // scan the few open tables.
    let bought_in = if filter.player.is_some() && filter.closed {
        "AND tables.id IN (SELECT table_id FROM wallet_records \
         WHERE player >= ?6 AND player < ?6 || '!' AND table_id IS NOT NULL)"
    } else {
        ""
    };
    let in_currency = if filter.currencies.single_currency().is_some() { "AND tables.currency = ?8" } else { "" };
    let visible = if filter.viewer.is_some() {
        "AND (tables.guests IS NULL OR instr(' ' || tables.guests || ' ', ' ' || ?9 || ' ') \
         OR ?9 IN (player1, player2, player3, player4, player5, player6, player7, player8))"
    } else {
        ""
    };
    let listed =
        if filter.tables.is_empty() { "" } else { "AND tables.id IN (SELECT unhex(value) FROM json_each(?10))" };

    let order = "ORDER BY tables.created_at DESC, tables.id DESC LIMIT ?7";
    let sql = format!("{LOBBY} {open} {bought_in} {in_currency} {visible} {listed} {order}");

    let (created_at, id) = before.unwrap_or((MAX_TIME, TableId([u8::MAX; 16])));
    query_as(AssertSqlSafe(sql))
        .bind(created_at)
        .bind(id)
        .bind(filter.min_small_bet.unwrap_or(Chips::ZERO))
        .bind(filter.max_small_bet.unwrap_or(Chips::MAX))
        .bind(filter.free_seat)
        .bind(filter.player.clone())
        .bind(limit)
        .bind(filter.currencies.single_currency().map(|currency| currency.as_str().to_owned()))
        .bind(filter.viewer.clone())
        .bind(to_json_list(&filter.tables))
}

pub(super) fn transfers_query(query: &TransferQuery, after: Option<Seq>, limit: u32) -> Rows<StoredTransfer> {
    // ?1 is the player, ?2 the table, ?3 the cursor, ?4 and ?5 are the period, and ?6 is the limit.
    let (owner_filter, seq_column) = match &query.of {
        TransferScope::Wallet { table: None, .. } => ("player = ?1", "seq"),
        TransferScope::Wallet { table: Some(_), .. } => ("player = ?1 AND table_id = ?2", "seq"),
        TransferScope::Table(_) => ("table_id = ?2", "table_seq"),
    };
    let (player, table) = match &query.of {
        TransferScope::Wallet { key, table } => (Some(key.clone()), *table),
        TransferScope::Table(table) => (None, Some(*table)),
    };

    let (follows, order, start) = if query.oldest_first { (">", "ASC", 0) } else { ("<", "DESC", u64::MAX) };
    let time_filter = if query.from.is_some() || query.until.is_some() {
        transfer_period_filter(owner_filter, seq_column)
    } else {
        String::new()
    };

    let sql = format!(
        "SELECT * FROM wallet_records WHERE {owner_filter} {time_filter} AND {seq_column} {follows} ?3 \
         ORDER BY {seq_column} {order} LIMIT ?6"
    );
    query_as(AssertSqlSafe(sql))
        .bind(player)
        .bind(table)
        .bind(after.unwrap_or(Seq(start)))
        .bind(query.from.unwrap_or(Micros(0)))
        .bind(query.until.unwrap_or(MAX_TIME))
        .bind(limit)
}

/// Builds the condition that a transfer is in the period from ?4 to ?5. It uses the time index to find the first and
/// last sequence numbers in the period. Without these bounds, all earlier and later transfers would be read too.
fn transfer_period_filter(owner_filter: &str, seq_column: &str) -> String {
    let in_period = "stored_at >= ?4 AND stored_at < ?5";
    let from_period = format!("FROM wallet_records WHERE {owner_filter} AND {in_period}");
    let first = format!("SELECT min(+{seq_column}) {from_period}");
    let last = format!("SELECT max(+{seq_column}) {from_period}");
    format!("AND {in_period} AND {seq_column} BETWEEN ({first}) AND ({last})")
}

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

// Lists that cover several wallets. Each filter has separate SQL, because SQLite chooses an index from a statement's
// text.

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
