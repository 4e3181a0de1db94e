//! Lists of hands.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use sqlx::AssertSqlSafe;
use sqlx::types::Uuid;

use crate::engine::Currency;
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::postgres::link::pool::{Pool, Rows};
use crate::store::postgres::values::uuid;
use crate::store::{HandQuery, StoreError};
use crate::world::Stopwatch;

/// How far the first search reaches: about two months, in microseconds.
const NEAR: i64 = 60 * 24 * 60 * 60 * 1_000_000;

/// How long to wait for transactions that end hands. They take some milliseconds.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// How long to wait before looking again.
const POLL_INTERVAL: Duration = Duration::from_millis(2);

pub(crate) async fn search(
    pool: &Arc<Pool>,
    now: Option<Micros>,
    query: &HandQuery,
    after: Option<HandId>,
    limit: u32,
) -> Result<Vec<HandId>, StoreError> {
    let (first, end) = query.ids(after);
    if first >= end {
        return Ok(Vec::new());
    }
    let mut found = Vec::new();
    for ids in spans((first, end), now) {
        let missing = limit.saturating_sub(u32::try_from(found.len()).unwrap_or(u32::MAX));
        if missing > 0 && ids.0 < ids.1 {
            let rows = pool.read(|| hands(query, ids, missing)).await?;
            found.extend(rows.into_iter().map(|(hand,)| HandId(hand.into_bytes())));
        }
    }
    Ok(found)
}

pub(crate) async fn last_end(pool: &Arc<Pool>) -> Result<u64, StoreError> {
    let sql = "SELECT CASE WHEN is_called THEN last_value ELSE 0 END FROM hand_ends";
    let last = pool.read(|| sqlx::query_as::<_, (i64,)>(sql)).await?.pop();
    // Earlier numbers may belong to transactions that are not committed yet.
    let (waiting, mut pending) = (Stopwatch::start(), ending(pool).await?);
    while !pending.is_empty() {
        if waiting.elapsed() > END_TIMEOUT {
            return Err(StoreError::Busy);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        let now = ending(pool).await?;
        pending.retain(|transaction| now.contains(transaction));
    }
    Ok(last.map_or(0, |(last,)| last.unsigned_abs()))
}

/// The transactions that may be ending hands at this moment.
async fn ending(pool: &Arc<Pool>) -> Result<BTreeSet<String>, StoreError> {
    let rows = pool.read(|| sqlx::query_as::<_, (String,)>(include_str!("sql/ending.sql"))).await?;
    Ok(rows.into_iter().map(|(transaction,)| transaction).collect())
}

/// Ids from the first one on and before the second one.
type Ids = (HandId, HandId);

/// Where to search: first in the latest months, then in the rest. A statement is planned for every month that it may
/// read, and with many years this takes longer than the search.
fn spans((first, end): Ids, now: Option<Micros>) -> [Ids; 2] {
    let newest = now.unwrap_or_default().min(end.began_at());
    let middle = HandId::first_at(Micros(newest.0 - NEAR)).clamp(first, end);
    [(middle, end), (first, middle)]
}

/// Adds the condition that the hand of the row `listed` has a currency, which is bound to `parameter`. It is part of
/// the text, because Postgres makes a join only of a subquery that stands outside of any `OR`.
fn in_currency(sql: &str, currency: Option<&Currency>, parameter: &str) -> AssertSqlSafe<String> {
    let hands = "FROM hands JOIN tables ON id = table_id WHERE hands.hand >= $1 AND hands.hand < $2";
    let condition = match currency {
        None => String::new(),
        // A lookup for each row keeps the order of the index. A hand that has lost its table is not hidden.
        Some(currency) if currency.is_default() => {
            format!("AND (SELECT currency <> '' {hands} AND hands.hand = listed.hand) IS NOT TRUE")
        }
        // The currency of a tournament has few tables, and then the planner starts from those.
        Some(_) => format!("AND hand IN (SELECT hands.hand {hands} AND currency = {parameter})"),
    };
    AssertSqlSafe(sql.replace("/* in currency */", &condition))
}

fn hands(query: &HandQuery, (first, end): Ids, limit: u32) -> Rows<(Uuid,)> {
    let sql = match query.player {
        None => include_str!("sql/hands.sql"),
        Some(_) => include_str!("sql/hands_of_player.sql"),
    };
    let (player, currency) = (query.player.as_ref(), query.currency());
    sqlx::query_as(in_currency(sql, currency, "$6"))
        .bind(uuid(first.0))
        .bind(uuid(end.0))
        .bind(i64::from(limit))
        .bind(query.table.map(|table| uuid(table.0)))
        .bind(player.map(|player| player.as_str().to_owned()))
        .bind(currency.map(|currency| currency.as_str().to_owned()))
}

pub(crate) fn ends(query: &HandQuery, numbers: [u64; 2], limit: u32) -> Rows<(i64, Uuid)> {
    let (first, end) = query.ids(None);
    let [after, until] = numbers.map(|number| i64::try_from(number).unwrap_or(i64::MAX));
    sqlx::query_as(in_currency(include_str!("sql/ended_hands.sql"), query.currency(), "$8"))
        .bind(uuid(first.0))
        .bind(uuid(end.0))
        .bind(after)
        .bind(until)
        .bind(i64::from(limit))
        .bind(query.player.as_ref().map(|player| player.as_str().to_owned()))
        .bind(query.table.map(|table| uuid(table.0)))
        .bind(query.currency().map(|currency| currency.as_str().to_owned()))
}
