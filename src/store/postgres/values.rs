//! Conversions between domain types and Postgres column types.

use sqlx::types::Uuid;

use crate::engine::{Chips, PlayerId, Seat};
use crate::ledger::{Seq, WalletKey};
use crate::record::{ChainedRecord, Hash, Tip};
use crate::store::interface::StoreError;

/// A record's sequence number, hash and bytes.
pub(super) type RecordRow = (i32, Vec<u8>, Vec<u8>);

pub(super) fn decode_record((seq, hash_bytes, bytes): RecordRow) -> Result<ChainedRecord, StoreError> {
    Ok(ChainedRecord { seq: Seq(from_i32(seq)?), hash: decode_hash(hash_bytes)?, bytes })
}

pub(super) fn decode_tip(seq: i32, hash_bytes: Vec<u8>) -> Result<Tip, StoreError> {
    Ok(Tip { seq: Seq(from_i32(seq)?), hash: decode_hash(hash_bytes)? })
}

pub(super) const fn uuid(bytes: [u8; 16]) -> Uuid {
    Uuid::from_bytes(bytes)
}

/// Converts to `i32`, saturating. No stored number reaches `i32::MAX`, so a lookup of a larger number finds nothing.
pub(super) fn to_i32(number: u64) -> i32 {
    i32::try_from(number).unwrap_or(i32::MAX)
}

pub(super) fn from_i32(number: i32) -> Result<u64, StoreError> {
    u64::try_from(number).map_err(|_| StoreError::Corrupt(format!("the stored number {number} is negative")))
}

pub(super) fn decode_hash(bytes: Vec<u8>) -> Result<Hash, StoreError> {
    let found = bytes.len();
    let bytes = bytes.try_into();
    bytes.map(Hash).map_err(|_| StoreError::Corrupt(format!("a stored hash has {found} bytes instead of 32")))
}

pub(super) fn decode_player(name: &str) -> Result<PlayerId, StoreError> {
    PlayerId::new(name).ok_or_else(|| StoreError::Corrupt(format!("the stored player id {name:?} is not valid")))
}

pub(super) fn decode_wallet_key(key: &str) -> Result<WalletKey, StoreError> {
    WalletKey::parse(key).ok_or_else(|| StoreError::Corrupt(format!("the stored key of a wallet {key:?} is not valid")))
}

pub(super) fn decode_chips(units: i64) -> Result<Chips, StoreError> {
    Chips::new(units).ok_or_else(|| StoreError::Corrupt(format!("the stored amount of {units} chips is not valid")))
}

pub(super) fn decode_seat(number: i16) -> Result<Seat, StoreError> {
    let seat = u8::try_from(number).ok().and_then(Seat::new);
    seat.ok_or_else(|| StoreError::Corrupt(format!("seat {number} is stored, and there is none")))
}
