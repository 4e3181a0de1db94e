//! Queries for the lobby and for lists of transfers.

use sqlx::AssertSqlSafe;
use sqlx::types::Uuid;

use super::audit::table_uuids;
use super::row;
use super::state::decode_last_record;
use crate::engine::Chips;
use crate::ledger::{Seq, TableId, Transfer, TransferKind};
use crate::record::Micros;
use crate::store::interface::{
    ListedTable, LobbyFilter, RequestKey, Row, StoreError, StoredRecord, StoredTransfer, TransferQuery, TransferScope,
};
use crate::store::postgres::link::pool::TypedQuery;
use crate::store::postgres::values::{
    decode_chips, decode_record, decode_seat, decode_wallet_key, from_i32, to_i32, uuid,
};

/// The start of the year 10000, in microseconds since 1970. Postgres rejects some later timestamps.
const MAX_TIMESTAMP: i64 = 253_402_300_800_000_000;

/// Clamps a timestamp for use in a comparison. All stored times are between 1970 and the year 10000.
pub(crate) fn clamp_time(at: Micros) -> i64 {
    at.0.clamp(0, MAX_TIMESTAMP)
}

row! {
    /// The columns of `sql/lobby.sql`.
    pub(crate) struct LobbyRow {
        id: Uuid,
        created: i64,
        seq: i32,
        hash: Vec<u8>,
        bytes: Option<Vec<u8>>,
        previous: Option<Vec<u8>>,
    }
}

pub(crate) fn lobby_query(filter: &LobbyFilter, before: Option<(Micros, TableId)>, limit: u32) -> TypedQuery<LobbyRow> {
    let (created, id) = before.map(|(at, id)| (clamp_time(at), uuid(id.0))).unzip();
    sqlx::query_as(include_str!("sql/lobby.sql"))
        .bind(created)
        .bind(id)
        .bind(filter.closed)
        .bind(filter.min_small_bet.map(Chips::units))
        .bind(filter.max_small_bet.map(Chips::units))
        .bind(filter.free_seat)
        .bind(filter.player.as_ref().map(|player| player.as_str().to_owned()))
        .bind(i64::from(limit))
        .bind(filter.currencies.single_currency().map(|currency| currency.as_str().to_owned()))
        .bind(filter.viewer.as_ref().map(|player| player.as_str().to_owned()))
        .bind((!filter.tables.is_empty()).then(|| table_uuids(&filter.tables)))
}

impl LobbyRow {
    /// Decodes the table, keyed by its creation time and ID. The key is available even if the table cannot be decoded.
    pub fn into_keyed_row(self) -> Row<(Micros, TableId), ListedTable> {
        let created_at = Micros(self.created);
        let id = TableId(self.id.into_bytes());
        let last = decode_last_record(self.id, self.seq, self.hash, self.bytes, self.previous);
        let row = last.map(|(previous, record)| ListedTable { created_at, previous, record });
        Row { key: (created_at, id), row }
    }
}

row! {
    /// The columns of `sql/transfers.sql`, which describe one transfer.
    pub(crate) struct TransferRow {
        player: String,
        seq: i32,
        hash: Vec<u8>,
        bytes: Vec<u8>,
        at: i64,
        actor: String,
        request_id: String,
        amount: i64,
        table_id: Option<Uuid>,
        table_seq: Option<i32>,
        seat: Option<i16>,
        purpose: Option<i16>,
    }
}

/// Builds a query for a page of transfers. The sort order is part of the SQL text, because an index scan has a fixed
/// direction.
pub(crate) fn transfers_query(query: &TransferQuery, after: Option<Seq>, limit: u32) -> TypedQuery<TransferRow> {
    let (player, table, position) = match &query.of {
        TransferScope::Wallet { key, table } => (Some(key.as_str().to_owned()), *table, "seq"),
        TransferScope::Table(table) => (None, Some(*table), "table_seq"),
    };
    let (follows, order, start) = if query.oldest_first { (">", "ASC", 0) } else { ("<", "DESC", i32::MAX) };
    let sql = include_str!("sql/transfers.sql");
    let sql = format!("{sql} AND {position} {follows} $5 ORDER BY {position} {order} LIMIT $6");
    sqlx::query_as(AssertSqlSafe(sql))
        .bind(player)
        .bind(table.map(|table| uuid(table.0)))
        .bind(query.from.map(clamp_time))
        .bind(query.until.map(clamp_time))
        .bind(after.map_or(start, |after| to_i32(after.0)))
        .bind(i64::from(limit))
}

impl TransferRow {
    pub fn decode(self) -> Result<StoredTransfer, StoreError> {
        let transfer = self.decode_transfer()?;
        let record = decode_record((self.seq, self.hash, self.bytes))?;
        let request = Some(RequestKey { actor: self.actor, id: self.request_id });
        Ok(StoredTransfer { stored: StoredRecord { record, stored_at: Micros(self.at), request }, transfer })
    }

    fn decode_transfer(&self) -> Result<Transfer, StoreError> {
        // `books.sql` sums the columns themselves, so only one set of values may decode to each transfer.
        let invalid = |what: &str| Err(StoreError::Corrupt(format!("transfer {} has {what}", self.seq)));
        let gains = self.amount > 0;
        let kind = match (self.table_id, self.table_seq, self.seat) {
            (None, None, None) => match TransferKind::from_payment_row(self.amount, self.purpose.map(i64::from)) {
                Some(kind) => kind,
                None => return invalid("an unknown purpose"),
            },
            (Some(_), Some(_), Some(_)) if self.purpose.is_some() => return invalid("both a table and a purpose"),
            (Some(table), Some(seq), Some(seat)) => {
                let table = TableId(table.into_bytes());
                let seq = Seq(from_i32(seq)?);
                match (seat, gains) {
                    (0, true) => TransferKind::Rake { table, seq },
                    (0, false) => return invalid(&format!("{} chips of rake", self.amount)),
                    (seat, true) => TransferKind::CashOut { table, seq, seat: decode_seat(seat)? },
                    (seat, false) => TransferKind::BuyIn { table, seq, seat: decode_seat(seat)? },
                }
            }
            _ => return invalid("only some of `table_id`, `table_seq` and `seat`"),
        };

        Ok(Transfer::for_wallet(&decode_wallet_key(&self.player)?, decode_chips(self.amount.saturating_abs())?, kind))
    }
}
