//! Queries for the state of tables, hands and wallets. Each is a single statement.

use std::time::Duration;

use sqlx::types::Uuid;

use super::row;
use crate::engine::{PerSeat, TableChips};
use crate::ledger::{HandId, Seq, TableId, WalletKey};
use crate::record::{ChainedRecord, Hash, Tip};
use crate::store::interface::{Epoch, LatestHand, OpenHand, Position, Row, SeenTable, StoreError, StoredTable};
use crate::store::postgres::link::pool::TypedQuery;
use crate::store::postgres::values::{
    RecordRow, decode_chips, decode_hash, decode_player, decode_tip, from_i32, to_i32, uuid,
};

row! {
    /// The columns of `sql/table.sql`.
    pub(crate) struct TableRow {
        id: Uuid,
        epoch: i64,
        seq: i32,
        hash: Vec<u8>,
        bytes: Option<Vec<u8>>,
        previous: Option<Vec<u8>>,
        players: Vec<Option<String>>,
        stacks: Vec<i64>,
        rake: i64,
        bank: i64,
        hands: i32,
        hand: Option<Uuid>,
        hand_open: bool,
        last_hash: Option<Vec<u8>>,
    }
}

pub(crate) fn table_query(table: TableId) -> TypedQuery<TableRow> {
    sqlx::query_as(concat!(include_str!("sql/table.sql"), "WHERE id = $1")).bind(uuid(table.0))
}

pub(crate) fn tables_query(after: Option<TableId>, limit: u32) -> TypedQuery<TableRow> {
    let sql = concat!(include_str!("sql/table.sql"), "WHERE $1 IS NULL OR id > $1 ORDER BY id LIMIT $2");
    sqlx::query_as(sql).bind(after.map(|table| uuid(table.0))).bind(i64::from(limit))
}

pub(crate) fn tables_by_id_query(tables: &[TableId]) -> TypedQuery<TableRow> {
    let ids: Vec<Uuid> = tables.iter().map(|table| uuid(table.0)).collect();
    sqlx::query_as(concat!(include_str!("sql/table.sql"), "WHERE id = ANY ($1)")).bind(ids)
}

impl TableRow {
    /// Decodes the table, keyed by its ID. The key is available even if the table cannot be decoded.
    pub fn into_keyed_row(self) -> Row<TableId, StoredTable> {
        Row { key: TableId(self.id.into_bytes()), row: self.decode() }
    }

    pub fn decode(self) -> Result<StoredTable, StoreError> {
        let (previous, record) = decode_last_record(self.id, self.seq, self.hash, self.bytes, self.previous)?;
        let latest = self.hand.map(|id| LatestHand { id: HandId(id.into_bytes()), is_open: self.hand_open });
        Ok(StoredTable {
            id: TableId(self.id.into_bytes()),
            epoch: Epoch(self.epoch),
            previous,
            record,
            players: decode_per_seat(self.players, |name| name.map(|name| decode_player(&name)).transpose())?,
            chips: TableChips { seats: decode_per_seat(self.stacks, decode_chips)?, rake: decode_chips(self.rake)? },
            bank: self.bank,
            hands: from_i32(self.hands)?,
            latest,
            last_hand: self.last_hash.map_or(Ok(Hash::default()), decode_hash)?,
        })
    }
}

/// Decodes a table's last record. Returns the previous record's sequence number and hash, followed by the decoded
/// record.
pub(super) fn decode_last_record(
    table: Uuid,
    seq: i32,
    last: Vec<u8>,
    bytes: Option<Vec<u8>>,
    previous: Option<Vec<u8>>,
) -> Result<(Tip, ChainedRecord), StoreError> {
    let seq = from_i32(seq)?;
    let missing = || StoreError::Corrupt(format!("record {seq} of table {table} is missing"));
    let record = ChainedRecord { seq: Seq(seq), hash: decode_hash(last)?, bytes: bytes.ok_or_else(missing)? };
    let previous = Tip { seq: Seq(seq.saturating_sub(1)), hash: previous.map_or(Ok(Hash::default()), decode_hash)? };
    Ok((previous, record))
}

/// A table's position: the epoch, its last record, its latest hand, and the last record of the requested hand.
pub(crate) type PositionRow = (i64, i32, Vec<u8>, Option<Uuid>, bool, Option<i32>, Option<Vec<u8>>);

pub(crate) fn position_query(table: TableId, latest: Option<HandId>) -> TypedQuery<PositionRow> {
    let sql = include_str!("sql/position.sql");
    sqlx::query_as(sql).bind(uuid(table.0)).bind(latest.map(|hand| uuid(hand.0)))
}

pub(crate) fn decode_position(row: PositionRow) -> Result<Position, StoreError> {
    let (epoch, seq, table_hash, hand, hand_open, hand_seq, hand_hash) = row;
    Ok(Position {
        epoch: Epoch(epoch),
        table: decode_tip(seq, table_hash)?,
        latest: hand.map(|id| LatestHand { id: HandId(id.into_bytes()), is_open: hand_open }),
        hand: hand_seq.zip(hand_hash).map_or(Ok(Tip::default()), |(seq, hash)| decode_tip(seq, hash))?,
    })
}

pub(crate) fn changed_tables_query(seen: &[SeenTable]) -> TypedQuery<(Uuid,)> {
    sqlx::query_as(include_str!("sql/moved.sql"))
        .bind(seen.iter().map(|one| uuid(one.table.0)).collect::<Vec<_>>())
        .bind(seen.iter().map(|one| to_i32(one.seq.0)).collect::<Vec<_>>())
        .bind(seen.iter().map(|one| one.hand.map(|hand| uuid(hand.0))).collect::<Vec<_>>())
        .bind(seen.iter().map(|one| to_i32(one.hand_seq.0)).collect::<Vec<_>>())
}

/// Builds a query for a hand's records, each with its age in microseconds.
pub(crate) fn hand_query(hand: HandId) -> TypedQuery<(i32, Vec<u8>, Vec<u8>, i64)> {
    let sql = "SELECT seq, hash, bytes, \
        (extract(epoch FROM clock_timestamp() - least(greatest(stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint \
        FROM hand_records WHERE hand = $1 ORDER BY seq";
    sqlx::query_as(sql).bind(uuid(hand.0))
}

pub(crate) fn hand_id_query(table: TableId, number: u64) -> TypedQuery<(Uuid,)> {
    sqlx::query_as("SELECT hand FROM hands WHERE table_id = $1 AND number = $2")
        .bind(uuid(table.0))
        .bind(to_i32(number))
}

pub(crate) fn deck_query(hand: HandId) -> TypedQuery<(Vec<u8>, Vec<u8>)> {
    sqlx::query_as("SELECT key_id, sealed FROM hands WHERE hand = $1").bind(uuid(hand.0))
}

/// The epoch, followed by the wallet's last sequence number, hash and balance if the wallet exists.
pub(crate) type WalletRow = (i64, Option<i32>, Option<Vec<u8>>, Option<i64>);

pub(crate) fn wallet_query(wallet: &WalletKey) -> TypedQuery<WalletRow> {
    let sql = "SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint, seq, hash, balance \
               FROM (SELECT) AS always LEFT JOIN wallets ON player = $1";
    sqlx::query_as(sql).bind(wallet.as_str().to_owned())
}

pub(crate) fn table_request_query(table: TableId, actor: &str, id: &str) -> TypedQuery<RecordRow> {
    let sql = "SELECT seq, hash, bytes FROM table_records WHERE table_id = $1 AND actor = $2 AND request_id = $3";
    sqlx::query_as(sql).bind(uuid(table.0)).bind(actor.to_owned()).bind(id.to_owned())
}

pub(crate) fn wallet_request_query(wallet: &WalletKey, actor: &str, id: &str) -> TypedQuery<RecordRow> {
    let sql = "SELECT seq, hash, bytes FROM wallet_records \
               WHERE player = $1 AND actor = $2 AND request_id = $3 AND table_id IS NULL";
    sqlx::query_as(sql).bind(wallet.as_str().to_owned()).bind(actor.to_owned()).bind(id.to_owned())
}

/// An open hand's table, ID and number, followed by its last record's sequence number and age in microseconds.
pub(crate) type OpenHandRow = (Uuid, Uuid, i32, Option<i32>, Option<i64>);

pub(crate) fn open_hands_query(after: Option<TableId>, limit: u32) -> TypedQuery<OpenHandRow> {
    sqlx::query_as(include_str!("sql/open_hands.sql")).bind(after.map(|table| uuid(table.0))).bind(i64::from(limit))
}

pub(crate) fn overdue_hands_query(after: Option<TableId>, limit: u32) -> TypedQuery<OpenHandRow> {
    sqlx::query_as(include_str!("sql/overdue_hands.sql")).bind(after.map(|table| uuid(table.0))).bind(i64::from(limit))
}

pub(crate) fn idle_tables_query(after: Option<TableId>, limit: u32) -> TypedQuery<(Uuid,)> {
    sqlx::query_as(include_str!("sql/idle_tables.sql")).bind(after.map(|table| uuid(table.0))).bind(i64::from(limit))
}

pub(crate) fn decode_open_hand((table, hand, number, seq, age): OpenHandRow) -> Result<OpenHand, StoreError> {
    Ok(OpenHand {
        table: TableId(table.into_bytes()),
        hand: HandId(hand.into_bytes()),
        number: from_i32(number)?,
        seq: Seq(from_i32(seq.unwrap_or(0))?),
        idle: decode_age(seq.and(age).unwrap_or(0)),
    })
}

/// Converts a record's age to a `Duration`. A negative age means that the clock was set back, so the real age is
/// unknown and is treated as very long.
pub(crate) fn decode_age(micros: i64) -> Duration {
    u64::try_from(micros).map_or(Duration::MAX, Duration::from_micros)
}

pub(crate) fn in_play_query() -> TypedQuery<(i64, i64, i64)> {
    sqlx::query_as(
        "SELECT count(*) FILTER (WHERE hand_open), \
         coalesce(sum(s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8) FILTER (WHERE hand_open AND currency = ''), 0)::bigint, \
         coalesce(sum(num_nonnulls(p1, p2, p3, p4, p5, p6, p7, p8)), 0)::bigint \
         FROM tables WHERE NOT closed",
    )
}

fn decode_per_seat<T, U: Default>(
    values: Vec<T>,
    read: impl Fn(T) -> Result<U, StoreError>,
) -> Result<PerSeat<U>, StoreError> {
    let mut seats = PerSeat::<U>::default();
    for ((_, seat), value) in seats.iter_mut().zip(values) {
        *seat = read(value)?;
    }
    Ok(seats)
}
