//! Lists of hands. `SQLite` chooses an index by the text of a statement, so the text has only what is asked for.

use async_trait::async_trait;
use sqlx::{AssertSqlSafe, query_as};

use super::SqliteStore;
use crate::ledger::HandId;
use crate::record::{Hash, Sealed, Seq};
use crate::store::hand_lists::by_hand;
use crate::store::{HandEnd, HandLists, HandQuery, RecordsOf, StoreError};

/// A currency with at most so many hands, such as that of a tournament, is searched from its tables.
const FEW_HANDS: i64 = 20_000;

/// The hands from ?1 on and before ?2 that are over, in the order in which they have ended: those after number ?3 up to
/// number ?4, at most ?5. Only those of player ?6 and those at table ?7, if they are given.
fn ended_hands(query: &HandQuery, in_currency: &str) -> String {
    let player = query.player.as_ref().map_or("", |_| "AND player = ?6");
    let table = query.table.map_or("", |_| "AND hand IN (SELECT hand FROM hands WHERE table_id = ?7)");
    format!(
        "SELECT DISTINCT ended, hand FROM hand_players AS listed \
         WHERE hand >= ?1 AND hand < ?2 AND ended > ?3 AND ended <= ?4 {player} {table} {in_currency} \
         ORDER BY ended LIMIT ?5"
    )
}

impl SqliteStore {
    /// The condition that the hand of the row `listed` has the currency of the query, which is bound to `parameter`.
    async fn in_currency(&self, query: &HandQuery, parameter: &str) -> Result<String, StoreError> {
        let Some(currency) = query.currency() else { return Ok(String::new()) };
        if !currency.is_default() && query.table.is_none() {
            // The index of currencies is partial, so SQLite uses it only if the text has its condition.
            let sql = "SELECT coalesce(sum(hands), 0) FROM tables WHERE currency = ? AND currency <> ''";
            let count: Vec<(i64,)> = self.read_list(query_as(sql).bind(currency.as_str().to_owned())).await?;
            if count.iter().all(|(hands,)| *hands <= FEW_HANDS) {
                let hands = "SELECT hands.hand FROM tables CROSS JOIN hands ON table_id = id";
                return Ok(format!("AND hand IN ({hands} WHERE currency = {parameter} AND currency <> '')"));
            }
        }
        // A lookup for each row keeps the order of the index. A hand that has lost its table is not hidden.
        let found = "SELECT currency FROM hands CROSS JOIN tables ON id = table_id WHERE hands.hand = listed.hand";
        Ok(format!("AND coalesce(({found}), '') = {parameter}"))
    }
}

fn currency_name(query: &HandQuery) -> Option<String> {
    query.currency().map(|currency| currency.as_str().to_owned())
}

#[async_trait]
impl HandLists for SqliteStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        let (first, end) = query.ids(after);
        let sql = match (&query.player, query.table) {
            (None, None) => "SELECT hand FROM hands AS listed WHERE hand >= ?1 AND hand < ?2",
            (None, Some(_)) => "SELECT hand FROM hands AS listed WHERE hand >= ?1 AND hand < ?2 AND table_id = ?4",
            // Results are stored when a hand ends.
            (Some(_), _) => include_str!("hands_of_player.sql"),
        };
        let sql = format!("{sql} {} ORDER BY hand DESC LIMIT ?3", self.in_currency(query, "?6").await?);
        let rows = query_as(AssertSqlSafe(sql)).bind(first).bind(end).bind(limit).bind(query.table);
        let rows = rows.bind(query.player.clone()).bind(currency_name(query));
        let rows: Vec<(HandId,)> = self.read_list(rows).await?;
        Ok(rows.into_iter().map(|(hand,)| hand).collect())
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        let query = query_as("SELECT coalesce(max(ended), 0) FROM hand_players");
        let last: Option<(Seq,)> = self.connection.lock().await.rows(query).await?.pop();
        Ok(last.map_or(0, |(last,)| last.0))
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        let (first, end) = query.ids(None);
        let sql = ended_hands(query, &self.in_currency(query, "?8").await?);
        let rows = query_as(AssertSqlSafe(sql)).bind(first).bind(end);
        let rows = rows.bind(Seq(after)).bind(Seq(until)).bind(limit).bind(query.player.clone()).bind(query.table);
        let rows: Vec<(Seq, HandId)> = self.read_list(rows.bind(currency_name(query))).await?;
        Ok(rows.into_iter().map(|(number, hand)| HandEnd { number: number.0, hand }).collect())
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<RecordsOf>, StoreError> {
        // The only list that a statement of SQLite can take is a text in JSON.
        let ids: Vec<String> = hands.iter().map(|hand| format!("\"{}\"", hex::encode(hand.0))).collect();
        let sql = "SELECT hand, seq, hash, bytes FROM hand_records \
                   WHERE hand IN (SELECT unhex(value) FROM json_each(?)) ORDER BY hand, seq";
        let query = query_as(sql).bind(format!("[{}]", ids.join(",")));
        let rows: Vec<(HandId, Seq, Hash, Vec<u8>)> = self.read_list(query).await?;
        Ok(by_hand(rows.into_iter().map(|(hand, seq, hash, bytes)| (hand, Sealed { seq, hash, bytes }))))
    }
}
