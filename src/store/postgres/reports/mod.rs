//! The reports in Postgres, and the queries that audit their rows.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::types::Uuid;
use sqlx::{AssertSqlSafe, query_as};

use super::PostgresStore;
use super::error::Refusal;
use super::link::options::ReadMode;
use super::link::pool::TypedQuery;
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::evidence::Head;
use crate::ledger::TableId;
use crate::store::interface::StoreError;
use crate::store::interface::audit::reports::{ReportAudit, StoredHand, StoredOpening, StoredSeat, StoredSum, SumId};
use crate::store::interface::log::to_bigint;
use crate::store::interface::reports::{
    Batch, Books, CountedBooks, Cursor, HandRow, OpeningRow, ReportStore, Scope, SeatRow, Selection, Slice, Stamp,
    Sums, TableRange, Totals, TotalsQuery, rows, saturating_i64,
};
use crate::store::shared::report_audit as audit;

const HOLDINGS: &str = include_str!("holdings.sql");

#[async_trait]
impl ReportStore for PostgresStore {
    async fn report_cursor(&self) -> Result<Cursor, StoreError> {
        rows::decode_cursor(self.shares.reports.read(|| query_as(rows::CURSOR)).await?)
    }

    async fn add_batch(&self, from: &Cursor, to: Head, batch: &Batch) -> Result<bool, StoreError> {
        Ok(!self.shares.reports.write(build_batch_insert_query(from, to, batch)).await?.is_empty())
    }

    async fn clear_reports(&self, generation: i64, version: i64) -> Result<(), StoreError> {
        let query = query_as::<_, ()>("SELECT razz_clear_reports($1, $2)").bind(version).bind(generation);
        self.shares.reports.write(query).await.map(drop)
    }

    async fn read_period_sums(
        &self,
        currency: &Currency,
        scope: Scope,
        bounds: [Micros; 4],
    ) -> Result<Sums, StoreError> {
        let query = query_as(rows::SUMS).bind(currency.to_string()).bind(scope as i64);
        Ok(rows::decode_sums(
            self.shares.reports.run_slow_read(bounds.iter().fold(query, |query, bound| query.bind(bound.0))).await?,
        ))
    }

    async fn hands_by_time(
        &self,
        currency: &Currency,
        (at, index): (Micros, u64),
        end: Micros,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError> {
        let query = || {
            query_as(rows::HANDS_BY_TIME)
                .bind(currency.to_string())
                .bind(at.0)
                .bind(to_bigint(index))
                .bind(end.0)
                .bind(i64::from(limit))
        };
        rows::decode_hands(self.shares.reports.read(query).await?)
    }

    async fn hands_by_index(&self, currency: &Currency, indexes: Range<u64>) -> Result<Vec<HandRow>, StoreError> {
        let query = || {
            query_as(rows::HANDS_BY_INDEX)
                .bind(currency.to_string())
                .bind(to_bigint(indexes.start))
                .bind(to_bigint(indexes.end))
        };
        rows::decode_hands(self.shares.reports.read(query).await?)
    }

    async fn hands_by_table_range(
        &self,
        stretches: &[TableRange],
        period: &Range<Micros>,
        first: u64,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError> {
        // `+ 0` keeps the planner from using another index.
        let sql = "SELECT n, at, table_id, table_seq, hand, number, facts \
                   FROM unnest($1, $2, $3) AS asked (id, low, high) \
                   JOIN report_hands ON table_id = id AND table_seq >= low AND table_seq < high \
                   WHERE at + 0 >= $4 AND at + 0 < $5 AND n + 0 >= $6 ORDER BY n + 0 LIMIT $7";
        let query = || {
            query_as(sql)
                .bind(collect_column(stretches, |(table, _)| table.0.to_vec()))
                .bind(collect_column(stretches, |(_, seqs)| to_bigint(seqs.start.0)))
                .bind(collect_column(stretches, |(_, seqs)| to_bigint(seqs.end.0)))
                .bind(period.start.0)
                .bind(period.end.0)
                .bind(to_bigint(first))
                .bind(i64::from(limit))
        };
        rows::decode_hands(self.shares.reports.read(query).await?)
    }

    async fn seat_changes(
        &self,
        currency: &Currency,
        player: &PlayerId,
        before: u64,
        limit: u32,
    ) -> Result<Vec<SeatRow>, StoreError> {
        let query = || {
            query_as(rows::SEATS)
                .bind(currency.to_string())
                .bind(player.to_string())
                .bind(to_bigint(before))
                .bind(i64::from(limit))
        };
        rows::decode_seats(self.shares.reports.read_in_index_order(query).await?)
    }

    async fn deck_openings(
        &self,
        table: Option<TableId>,
        positions: Range<u64>,
        limit: u32,
    ) -> Result<Vec<OpeningRow>, StoreError> {
        let query = || {
            query_as(rows::openings_sql(table.is_some()))
                .bind(table.map(|table| table.0.to_vec()))
                .bind(to_bigint(positions.start))
                .bind(to_bigint(positions.end))
                .bind(i64::from(limit))
        };
        rows::decode_openings(self.shares.lists.read(query).await?)
    }

    async fn read_selection_slice(&self, selection: &Selection, first: i64) -> Result<Slice, StoreError> {
        let Selection { currency, period, entries, has_places, .. } = selection;
        let query = || {
            query_as(selection.next_key_sql())
                .bind(currency.to_string())
                .bind(selection.table_bytes())
                .bind(first)
                .bind(selection.end_key())
        };
        let next: Vec<(Option<i64>,)> = self.shares.reports.read_in_index_order(query).await?;
        let next = next.first().and_then(|row| row.0);

        let query = || {
            query_as(selection.slice_sql("bytea"))
                .bind(currency.to_string())
                .bind(selection.table_bytes())
                .bind(first)
                .bind(next.unwrap_or(selection.end_key()))
                .bind(period.start.0)
                .bind(period.end.0)
                .bind(to_bigint(*entries))
                .bind(*has_places)
        };
        Slice::new(self.shares.reports.read(query).await?, next)
    }

    async fn seat_taken_records(&self, selection: &Selection, players: &[&str]) -> Result<Vec<Vec<u8>>, StoreError> {
        let query = || {
            query_as(include_str!("seatings.sql"))
                .bind(collect_column(players, ToString::to_string))
                .bind(selection.currency.to_string())
                .bind(to_bigint(selection.entries))
                .bind(selection.period.end.0)
                .bind(selection.table_bytes())
        };
        let records: Vec<(Vec<u8>,)> = self.shares.reports.read_in_index_order(query).await?;
        Ok(records.into_iter().map(|(bytes,)| bytes).collect())
    }

    async fn uncollected_rake(&self, currency: &Currency) -> Result<Vec<(TableId, i64)>, StoreError> {
        let tables: Vec<(Uuid, i64)> =
            self.shares.reports.read(|| query_as(rows::UNCOLLECTED).bind(currency.to_string())).await?;
        Ok(tables.into_iter().map(|(id, rake)| (TableId(id.into_bytes()), rake)).collect())
    }

    async fn read_totals(&self, query: &TotalsQuery) -> Result<Totals, StoreError> {
        let totals = query_as(include_str!("totals.sql"))
            .bind(query.currency.to_string())
            .bind(collect_column(&query.ranges, |(span, _)| *span as i64))
            .bind(collect_column(&query.ranges, |(_, times)| times.start.0))
            .bind(collect_column(&query.ranges, |(_, times)| times.end.0))
            .bind(query.by_quarter_hour)
            .bind(query.players.clone());
        rows::decode_totals(&query.currency, self.shares.reports.run_slow_read(totals).await?)
    }

    async fn last_replayed_commit(&self) -> Result<Option<Micros>, StoreError> {
        let sql = "SELECT coalesce(extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000000, 0)::bigint \
                   WHERE pg_is_in_recovery()";
        let times = self.shares.reports.read_unless(Refusal::Unsupported, ReadMode::Normal, || query_as(sql)).await?;
        // An Aurora reader refuses the function. A primary never calls it, so this server is a standby.
        Ok(times.unwrap_or_else(|| vec![(0,)]).pop().map(|(time,)| Micros(time)))
    }

    async fn books(&self, currencies: &Currencies) -> Result<BTreeMap<String, Books>, StoreError> {
        let sql = format!(include_str!("books.sql"), holdings = HOLDINGS);
        let query = query_as(AssertSqlSafe(sql)).bind(currencies.single_currency().map(Currency::to_string));
        Ok(rows::decode_books(self.shares.reports.scan_table(query).await?))
    }

    async fn counted_books(&self, currencies: &Currencies, limit: u32) -> Result<CountedBooks, StoreError> {
        let sql = format!(include_str!("counted_books.sql"), holdings = HOLDINGS);
        let query = query_as(AssertSqlSafe(sql)).bind(currencies.single_currency().map(Currency::to_string));
        Ok(rows::decode_counted_books(self.shares.reports.scan_with_lookups(query.bind(i64::from(limit))).await?))
    }
}

fn build_batch_insert_query(from: &Cursor, to: Head, batch: &Batch) -> TypedQuery<(i64,)> {
    let Batch { hands, seats, openings, unreadable, .. } = batch;
    let (sums, totals) = (batch.all_sums(), batch.all_totals());
    let query = query_as(include_str!("add.sql"))
        .bind(from.generation)
        .bind(to_bigint(from.head.size))
        .bind(to_bigint(to.size))
        .bind(to.root.0.to_vec())
        .bind(to_bigint(*unreadable));

    let query = bind_stamps(query, &collect_column(hands, |(_, row)| row.stamp))
        .bind(collect_column(hands, |(currency, _)| currency.to_string()))
        .bind(collect_column(hands, |(_, row)| row.hand.0.to_vec()))
        .bind(collect_column(hands, |(_, row)| to_bigint(row.number)))
        .bind(collect_column(hands, |(_, row)| row.facts.clone()));

    bind_stamps(query, &collect_column(seats, |(.., row)| row.stamp))
        .bind(collect_column(seats, |(currency, ..)| currency.to_string()))
        .bind(collect_column(seats, |(_, player, _)| player.to_string()))
        .bind(collect_column(seats, |(.., row)| row.change as i64))
        .bind(collect_column(seats, |(.., row)| row.chips))
        .bind(collect_column(sums.keys(), |key| key.currency.to_string()))
        .bind(collect_column(sums.keys(), |key| key.scope as i64))
        .bind(collect_column(sums.keys(), |key| key.is_day))
        .bind(collect_column(sums.keys(), |key| key.start.0))
        .bind(collect_column(sums.keys(), |key| key.name.clone()))
        .bind(collect_column(sums.values(), |sum| saturating_i64(sum.rake)))
        .bind(collect_column(sums.values(), |sum| sum.hands))
        .bind(collect_column(totals.keys(), |key| key.currency.to_string()))
        .bind(collect_column(totals.keys(), |key| key.player.clone()))
        .bind(collect_column(totals.keys(), |key| key.span as i64))
        .bind(collect_column(totals.keys(), |key| key.start.0))
        .bind(collect_column(totals.keys(), |key| key.figure as i64))
        .bind(collect_column(totals.values(), |total| rows::split_sum(total.amount)[0]))
        .bind(collect_column(totals.values(), |total| rows::split_sum(total.amount)[1]))
        .bind(collect_column(totals.values(), |total| total.entries))
        .bind(collect_column(openings, |row| to_bigint(row.index)))
        .bind(collect_column(openings, |row| row.table.0.to_vec()))
        .bind(collect_column(openings, |row| to_bigint(row.seq.0)))
}

fn bind_stamps(query: TypedQuery<(i64,)>, stamps: &[Stamp]) -> TypedQuery<(i64,)> {
    query
        .bind(collect_column(stamps, |stamp| to_bigint(stamp.index)))
        .bind(collect_column(stamps, |stamp| stamp.at.0))
        .bind(collect_column(stamps, |stamp| stamp.table.0.to_vec()))
        .bind(collect_column(stamps, |stamp| to_bigint(stamp.table_seq.0)))
}

fn collect_column<R, T>(rows: impl IntoIterator<Item = R>, value: impl Fn(R) -> T) -> Vec<T> {
    rows.into_iter().map(value).collect()
}

#[async_trait]
impl ReportAudit for PostgresStore {
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError> {
        let query = || {
            let (sql, texts, numbers) = audit::sums_query(after);
            let query = texts.into_iter().fold(query_as(sql), QueryAs::bind);
            numbers.into_iter().fold(query, QueryAs::bind).bind(i64::from(limit))
        };
        Ok(audit::decode_sums(after, self.shares.lists.read_in_index_order(query).await?))
    }

    async fn stored_openings(&self, first: i64, limit: u32) -> Result<Vec<StoredOpening>, StoreError> {
        self.shares.lists.read_in_index_order(|| query_as(audit::OPENINGS).bind(first).bind(i64::from(limit))).await
    }

    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError> {
        let query = || query_as(audit::HANDS).bind(first).bind(i64::from(limit));
        Ok(self.shares.lists.read_in_index_order(query).await?.into_iter().map(StoredHand::new).collect())
    }

    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError> {
        let (currency, player, index) = StoredSeat::page_key(first);
        let query = || {
            query_as(audit::SEATS).bind(currency.to_owned()).bind(player.to_owned()).bind(index).bind(i64::from(limit))
        };
        let rows = self.shares.lists.read_in_index_order(query).await?;
        Ok(rows.into_iter().map(StoredSeat::new).collect())
    }
}
