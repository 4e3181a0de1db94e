//! Reports in SQLite. They are read on a separate connection, so commands do not wait for those reads.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use serde_json::{Value, json};
use sqlx::query::QueryAs;
use sqlx::{AssertSqlSafe, SqliteConnection, query, query_as, raw_sql};

use super::SqliteStore;
use super::connection::begin_write;
use super::error::to_store_error;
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
const ADD_HANDS: &str = "INSERT INTO report_hands (n, at, table_id, table_seq, currency, hand, number, facts) \
                         SELECT value->>0, value->>1, unhex(value->>2), value->>3, \
                             value->>4, unhex(value->>5), value->>6, unhex(value->>7) FROM json_each(?)";
const ADD_SEATS: &str = "INSERT INTO report_seats (n, at, table_id, table_seq, currency, player, kind, chips) \
                         SELECT value->>0, value->>1, unhex(value->>2), value->>3, \
                             value->>4, value->>5, value->>6, value->>7 FROM json_each(?)";
const ADD_SUMS: &str = "INSERT INTO report_rake (currency, kind, is_day, start, name, rake, hands) \
                        SELECT value->>0, value->>1, value->>2, value->>3, value->>4, value->>5, value->>6 \
                        FROM json_each(?) WHERE true \
                        ON CONFLICT DO UPDATE SET hands = hands + excluded.hands, \
                            rake = min(rake, 9223372036854775807 - excluded.rake) + excluded.rake";
const ADD_TOTALS: &str = "\
    INSERT INTO report_totals (currency, player, span, start, figure, billions, units, entries) \
    SELECT value->>0, value->>1, value->>2, value->>3, value->>4, value->>5, value->>6, value->>7 \
    FROM json_each(?) WHERE true \
    ON CONFLICT DO UPDATE SET billions = billions + excluded.billions, units = units + excluded.units, \
        entries = entries + excluded.entries";
const ADD_OPENINGS: &str = "INSERT INTO report_openings (n, table_id, table_seq) \
                            SELECT value->>0, unhex(value->>1), value->>2 FROM json_each(?)";

#[async_trait]
impl ReportStore for SqliteStore {
    async fn report_cursor(&self) -> Result<Cursor, StoreError> {
        rows::decode_cursor(self.run_slow_read(query_as(rows::CURSOR)).await?)
    }

    async fn add_batch(&self, from: &Cursor, to: Head, batch: &Batch) -> Result<bool, StoreError> {
        let inserts = build_inserts(batch);
        let mut connection = self.connection.lock().await;
        let added = insert_batch(connection.get_or_reconnect().await?, from, to, batch.unreadable, inserts)
            .await
            .map_err(to_store_error);
        if added.as_ref().is_err_and(StoreError::is_outage) {
            connection.disconnect().await;
        }
        added
    }

    async fn clear_reports(&self, generation: i64, version: i64) -> Result<(), StoreError> {
        let mut connection = self.connection.lock().await;
        let cleared =
            delete_reports(connection.get_or_reconnect().await?, generation, version).await.map_err(to_store_error);
        if cleared.as_ref().is_err_and(StoreError::is_outage) {
            connection.disconnect().await;
        }
        cleared
    }

    async fn read_period_sums(
        &self,
        currency: &Currency,
        scope: Scope,
        bounds: [Micros; 4],
    ) -> Result<Sums, StoreError> {
        let query = query_as(rows::SUMS).bind(currency.as_str()).bind(scope as i64);
        Ok(rows::decode_sums(self.run_slow_read(bounds.iter().fold(query, |query, bound| query.bind(bound.0))).await?))
    }

    async fn hands_by_time(
        &self,
        currency: &Currency,
        (at, index): (Micros, u64),
        end: Micros,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError> {
        let query = query_as(rows::HANDS_BY_TIME).bind(currency.as_str()).bind(at).bind(to_bigint(index));
        rows::decode_hands(self.run_slow_read(query.bind(end).bind(limit)).await?)
    }

    async fn hands_by_index(&self, currency: &Currency, indexes: Range<u64>) -> Result<Vec<HandRow>, StoreError> {
        let query = query_as(rows::HANDS_BY_INDEX).bind(currency.as_str());
        rows::decode_hands(self.run_slow_read(query.bind(to_bigint(indexes.start)).bind(to_bigint(indexes.end))).await?)
    }

    async fn hands_by_table_range(
        &self,
        stretches: &[TableRange],
        period: &Range<Micros>,
        first: u64,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError> {
        let sql = "SELECT n, at, table_id, table_seq, hand, number, facts FROM json_each(?) CROSS JOIN report_hands \
                   WHERE table_id = unhex(value->>0) AND table_seq >= value->>1 AND table_seq < value->>2 \
                       AND at >= ? AND at < ? AND +n >= ? ORDER BY +n LIMIT ?";
        let range_to_json =
            |(table, seqs): &TableRange| json!([hex::encode(table.0), to_bigint(seqs.start.0), to_bigint(seqs.end.0)]);
        let query = query_as(sql).bind(json_array(stretches.iter().map(range_to_json)));
        let query = query.bind(period.start).bind(period.end).bind(to_bigint(first)).bind(limit);
        rows::decode_hands(self.run_slow_read(query).await?)
    }

    async fn seat_changes(
        &self,
        currency: &Currency,
        player: &PlayerId,
        before: u64,
        limit: u32,
    ) -> Result<Vec<SeatRow>, StoreError> {
        let query = query_as(rows::SEATS).bind(currency.as_str()).bind(player.as_str());
        rows::decode_seats(self.run_slow_read(query.bind(to_bigint(before)).bind(limit)).await?)
    }

    async fn deck_openings(
        &self,
        table: Option<TableId>,
        positions: Range<u64>,
        limit: u32,
    ) -> Result<Vec<OpeningRow>, StoreError> {
        let query = query_as(rows::openings_sql(table.is_some())).bind(table);
        let query = query.bind(to_bigint(positions.start)).bind(to_bigint(positions.end)).bind(limit);
        rows::decode_openings(self.read_list_page(query).await?)
    }

    async fn read_selection_slice(&self, selection: &Selection, first: i64) -> Result<Slice, StoreError> {
        let Selection { currency, period, entries, has_places, .. } = selection;
        let query = query_as(selection.next_key_sql()).bind(currency.to_string()).bind(selection.table_bytes());
        let next: Vec<(Option<i64>,)> = self.run_slow_read(query.bind(first).bind(selection.end_key())).await?;
        let next = next.first().and_then(|row| row.0);
        let query = query_as(selection.slice_sql("BLOB"))
            .bind(currency.to_string())
            .bind(selection.table_bytes())
            .bind(first)
            .bind(next.unwrap_or(selection.end_key()))
            .bind(period.start.0)
            .bind(period.end.0)
            .bind(to_bigint(*entries))
            .bind(*has_places);
        Slice::new(self.run_slow_read(query).await?, next)
    }

    async fn seat_taken_records(&self, selection: &Selection, players: &[&str]) -> Result<Vec<Vec<u8>>, StoreError> {
        let query = query_as(include_str!("seatings.sql"))
            .bind(json!(players).to_string())
            .bind(selection.currency.to_string())
            .bind(to_bigint(selection.entries))
            .bind(selection.period.end.0)
            .bind(selection.table_bytes());
        let records: Vec<(Vec<u8>,)> = self.run_slow_read(query).await?;
        Ok(records.into_iter().map(|(bytes,)| bytes).collect())
    }

    async fn uncollected_rake(&self, currency: &Currency) -> Result<Vec<(TableId, i64)>, StoreError> {
        self.run_slow_read(query_as(rows::UNCOLLECTED).bind(currency.as_str())).await
    }

    async fn read_totals(&self, query: &TotalsQuery) -> Result<Totals, StoreError> {
        let players =
            if query.players.is_some() { "player IN (SELECT value FROM json_each($4))" } else { "+player <> ''" };
        let ranges = query.ranges.iter().map(|(span, times)| json!([*span as i64, times.start.0, times.end.0]));
        let totals = query_as(AssertSqlSafe(format!(include_str!("totals.sql"), players = players)))
            .bind(query.currency.as_str())
            .bind(json_array(ranges))
            .bind(query.by_quarter_hour)
            .bind(json!(query.players).to_string());
        rows::decode_totals(&query.currency, self.run_slow_read(totals).await?)
    }

    async fn last_replayed_commit(&self) -> Result<Option<Micros>, StoreError> {
        Ok(None)
    }

    async fn books(&self, currencies: &Currencies) -> Result<BTreeMap<String, Books>, StoreError> {
        let sql = format!(include_str!("books.sql"), holdings = HOLDINGS, purpose = self.purpose_sql().await?);
        let query = query_as(AssertSqlSafe(sql)).bind(currencies.single_currency().map(Currency::as_str));
        Ok(rows::decode_books(self.run_slow_read(query).await?))
    }

    async fn counted_books(&self, currencies: &Currencies, limit: u32) -> Result<CountedBooks, StoreError> {
        let sql = format!(include_str!("counted_books.sql"), holdings = HOLDINGS);
        let query = query_as(AssertSqlSafe(sql)).bind(currencies.single_currency().map(Currency::as_str));
        Ok(rows::decode_counted_books(self.run_slow_read(query.bind(limit)).await?))
    }
}

/// The insert statements for a batch, each with its rows as JSON.
type Inserts = [(&'static str, String); 5];

fn build_inserts(batch: &Batch) -> Inserts {
    let hands = batch.hands.iter().map(|(currency, row)| {
        let Stamp { index, at, table, table_seq } = row.stamp;
        let [table, hand, facts] = [&table.0[..], &row.hand.0, &row.facts].map(hex::encode);
        json!([index, at.0, table, table_seq.0, currency.as_str(), hand, row.number, facts])
    });
    let seats = batch.seats.iter().map(|(currency, player, row)| {
        let Stamp { index, at, table, table_seq } = row.stamp;
        let table = hex::encode(table.0);
        json!([index, at.0, table, table_seq.0, currency.as_str(), player.as_str(), row.change as i64, row.chips])
    });
    let sums = batch.all_sums().into_iter().map(|(key, sum)| {
        let scope = key.scope as i64;
        let rake = saturating_i64(sum.rake);
        json!([key.currency.as_str(), scope, key.is_day, key.start.0, key.name, rake, sum.hands])
    });
    let totals = batch.all_totals().into_iter().map(|(key, total)| {
        let [span, figure] = [key.span as i64, key.figure as i64];
        let [billions, units] = rows::split_sum(total.amount);
        json!([key.currency.as_str(), key.player, span, key.start.0, figure, billions, units, total.entries])
    });
    let openings = batch.openings.iter().map(|row| json!([row.index, hex::encode(row.table.0), row.seq.0]));

    [
        (ADD_HANDS, json_array(hands)),
        (ADD_SEATS, json_array(seats)),
        (ADD_SUMS, json_array(sums)),
        (ADD_TOTALS, json_array(totals)),
        (ADD_OPENINGS, json_array(openings)),
    ]
}

fn json_array(rows: impl Iterator<Item = Value>) -> String {
    rows.collect::<Value>().to_string()
}

async fn insert_batch(
    conn: &mut SqliteConnection,
    from: &Cursor,
    to: Head,
    unreadable: u64,
    inserts: Inserts,
) -> Result<bool, sqlx::Error> {
    let mut transaction = begin_write(conn).await?;
    let sql = "UPDATE report_cursor SET size = ?, root = ?, unreadable = unreadable + ? \
               WHERE generation = ? AND size = ?";
    let update = query(sql).bind(to_bigint(to.size)).bind(&to.root.0[..]).bind(to_bigint(unreadable));
    let update = update.bind(from.generation).bind(to_bigint(from.head.size));
    if update.execute(&mut *transaction).await?.rows_affected() == 0 {
        return transaction.rollback().await.map(|()| false);
    }

    for (sql, rows) in inserts {
        query(sql).bind(rows).execute(&mut *transaction).await?;
    }
    transaction.commit().await.map(|()| true)
}

async fn delete_reports(conn: &mut SqliteConnection, generation: i64, version: i64) -> Result<(), sqlx::Error> {
    let mut transaction = begin_write(conn).await?;
    let sql = "UPDATE report_cursor SET version = ?, generation = generation + 1, size = 0, root = x'', unreadable = 0 \
               WHERE generation = ?";
    if query(sql).bind(version).bind(generation).execute(&mut *transaction).await?.rows_affected() > 0 {
        let sql = "DELETE FROM report_hands; DELETE FROM report_seats; DELETE FROM report_rake; \
                   DELETE FROM report_totals; DELETE FROM report_openings";
        raw_sql(sql).execute(&mut *transaction).await?;
    }
    transaction.commit().await
}

#[async_trait]
impl ReportAudit for SqliteStore {
    async fn stored_sums(&self, after: &SumId, limit: u32) -> Result<(u64, Vec<StoredSum>), StoreError> {
        let (sql, texts, numbers) = audit::sums_query(after);
        let query = texts.into_iter().fold(query_as(sql), QueryAs::bind);
        let query = numbers.into_iter().fold(query, QueryAs::bind).bind(limit);
        Ok(audit::decode_sums(after, self.run_slow_read(query).await?))
    }

    async fn stored_openings(&self, first: i64, limit: u32) -> Result<Vec<StoredOpening>, StoreError> {
        self.run_slow_read(query_as(audit::OPENINGS).bind(first).bind(limit)).await
    }

    async fn stored_hands(&self, first: i64, limit: u32) -> Result<Vec<StoredHand>, StoreError> {
        let rows = self.run_slow_read(query_as(audit::HANDS).bind(first).bind(limit)).await?;
        Ok(rows.into_iter().map(StoredHand::new).collect())
    }

    async fn stored_seats(&self, first: Option<&StoredSeat>, limit: u32) -> Result<Vec<StoredSeat>, StoreError> {
        let (currency, player, index) = StoredSeat::page_key(first);
        let query = query_as(audit::SEATS).bind(currency).bind(player).bind(index);
        let rows = self.run_slow_read(query.bind(limit)).await?;
        Ok(rows.into_iter().map(StoredSeat::new).collect())
    }
}
