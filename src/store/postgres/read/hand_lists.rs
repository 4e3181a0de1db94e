//! Lists of hands.

use std::collections::BTreeSet;
use std::time::Duration;

use async_trait::async_trait;
use sqlx::types::Uuid;

use super::read::{Rows, sealed, uuid};
use super::{PostgresStore, audit_reads};
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::hand_lists::by_hand;
use crate::store::{HandEnd, HandLists, HandQuery, RecordsOf, Store as _, StoreError};
use crate::world::Stopwatch;

/// How far the first search reaches: about two months, in microseconds.
const NEAR: i64 = 60 * 24 * 60 * 60 * 1_000_000;

/// How long to wait for transactions that end hands. They take some milliseconds.
const PATIENCE: Duration = Duration::from_secs(10);

/// How long to wait before looking again.
const PAUSE: Duration = Duration::from_millis(2);

#[async_trait]
impl HandLists for PostgresStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        let (first, end) = query.ids(after);
        if first >= end {
            return Ok(Vec::new());
        }
        let mut found = Vec::new();
        for ids in spans((first, end), self.now()) {
            let missing = limit.saturating_sub(u32::try_from(found.len()).unwrap_or(u32::MAX));
            if missing > 0 && ids.0 < ids.1 {
                let rows = self.read(|| hands(query, ids, missing)).await?;
                found.extend(rows.into_iter().map(|(hand,)| HandId(hand.into_bytes())));
            }
        }
        Ok(found)
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        let sql = "SELECT CASE WHEN is_called THEN last_value ELSE 0 END FROM hand_ends";
        let last = self.read(|| sqlx::query_as::<_, (i64,)>(sql)).await?.pop();
        // Earlier numbers may belong to transactions that are not committed yet.
        let (waiting, mut ending) = (Stopwatch::start(), self.ending().await?);
        while !ending.is_empty() {
            if waiting.elapsed() > PATIENCE {
                return Err(StoreError::Busy);
            }
            tokio::time::sleep(PAUSE).await;
            let now = self.ending().await?;
            ending.retain(|transaction| now.contains(transaction));
        }
        Ok(last.map_or(0, |(last,)| last.unsigned_abs()))
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        let rows = self.read(|| ends(query, [after, until], limit)).await?;
        let end =
            |(number, hand): (i64, Uuid)| HandEnd { number: number.unsigned_abs(), hand: HandId(hand.into_bytes()) };
        Ok(rows.into_iter().map(end).collect())
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<RecordsOf>, StoreError> {
        let ids: Vec<Uuid> = hands.iter().map(|hand| uuid(hand.0)).collect();
        let rows = self.read(|| audit_reads::records_of_hands(&ids)).await?;
        let record = |(hand, seq, hash, bytes, _): audit_reads::HandRecordRow| {
            Ok((HandId(hand.into_bytes()), sealed((seq, hash, bytes))?))
        };
        let records = rows.into_iter().map(record).collect::<Result<Vec<_>, StoreError>>()?;
        Ok(by_hand(records.into_iter()))
    }
}

impl PostgresStore {
    /// The transactions that may be ending hands at this moment.
    async fn ending(&self) -> Result<BTreeSet<String>, StoreError> {
        let rows = self.read(|| sqlx::query_as::<_, (String,)>(include_str!("sql/ending.sql"))).await?;
        Ok(rows.into_iter().map(|(transaction,)| transaction).collect())
    }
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

fn hands(query: &HandQuery, (first, end): Ids, limit: u32) -> Rows<(Uuid,)> {
    let sql = match query.player {
        None => include_str!("sql/hands.sql"),
        Some(_) => include_str!("sql/hands_of_player.sql"),
    };
    let rows = sqlx::query_as(sql)
        .bind(uuid(first.0))
        .bind(uuid(end.0))
        .bind(i64::from(limit))
        .bind(query.table.map(|table| uuid(table.0)));
    match &query.player {
        None => rows,
        Some(player) => rows.bind(player.as_str().to_owned()),
    }
}

fn ends(query: &HandQuery, numbers: [u64; 2], limit: u32) -> Rows<(i64, Uuid)> {
    let (first, end) = query.ids(None);
    let [after, until] = numbers.map(|number| i64::try_from(number).unwrap_or(i64::MAX));
    sqlx::query_as(include_str!("sql/ended_hands.sql"))
        .bind(uuid(first.0))
        .bind(uuid(end.0))
        .bind(after)
        .bind(until)
        .bind(i64::from(limit))
        .bind(query.player.as_ref().map(|player| player.as_str().to_owned()))
        .bind(query.table.map(|table| uuid(table.0)))
}
