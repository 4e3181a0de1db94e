//! Converts between SQLite's rows and values and the domain types.

use std::time::Duration;

use sqlx::encode::IsNull;
use sqlx::error::BoxDynError;
use sqlx::sqlite::{SqliteArgumentsBuffer, SqliteRow, SqliteTypeInfo, SqliteValueRef};
use sqlx::{Decode, Encode, FromRow, Row as _, Sqlite, Type};

use crate::engine::{Chips, PerSeat, PlayerId, Seat, TableChips};
use crate::ledger::{HandId, TableId, Transfer, TransferKind, WalletKey};
use crate::record::{ChainedRecord, Hash, Micros, Seq, Tip};
use crate::store::interface::{
    Epoch, LatestHand, ListedTable, Position, RequestKey, Row, SealedDeck, StoreError, StoredRecord, StoredTable,
    StoredTransfer, StoredWallet,
};

type DecodeResult<T> = Result<T, sqlx::Error>;

/// The epoch is constant, because SQLite runs inside this process and cannot restart separately.
pub(super) const EPOCH: Epoch = Epoch(0);

/// Converts a row's age to a `Duration`. A negative age means that the clock was set back, and counts as
/// `Duration::MAX`.
pub(super) fn idle_duration(micros: i64) -> Duration {
    u64::try_from(micros).map_or(Duration::MAX, Duration::from_micros)
}

fn decode_error(what: &str) -> sqlx::Error {
    sqlx::Error::Decode(what.into())
}

fn decode_wallet_key(row: &SqliteRow) -> DecodeResult<WalletKey> {
    WalletKey::parse(row.try_get("player")?).ok_or_else(|| decode_error("the key of a wallet is not valid"))
}

impl FromRow<'_, SqliteRow> for ChainedRecord {
    fn from_row(row: &SqliteRow) -> DecodeResult<ChainedRecord> {
        Ok(ChainedRecord { seq: row.try_get("seq")?, hash: row.try_get("hash")?, bytes: row.try_get("bytes")? })
    }
}

impl FromRow<'_, SqliteRow> for StoredRecord {
    fn from_row(row: &SqliteRow) -> DecodeResult<StoredRecord> {
        let request = RequestKey { actor: row.try_get("actor")?, id: row.try_get("request_id")? };
        Ok(StoredRecord {
            record: ChainedRecord::from_row(row)?,
            stored_at: row.try_get("stored_at")?,
            request: Some(request),
        })
    }
}

impl FromRow<'_, SqliteRow> for StoredTransfer {
    fn from_row(row: &SqliteRow) -> DecodeResult<StoredTransfer> {
        let amount: i64 = row.try_get("amount")?;
        let chips = Chips::new(amount.saturating_abs()).ok_or_else(|| decode_error("the amount is too large"))?;
        let (table, seq): (Option<TableId>, Option<Seq>) = (row.try_get("table_id")?, row.try_get("table_seq")?);
        let seat: Option<u8> = row.try_get("seat")?;
        // A reader does not migrate an older file, which lacks the column.
        let purpose: Option<i64> = if row.try_column("purpose").is_ok() { row.try_get("purpose")? } else { None };
        // The current books sum the columns themselves, so only one set of values may decode to each transfer.
        let is_payment = table.is_none() && seq.is_none();
        let kind = match (table.zip(seq), seat.map(Seat::new)) {
            (None, None) if is_payment => TransferKind::from_payment_row(amount, purpose)
                .ok_or_else(|| decode_error("a transfer has an unknown purpose"))?,
            (Some(_), _) if purpose.is_some() => return Err(decode_error("a transfer has both a table and a purpose")),
            // A transfer with seat number 0 is a collection of rake.
            (Some((table, seq)), Some(None)) if seat == Some(0) && amount > 0 => TransferKind::Rake { table, seq },
            (Some(_), Some(None)) => return Err(decode_error("a transfer has an invalid seat, or negative rake")),
            (Some((table, seq)), Some(Some(seat))) if amount > 0 => TransferKind::CashOut { table, seq, seat },
            (Some((table, seq)), Some(Some(seat))) => TransferKind::BuyIn { table, seq, seat },
            _ => return Err(decode_error("a transfer has half of another side")),
        };
        let transfer = Transfer::for_wallet(&decode_wallet_key(row)?, chips, kind);
        Ok(StoredTransfer { stored: StoredRecord::from_row(row)?, transfer })
    }
}

impl FromRow<'_, SqliteRow> for StoredWallet {
    fn from_row(row: &SqliteRow) -> DecodeResult<StoredWallet> {
        let tip = Tip { seq: row.try_get("seq")?, hash: row.try_get("hash")? };
        Ok(StoredWallet { key: decode_wallet_key(row)?, tip, balance: row.try_get("balance")? })
    }
}

impl FromRow<'_, SqliteRow> for SealedDeck {
    fn from_row(row: &SqliteRow) -> DecodeResult<SealedDeck> {
        Ok(SealedDeck { key_id: row.try_get("key_id")?, sealed: row.try_get("sealed")? })
    }
}

/// Decodes the latest hand from a table's row.
fn decode_latest_hand(row: &SqliteRow) -> DecodeResult<Option<LatestHand>> {
    let hand = row.try_get::<Option<_>, _>("hand")?;
    let is_open = row.try_get("hand_open")?;
    Ok(hand.map(|id| LatestHand { id, is_open }))
}

impl FromRow<'_, SqliteRow> for Position {
    fn from_row(row: &SqliteRow) -> DecodeResult<Position> {
        let latest = decode_latest_hand(row)?;
        let hand = match latest {
            Some(_) => Tip { seq: row.try_get("hand_seq")?, hash: row.try_get("hand_hash")? },
            None => Tip::default(),
        };
        Ok(Position { epoch: EPOCH, table: Tip { seq: row.try_get("seq")?, hash: row.try_get("hash")? }, latest, hand })
    }
}

/// Decodes a table's last record, and the sequence number and hash of the previous record.
fn decode_last_record(row: &SqliteRow) -> DecodeResult<(Tip, ChainedRecord)> {
    // Check for NULL explicitly, because sqlx would decode it as an empty record.
    let bytes: Option<Vec<u8>> = row.try_get("bytes")?;
    let bytes = bytes.ok_or_else(|| decode_error("the last record of the table is missing"))?;
    let record = ChainedRecord { seq: row.try_get("seq")?, hash: row.try_get("hash")?, bytes };
    let previous_hash: Option<Hash> = row.try_get("previous_hash")?;
    let previous = match (record.seq, previous_hash) {
        (Seq(1), _) => Tip::default(),
        (Seq(seq), Some(hash)) => Tip { seq: Seq(seq - 1), hash },
        _ => return Err(decode_error("the record before the last one of the table is missing")),
    };
    Ok((previous, record))
}

impl FromRow<'_, SqliteRow> for ListedTable {
    fn from_row(row: &SqliteRow) -> DecodeResult<ListedTable> {
        let (previous, record) = decode_last_record(row)?;
        Ok(ListedTable { created_at: row.try_get("created_at")?, previous, record })
    }
}

impl FromRow<'_, SqliteRow> for Row<(Micros, TableId), ListedTable> {
    fn from_row(row: &SqliteRow) -> DecodeResult<Self> {
        Ok(Row { key: (row.try_get("created_at")?, row.try_get("id")?), row: decode_page_row(row) })
    }
}

impl FromRow<'_, SqliteRow> for StoredTable {
    fn from_row(row: &SqliteRow) -> DecodeResult<StoredTable> {
        let (previous, record) = decode_last_record(row)?;

        let mut players = PerSeat::<Option<PlayerId>>::default();
        let mut chips = TableChips::default();
        for seat in Seat::all() {
            players[seat] = row.try_get(&*format!("player{seat}"))?;
            chips.seats[seat] = row.try_get(&*format!("chips{seat}"))?;
        }
        chips.rake = row.try_get("rake")?;

        Ok(StoredTable {
            id: row.try_get("id")?,
            epoch: EPOCH,
            previous,
            record,
            players,
            chips,
            bank: row.try_get("bank")?,
            hands: row.try_get("hands")?,
            latest: decode_latest_hand(row)?,
            last_hand: row.try_get::<Option<Hash>, _>("last_hash")?.unwrap_or_default(),
        })
    }
}

impl FromRow<'_, SqliteRow> for Row<TableId, StoredTable> {
    fn from_row(row: &SqliteRow) -> DecodeResult<Self> {
        Ok(Row { key: row.try_get("id")?, row: decode_page_row(row) })
    }
}

impl FromRow<'_, SqliteRow> for Row<String, StoredWallet> {
    fn from_row(row: &SqliteRow) -> DecodeResult<Self> {
        Ok(Row { key: row.try_get("player")?, row: decode_page_row(row) })
    }
}

/// Decodes one row of a page into a separate `Result`, so that a damaged row does not fail the others.
fn decode_page_row<T: for<'r> FromRow<'r, SqliteRow>>(row: &SqliteRow) -> Result<T, StoreError> {
    T::from_row(row).map_err(super::error::to_store_error)
}

// SQLite encodings for IDs, numbers and amounts, so that queries can bind and return the domain types directly.

/// Implements the sqlx traits that store `$type` as `$stored`.
macro_rules! stored {
    ($($type:ident as $stored:ty: $write:expr, $read:expr;)+) => {$(
        impl Type<Sqlite> for $type {
            fn type_info() -> SqliteTypeInfo {
                <$stored as Type<Sqlite>>::type_info()
            }

            fn compatible(found: &SqliteTypeInfo) -> bool {
                <$stored as Type<Sqlite>>::compatible(found)
            }
        }

        impl Encode<'_, Sqlite> for $type {
            fn encode_by_ref(&self, arguments: &mut SqliteArgumentsBuffer) -> Result<IsNull, BoxDynError> {
                let write: fn(&$type) -> $stored = $write;
                Encode::<Sqlite>::encode(write(self), arguments)
            }
        }

        impl Decode<'_, Sqlite> for $type {
            fn decode(value: SqliteValueRef<'_>) -> Result<$type, BoxDynError> {
                let read: fn($stored) -> Option<$type> = $read;
                let stored = <$stored as Decode<Sqlite>>::decode(value)?;
                read(stored).ok_or_else(|| concat!("not a valid ", stringify!($type)).into())
            }
        }
    )+};
}

stored! {
    HandId as Vec<u8>: |id| id.0.to_vec(), |id| id.try_into().ok().map(HandId);
    TableId as Vec<u8>: |id| id.0.to_vec(), |id| id.try_into().ok().map(TableId);
    Hash as Vec<u8>: |hash| hash.0.to_vec(), |hash| hash.try_into().ok().map(Hash);
    PlayerId as String: |player| player.as_str().to_owned(), |player| PlayerId::new(&player);
    WalletKey as String: |key| key.as_str().to_owned(), |key| WalletKey::parse(&key);
    Chips as i64: |chips| chips.units(), Chips::new;
    Micros as i64: |micros| micros.0, |micros| Some(Micros(micros));
    Seq as i64: |seq| to_integer(seq.0), |seq| u64::try_from(seq).ok().map(Seq);
}

/// Converts a number to an SQLite integer, saturating at `i64::MAX`. Saturating is safe in a search, because no stored
/// number is larger.
pub(super) fn to_integer(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// Encodes table IDs as a JSON array of hexadecimal strings, because SQLite has no parameters for lists.
pub(super) fn to_json_list(tables: &[TableId]) -> String {
    tables.iter().map(|table| hex::encode(table.0)).collect::<serde_json::Value>().to_string()
}
