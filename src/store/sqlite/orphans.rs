//! Finds rows that belong to no hand, table or wallet. The service never leaves such rows, so they indicate an outside
//! change to the file.

use sqlx::query_as;

use super::SqliteStore;
use crate::ledger::{HandId, TableId};
use crate::store::interface::{Orphan, StoreError};

/// Selects the last hand of the next chunk to search. A chunk has about 20,000 records, and other callers can use the
/// connection between chunks.
const SELECT_STEP_END: &str =
    "SELECT hand FROM hand_records WHERE hand > coalesce(?1, x'') ORDER BY hand LIMIT 1 OFFSET 20000";

/// The searches for orphaned hand data, as (description, missing parent, query). Each query selects at most `?3` hands
/// after `?1` and up to `?2`.
const HAND_SEARCHES: [(&str, &str, &str); 3] = [
    (
        "records",
        "hand",
        "SELECT DISTINCT hand FROM hand_records AS found \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM hands WHERE hands.hand = found.hand) LIMIT ?3",
    ),
    (
        "results",
        "hand",
        "SELECT DISTINCT hand FROM hand_players AS found \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM hands WHERE hands.hand = found.hand) LIMIT ?3",
    ),
    (
        "deck",
        "table",
        "SELECT hand FROM hands \
         WHERE hand > coalesce(?1, x'') AND hand <= coalesce(?2, x'ffffffffffffffffffffffffffffffffff') \
             AND NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?3",
    ),
];

/// The searches for tables that have records or transfers but do not exist. Each query returns at most `?1` IDs.
const TABLE_SEARCHES: [(&str, &str); 2] = [
    (
        "records",
        "SELECT DISTINCT table_id FROM table_records \
         WHERE NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?1",
    ),
    (
        "transfers",
        "SELECT DISTINCT table_id FROM wallet_records \
         WHERE table_id IS NOT NULL AND NOT EXISTS (SELECT 1 FROM tables WHERE id = table_id) LIMIT ?1",
    ),
];

/// The searches for transfers whose wallet is missing, or whose sequence number is below 1. Each query returns at most
/// `?1` wallet keys.
const WALLET_SEARCHES: [(&str, &str, &str); 2] = [
    (
        "transfers",
        "wallet",
        "SELECT DISTINCT player FROM wallet_records AS found \
         WHERE NOT EXISTS (SELECT 1 FROM wallets WHERE wallets.player = found.player) LIMIT ?1",
    ),
    ("transfers before record 1", "chain", "SELECT DISTINCT player FROM wallet_records WHERE seq < 1 LIMIT ?1"),
];

/// Finds orphaned rows, at most `limit` of each kind.
pub(super) async fn find_orphans(store: &SqliteStore, limit: u32) -> Result<Vec<Orphan>, StoreError> {
    let mut strays = Vec::new();
    for (what, missing, sql) in HAND_SEARCHES {
        let hands = find_orphaned_hands(store, sql, limit).await?;
        strays.extend(hands.into_iter().map(|hand| Orphan { what: format!("{what} of hand {hand}"), missing }));
    }
    for (what, sql) in TABLE_SEARCHES {
        let tables: Vec<(TableId,)> = store.run_slow_read(query_as(sql).bind(limit)).await?;
        for (table,) in tables {
            strays.push(Orphan { what: format!("{what} of table {table}"), missing: "table" });
        }
    }
    for (what, missing, sql) in WALLET_SEARCHES {
        let keys: Vec<(String,)> = store.run_slow_read(query_as(sql).bind(limit)).await?;
        strays.extend(keys.into_iter().map(|(key,)| Orphan { what: format!("{what} of {key}"), missing }));
    }
    Ok(strays)
}

async fn find_orphaned_hands(store: &SqliteStore, sql: &'static str, limit: u32) -> Result<Vec<HandId>, StoreError> {
    let mut found = Vec::new();
    let mut after = None;
    loop {
        let next: Option<(HandId,)> = store.run_slow_read(query_as(SELECT_STEP_END).bind(after)).await?.pop();
        let next = next.map(|(hand,)| hand);
        let query = query_as(sql).bind(after).bind(next).bind(limit);
        found.extend(store.run_slow_read(query).await?.into_iter().map(|(hand,): (HandId,)| hand));
        if next.is_none() || found.len() >= limit as usize {
            found.truncate(limit as usize);
            return Ok(found);
        }
        after = next;
    }
}
