//! The SQLite implementation of `AuditReads`.

use async_trait::async_trait;
use sqlx::sqlite::SqliteRow;
use sqlx::{Connection as _, FromRow, Row as _, SqliteConnection, query_as};

use super::error::to_store_error;
use super::types::to_integer;
use super::{SqliteStore, orphans};
use crate::engine::{Chips, PlayerId, Seat};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::{ChainedRecord, Hash, Micros, Seq};
use crate::store::interface::{AuditReads, AuditedHand, Orphan, Row, StoreError, StoredRecord, StoredWallet, Total};

type RecordRow = (u64, Seq, Hash, Vec<u8>, Micros);
type ResultRow = (u64, PlayerId, u8, Chips, Chips, Chips);

#[async_trait]
impl AuditReads for SqliteStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        let sql = "SELECT * FROM table_records WHERE table_id = ? AND seq > ? ORDER BY seq LIMIT ?";
        self.connection.lock().await.fetch_rows(query_as(sql).bind(table).bind(after).bind(limit)).await
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        let mut connection = self.connection.lock().await;
        let hands = loop {
            let hands = hands_of(connection.get_or_reconnect().await?, table, after, limit).await;
            if !connection.is_outdated() {
                break hands;
            }
        };
        if hands.as_ref().is_err_and(StoreError::is_outage) {
            connection.disconnect().await;
        }
        hands
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        let query = query_as("SELECT * FROM wallets WHERE player > coalesce(?, '') ORDER BY player LIMIT ?");
        self.connection.lock().await.fetch_rows(query.bind(after.map(str::to_owned)).bind(limit)).await
    }

    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        orphans::find_orphans(self, limit).await
    }
}

/// Gives each hand its records and results. All three lists must be sorted by hand number.
fn group_rows_by_hand(
    hands: Vec<(HandId, u64)>,
    record_rows: Vec<RecordRow>,
    result_rows: Vec<ResultRow>,
) -> Result<Vec<AuditedHand>, StoreError> {
    let mut record_rows = record_rows.into_iter().peekable();
    let mut result_rows = result_rows.into_iter().peekable();
    let mut audited = Vec::with_capacity(hands.len());
    for (id, number) in hands {
        let records = std::iter::from_fn(|| record_rows.next_if(|(row_number, ..)| *row_number == number));
        let results = std::iter::from_fn(|| result_rows.next_if(|(row_number, ..)| *row_number == number));
        audited.push(AuditedHand {
            id,
            number,
            records: records.map(decode_record).collect(),
            results: results.map(decode_result).collect::<Result<_, _>>()?,
        });
    }
    Ok(audited)
}

/// Reads a page of hands in one transaction. Otherwise, if another process ended a hand between the queries, that hand
/// would have results but no final record.
async fn hands_of(
    conn: &mut SqliteConnection,
    table: TableId,
    after: u64,
    limit: u32,
) -> Result<Vec<AuditedHand>, StoreError> {
    let mut snapshot = conn.begin().await.map_err(to_store_error)?;
    let sql = "SELECT hand, number FROM hands WHERE table_id = ? AND number > ? ORDER BY number LIMIT ?";
    let query = query_as(sql).bind(table).bind(to_integer(after)).bind(limit);
    let hands: Vec<(HandId, u64)> = query.fetch_all(&mut *snapshot).await.map_err(to_store_error)?;
    let last = to_integer(hands.last().map_or(0, |(_, number)| *number));

    let sql = "SELECT number, seq, hash, bytes, stored_at FROM hands JOIN hand_records USING (hand) \
               WHERE table_id = ? AND number > ? AND number <= ? ORDER BY number, seq";
    let query = query_as(sql).bind(table).bind(to_integer(after)).bind(last);
    let records: Vec<RecordRow> = query.fetch_all(&mut *snapshot).await.map_err(to_store_error)?;

    let sql = "SELECT number, player, seat, put_in, won, rake FROM hands JOIN hand_players USING (hand) \
               WHERE table_id = ? AND number > ? AND number <= ? ORDER BY number, seat";
    let query = query_as(sql).bind(table).bind(to_integer(after)).bind(last);
    let results: Vec<ResultRow> = query.fetch_all(&mut *snapshot).await.map_err(to_store_error)?;
    snapshot.rollback().await.map_err(to_store_error)?;

    group_rows_by_hand(hands, records, results)
}

/// A row of `total.sql`.
pub(super) struct CurrencyTotal(pub String, pub Total);

impl FromRow<'_, SqliteRow> for CurrencyTotal {
    fn from_row(row: &SqliteRow) -> Result<CurrencyTotal, sqlx::Error> {
        Ok(CurrencyTotal(row.try_get("currency")?, Total::from_row(row)?))
    }
}

impl FromRow<'_, SqliteRow> for Total {
    fn from_row(row: &SqliteRow) -> Result<Total, sqlx::Error> {
        let sum = |quotients: usize, remainders: usize| -> Result<i128, sqlx::Error> {
            let (quotients, remainders): (i64, i64) = (row.try_get(quotients)?, row.try_get(remainders)?);
            Ok(i128::from(quotients) * 1_000_000_000 + i128::from(remainders))
        };
        Ok(Total { deposited: sum(0, 1)?, in_wallets: sum(2, 3)?, at_tables: sum(4, 5)? })
    }
}

fn decode_record((_, seq, hash, bytes, stored_at): RecordRow) -> StoredRecord {
    StoredRecord { record: ChainedRecord { seq, hash, bytes }, stored_at, request: None }
}

fn decode_result((number, player, seat, put_in, won, rake): ResultRow) -> Result<PlayerResult, StoreError> {
    let seat =
        Seat::new(seat).ok_or_else(|| StoreError::Corrupt(format!("hand {number} has a result of seat {seat}")))?;
    Ok(PlayerResult { player, seat, put_in, won, rake })
}
