//! Decodes records from bytes. Decoding is strict, and never panics.

mod hand;
mod table;
mod wallet;

use std::fmt;

use prost::Message;

use super::enums::Coded;
use super::{FORMAT, HandRecord, HandStart, Hash, Micros, Origin, Record, TableRecord, Tip, WalletRecord};
use crate::engine::{CardKey, Chips, Currency, Event, PlayerId, PlayerName, Pledge, Seat};
use crate::ledger::{Seq, TableId};
use crate::pb::record as pb;

/// Why stored bytes cannot be decoded as a record. Except for `NewerFormat`, this means that the record is damaged.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum RecordError {
    /// The bytes are not a valid protobuf message of the record's type.
    #[error("the bytes are not a record: {0}")]
    Malformed(prost::DecodeError),
    /// The record has a newer format than this version supports. Its fields may have different meanings in that format.
    #[error("the record has format {0}; this version knows formats up to {FORMAT}")]
    NewerFormat(u32),
    /// A field is missing or out of range.
    #[error(transparent)]
    Field(#[from] InvalidRecordField),
    /// The fields are valid, but the encoding is not canonical. For example, a field is unknown, duplicated or out of
    /// order, or a number is encoded with more bytes than necessary.
    #[error("the bytes are not the canonical encoding of their record")]
    NotCanonical,
}

/// A field of a record that is missing or out of range.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InvalidRecordField {
    /// The field's path, such as `events[3].card_dealt.seat`.
    pub field: String,
    /// A description of the valid values.
    pub expected: &'static str,
}

impl fmt::Display for InvalidRecordField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} must be {}", self.field, self.expected)
    }
}

impl std::error::Error for InvalidRecordField {}

type Decoded<T> = Result<T, InvalidRecordField>;

impl HandRecord {
    /// Decodes the output of [`HandRecord::encode`].
    ///
    /// # Errors
    /// [`RecordError`] for any other input.
    pub fn decode(bytes: &[u8]) -> Result<HandRecord, RecordError> {
        decode(
            bytes,
            |message: &pb::HandRecord| message.format,
            |message| {
                let events = decode_each("events", &message.events, |event| {
                    hand::decode_event(require_field("kind", event.kind.as_ref())?)
                })?;
                let opens = matches!(events.first(), Some(Event::HandOpened(_)));
                if message.start.is_some() != opens {
                    return Err(bad_field("start", "set if the record opens a hand, and only then"));
                }

                let proof = hand::decode_proof(&message, events.iter().flat_map(Event::iter_revealed).count())?;
                let start = message.start.as_ref().map(decode_hand_start).transpose()?;
                Ok(HandRecord { origin: decode_origin(message.origin)?, start, events, proof })
            },
        )
    }
}

impl TableRecord {
    /// Decodes the output of [`TableRecord::encode`].
    ///
    /// # Errors
    /// [`RecordError`] for any other input.
    pub fn decode(bytes: &[u8]) -> Result<TableRecord, RecordError> {
        decode(
            bytes,
            |message: &pb::TableRecord| message.format,
            |message| {
                let state = table::decode_state(require_field("state", message.state.as_ref())?)?;
                let kind = message.event.as_ref().and_then(|event| event.kind.as_ref());
                let event = table::decode_event(require_field("event.kind", kind)?, &state)?;
                Ok(TableRecord { origin: decode_origin(message.origin)?, event, state })
            },
        )
    }
}

impl WalletRecord {
    /// Decodes the output of [`WalletRecord::encode`].
    ///
    /// # Errors
    /// [`RecordError`] for any other input.
    pub fn decode(bytes: &[u8]) -> Result<WalletRecord, RecordError> {
        decode(
            bytes,
            |message: &pb::WalletRecord| message.format,
            |message| {
                let transfer = wallet::decode_transfer(require_field("transfer", message.transfer.as_ref())?)?;
                Ok(WalletRecord {
                    origin: decode_origin(message.origin)?,
                    transfer,
                    balance: decode_chips("balance", message.balance)?,
                })
            },
        )
    }
}

fn decode<M: Message + Default, T: Record>(
    bytes: &[u8],
    format: impl Fn(&M) -> u32,
    read: impl FnOnce(M) -> Decoded<T>,
) -> Result<T, RecordError> {
    let message = M::decode(bytes).map_err(RecordError::Malformed)?;
    let format = format(&message);
    match format {
        0 => return Err(bad_field("format", "at least 1").into()),
        newer if newer > FORMAT => return Err(RecordError::NewerFormat(newer)),
        _ => {}
    }

    // Accept only the canonical encoding, so that no extra data can be hidden in the bytes.
    let canonical = message.encode_to_vec() == bytes;
    let record = read(message)?;
    if format != record.format().number {
        return Err(bad_field("format", "the oldest one that can hold the record").into());
    }
    if canonical { Ok(record) } else { Err(RecordError::NotCanonical) }
}

fn decode_origin(origin: Option<pb::Origin>) -> Decoded<Origin> {
    let origin = require_field("origin", origin)?;
    Ok(Origin {
        at: Micros(origin.at_us),
        actor: origin.actor,
        request_id: origin.request_id,
        request_hash: decode_32_bytes("origin.request_hash", &origin.request_hash)?,
        trace: origin.trace,
        caller: origin.caller,
    })
}

fn decode_hand_start(start: &pb::HandStart) -> Decoded<HandStart> {
    let previous = &start.previous_hand_hash;
    let seq = Seq(start.table_seq);
    Ok(HandStart {
        table: decode_table_id("start.table_id", &start.table_id)?,
        table_tip: Tip { seq, hash: Hash(decode_32_bytes("start.table_hash", &start.table_hash)?) },
        previous_hand: match previous.as_slice() {
            [] => Hash::default(),
            zeros if *zeros == [0; 32] => {
                return Err(bad_field("start.previous_hand_hash", "empty in the first hand"));
            }
            hash => Hash(decode_32_bytes("start.previous_hand_hash", hash)?),
        },
    })
}

/// Decodes each item of a list, and adds the item's index to the field path of any error.
fn decode_each<T, U>(list: &str, items: &[T], read: impl Fn(&T) -> Decoded<U>) -> Decoded<Vec<U>> {
    let at = |place: usize, inner: InvalidRecordField| InvalidRecordField {
        field: format!("{list}[{place}].{}", inner.field),
        ..inner
    };
    // `collect` would not know the length, and so would grow the list several times.
    let mut decoded = Vec::with_capacity(items.len());
    for (place, item) in items.iter().enumerate() {
        decoded.push(read(item).map_err(|inner| at(place, inner))?);
    }
    Ok(decoded)
}

fn bad_field(field: &str, expected: &'static str) -> InvalidRecordField {
    InvalidRecordField { field: field.to_owned(), expected }
}

fn require_field<T>(field: &'static str, value: Option<T>) -> Decoded<T> {
    value.ok_or_else(|| bad_field(field, "set, to a kind that this format has"))
}

/// Decodes a 32-byte field, such as a hash, a seed or a key.
fn decode_32_bytes(field: &'static str, bytes: &[u8]) -> Decoded<[u8; 32]> {
    bytes.try_into().map_err(|_| bad_field(field, "32 bytes"))
}

/// Decodes an optional card key. Empty bytes mean `None`.
fn decode_key(field: &'static str, bytes: &[u8]) -> Decoded<Option<CardKey>> {
    if bytes.is_empty() { Ok(None) } else { decode_32_bytes(field, bytes).map(|bytes| Some(CardKey::new(bytes))) }
}

/// Decodes an optional pledge. Empty bytes mean `None`.
fn decode_pledge(field: &'static str, bytes: &[u8]) -> Decoded<Option<Pledge>> {
    if bytes.is_empty() { Ok(None) } else { decode_32_bytes(field, bytes).map(|bytes| Some(Pledge::new(bytes))) }
}

fn decode_enum<T: Coded>(field: &'static str, code: i32) -> Decoded<T> {
    T::of_code(code).ok_or_else(|| bad_field(field, "a value that this format has"))
}

fn decode_chips(field: &'static str, units: i64) -> Decoded<Chips> {
    Chips::new(units).ok_or_else(|| bad_field(field, "from 0 to 10^15"))
}

fn decode_seat(field: &'static str, number: i32) -> Decoded<Seat> {
    u8::try_from(number).ok().and_then(Seat::new).ok_or_else(|| bad_field(field, "from 1 to 8"))
}

fn decode_player(field: &'static str, text: &str) -> Decoded<PlayerId> {
    PlayerId::new(text).ok_or_else(|| bad_field(field, "1 to 64 printable ASCII characters without spaces"))
}

fn decode_name(field: &'static str, text: &str) -> Decoded<Option<PlayerName>> {
    if text.is_empty() {
        Ok(None)
    } else {
        PlayerName::new(text).map(Some).ok_or_else(|| bad_field(field, PlayerName::EXPECTED))
    }
}

fn decode_currency(field: &'static str, text: &str) -> Decoded<Currency> {
    Currency::new(text).ok_or_else(|| bad_field(field, Currency::EXPECTED))
}

fn decode_table_id(field: &'static str, bytes: &[u8]) -> Decoded<TableId> {
    bytes.try_into().map(TableId).map_err(|_| bad_field(field, "16 bytes"))
}
