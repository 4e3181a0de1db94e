//! Queries that list and search hands.
//!
//! Each statement must scan one particular index in order, whatever the statistics say. The statements therefore
//! compare with `= ANY` instead of `=`. With `column = value`, the planner drops the column from the sort order, and
//! may then scan and filter the primary key. With `= ANY`, only the intended index provides the required order.

use std::ops::{Range, RangeInclusive};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use jiff::tz::Offset;
use jiff::{Timestamp, ToSpan};
use sqlx::query_as;
use sqlx::types::Uuid;

use super::lists::clamp_time;
use crate::engine::{Currency, PlayerId};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::Micros;
use crate::store::interface::log::to_bigint;
use crate::store::interface::{HandEnd, HandQuery, StoreError};
use crate::store::postgres::link::pool::Pool;
use crate::store::postgres::link::waits;
use crate::store::postgres::values::uuid;
use crate::store::shared::hand_search::{self, HandAttributes, HandIndexes, ScanResult, TableKey};

/// How far back the first pass of a search reaches: about two months, in microseconds.
const RECENT_MICROS: i64 = 60 * 24 * 60 * 60 * 1_000_000;

/// How long to wait for transactions that end hands. They usually take a few milliseconds.
const END_TIMEOUT: Duration = Duration::from_secs(10);

/// Searches for hands in the most recent months first, and then in the rest. This is faster because Postgres plans for
/// every partition that a statement may read. With years of data, the planning takes longer than the search itself.
pub(crate) async fn search_hands(
    pool: &Arc<Pool>,
    now: Option<Micros>,
    query: &HandQuery,
    after: Option<HandId>,
    limit: u32,
) -> ScanResult<HandId> {
    let (first, end) = query.ids(after);
    let newest = now.unwrap_or_default().min(end.began_at());
    let middle = HandId::first_at(Micros(newest.0 - RECENT_MICROS)).min(end).max(first);

    let mut found = Vec::new();
    for ids in [middle..end, first..middle.min(end)] {
        let missing = limit.saturating_sub(u32::try_from(found.len()).unwrap_or(u32::MAX));
        if missing > 0 && !ids.is_empty() {
            found.extend(hand_search::find_newest_hands(pool, query, ids, missing).await?);
        }
    }

    // If the page is full, older hands cannot change it, so skip checking their partitions.
    let oldest = if found.len() >= limit as usize { found.last().copied() } else { None };
    check_partitions_exist(pool, (oldest.unwrap_or(first), end)).await?;
    Ok(found)
}

/// Fails if a partition in this ID range is missing, because a search would silently omit its hands.
pub(crate) async fn check_partitions_exist(pool: &Arc<Pool>, (first, end): (HandId, HandId)) -> Result<(), StoreError> {
    let sql = include_str!("sql/partial_months.sql");
    let partial: Vec<(String, bool)> = pool.read(|| query_as(sql).bind(uuid(first.0)).bind(uuid(end.0))).await?;
    let mut missing = partial.iter().find(|(_, has_tables)| *has_tables).map(|(month, _)| (month.clone(),));
    // If a month has no partitions at all, either they were dropped or no dealer ran in that month. A gap in the hand
    // numbers shows that they were dropped.
    if missing.is_none() && !partial.is_empty() {
        let months: Vec<String> = partial.into_iter().map(|(month, _)| month).collect();
        missing = pool.read(|| query_as(include_str!("sql/dropped_month.sql")).bind(months.clone())).await?.pop();
    }
    let Some((month,)) = missing else { return Ok(()) };
    Err(StoreError::MissingMonth(month))
}

/// Returns the highest end number of any hand. The number is read from the rows and not from the sequence, because
/// logical replication does not copy a sequence's position.
pub(crate) async fn last_end_number(pool: &Arc<Pool>) -> Result<u64, StoreError> {
    let sql = "SELECT ended FROM hand_players WHERE ended > 0 ORDER BY ended DESC LIMIT 1";
    let last = pool.read_in_index_order(|| query_as::<_, (i64,)>(sql)).await?.pop();
    // Lower numbers may belong to transactions that have not committed yet, so wait for them.
    let committed = tokio::time::timeout(END_TIMEOUT, waits::wait_for_writers(pool, "hand_players"));
    committed.await.map_err(|_| StoreError::Busy)??;
    Ok(last.map_or(0, |(last,)| last.unsigned_abs()))
}

/// Returns the first hand ID of a monthly partition. If `later` is 0, it is the partition that contains `hand`.
/// Otherwise it is that many months later.
fn first_id_of_month(hand: HandId, later: i32) -> Option<HandId> {
    let day = Offset::UTC.to_datetime(Timestamp::from_microsecond(hand.began_at().0).ok()?).date();
    let first = day.first_of_month().checked_add(later.months()).ok()?;
    Some(HandId::first_at(Micros(Offset::UTC.to_timestamp(first.into()).ok()?.as_microsecond())))
}

const fn to_hand_id(id: Uuid) -> HandId {
    HandId(id.into_bytes())
}

const fn to_table_id(id: Uuid) -> TableId {
    TableId(id.into_bytes())
}

#[async_trait]
impl HandIndexes for Arc<Pool> {
    async fn hands_by_time(&self, player: Option<&PlayerId>, ids: &Range<HandId>, limit: u32) -> ScanResult<HandId> {
        let sql = if player.is_some() {
            "SELECT hand FROM hand_players WHERE player = ANY (ARRAY[$4]) AND hand >= $1 AND hand < $2 \
             ORDER BY player DESC, hand DESC LIMIT $3"
        } else {
            "SELECT hand FROM hands WHERE hand >= $1 AND hand < $2 ORDER BY hand DESC LIMIT $3"
        };
        let query = || {
            query_as(sql)
                .bind(uuid(ids.start.0))
                .bind(uuid(ids.end.0))
                .bind(i64::from(limit))
                .bind(player.map(ToString::to_string))
        };
        let rows = self.read_in_index_order(query).await?;
        Ok(rows.into_iter().map(|(id,)| to_hand_id(id)).collect())
    }

    async fn hands_at_tables(
        &self,
        tables: &[(TableId, HandId)],
        first: HandId,
        limit: u32,
    ) -> ScanResult<(TableId, HandId)> {
        let sql = "SELECT id, hand FROM unnest($1, $2) AS asked (id, before), LATERAL ( \
                       SELECT hand FROM hands \
                       WHERE table_id = ANY (ARRAY[id]) AND hand < before AND hand >= $3 AND hand < $4 \
                       ORDER BY table_id DESC, hand DESC LIMIT $5 \
                   ) AS newest";
        let (ids, ends): (Vec<_>, Vec<_>) = tables.iter().map(|(id, before)| (uuid(id.0), uuid(before.0))).unzip();
        let query = || {
            query_as(sql)
                .bind(ids.clone())
                .bind(ends.clone())
                .bind(uuid(first.0))
                .bind(ends.iter().max().copied())
                .bind(i64::from(limit))
        };
        let rows = self.read_in_index_order(query).await?;
        Ok(rows.into_iter().map(|(at, id)| (to_table_id(at), to_hand_id(id))).collect())
    }

    async fn hands_by_end_number(
        &self,
        numbers: &RangeInclusive<u64>,
        ids: &Range<HandId>,
        limit: u32,
    ) -> ScanResult<HandEnd> {
        // Widen the ID range to whole months, so that it only selects partitions. A narrower range would filter out
        // rows, and `LIMIT` would then not bound the number of rows scanned.
        let first = first_id_of_month(ids.start, 0).unwrap_or(ids.start);
        let end = first_id_of_month(ids.end, 1).unwrap_or(ids.end);

        let sql = "SELECT ended, hand FROM hand_players WHERE ended BETWEEN $1 AND $2 AND hand >= $3 AND hand < $4 \
                   ORDER BY ended LIMIT $5";
        let query = || {
            query_as(sql)
                .bind(to_bigint(*numbers.start()))
                .bind(to_bigint(*numbers.end()))
                .bind(uuid(first.0))
                .bind(uuid(end.0))
                .bind(i64::from(limit))
        };
        let rows: Vec<(i64, Uuid)> = self.read_in_index_order(query).await?;

        Ok(rows
            .into_iter()
            .map(|(number, id)| HandEnd { number: number.unsigned_abs(), hand: to_hand_id(id) })
            .collect())
    }

    async fn tables_in_currency(
        &self,
        currency: &Currency,
        before: Option<TableKey>,
        limit: u32,
    ) -> ScanResult<TableKey> {
        let sql = "SELECT (least(greatest(extract(epoch FROM created_at), -1), 1e12) * 1e6)::bigint, id FROM tables \
                   WHERE currency = ANY (ARRAY[$1]) \
                       AND ($2 IS NULL \
                           OR (created_at, id) < (timestamptz 'epoch' + $2 * interval '1 microsecond', $3)) \
                   ORDER BY currency DESC, created_at DESC, id DESC LIMIT $4";
        let (at, id) = before.map(|(at, id)| (clamp_time(at), uuid(id.0))).unzip();
        let query = || query_as(sql).bind(currency.as_str().to_owned()).bind(at).bind(id).bind(i64::from(limit));
        Ok(self.read_in_index_order(query).await?.into_iter().map(|(at, id)| (Micros(at), to_table_id(id))).collect())
    }

    async fn tables_of_wallet(&self, wallet: &WalletKey, before: Option<TableId>, limit: u32) -> ScanResult<TableId> {
        let sql = "SELECT table_id FROM wallet_records \
                   WHERE player = ANY (ARRAY[$1]) AND table_id IS NOT NULL AND ($2 IS NULL OR table_id < $2) \
                   ORDER BY player DESC, table_id DESC LIMIT $3";
        let query =
            || query_as(sql).bind(wallet.as_str().to_owned()).bind(before.map(|id| uuid(id.0))).bind(i64::from(limit));
        Ok(self.read_in_index_order(query).await?.into_iter().map(|(id,)| to_table_id(id)).collect())
    }

    async fn open_hands_of(&self, player: &PlayerId) -> ScanResult<HandId> {
        let sql = "SELECT hand FROM tables WHERE hand_open AND hand IS NOT NULL \
                   AND array_remove(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], NULL) @> ARRAY[$1]";
        let rows = self.read(|| query_as(sql).bind(player.as_str().to_owned())).await?;
        Ok(rows.into_iter().map(|(id,)| to_hand_id(id)).collect())
    }

    async fn hand_attributes(&self, hands: &[HandId], player: Option<&PlayerId>) -> ScanResult<HandAttributes> {
        let ids: Vec<Uuid> = hands.iter().map(|hand| uuid(hand.0)).collect();
        let query = || {
            query_as(include_str!("sql/hand_facts.sql"))
                .bind(ids.clone())
                .bind(ids.first().copied())
                .bind(ids.last().copied())
                .bind(player.map(ToString::to_string))
        };
        let rows: Vec<(_, Option<Uuid>, _, _)> = self.read(query).await?;

        let rows = rows.into_iter();
        Ok(rows
            .map(|(id, at, currency, ended)| HandAttributes {
                hand: to_hand_id(id),
                table: at.map(to_table_id),
                currency,
                ended,
            })
            .collect())
    }
}
