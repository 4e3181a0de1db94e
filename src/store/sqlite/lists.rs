//! Builds the queries for the lobby and for lists of transfers. SQLite chooses an index from a statement's text, not
//! its parameters, so each statement contains only the requested conditions.

use sqlx::query::QueryAs;
use sqlx::sqlite::SqliteArguments;
use sqlx::{AssertSqlSafe, Sqlite, query_as};

use super::types::to_json_list;
use crate::engine::Chips;
use crate::ledger::TableId;
use crate::record::{Micros, Seq};
use crate::store::interface::{ListedTable, LobbyFilter, Row, StoredTransfer, TransferQuery, TransferScope};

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
