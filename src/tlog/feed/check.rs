//! Checks records against their leaf, and decodes them. Hashes are recomputed from the bytes, because anyone who can
//! change a record can also change its stored hash.
//!
//! The hash is checked before the format. Otherwise a tampered record could stop the feed by claiming a newer format.

use crate::engine::Event;
use crate::evidence::Subject;
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{
    ChainedRecord, HandRecord, Hash, Micros, Origin, RecordError, Stream, TableRecord, Tip, WalletRecord, chain,
};
use crate::replay::{InvalidRecord, PlayedHand};

/// The decoded contents of a leaf's records.
pub(crate) enum Content {
    /// A finished hand, with its events and the origin of its last record.
    Hand(Box<PlayedHand>, Vec<Event>, Origin),
    Table {
        table: TableId,
        seq: Seq,
        record: Box<TableRecord>,
    },
    Transfer {
        seq: Seq,
        record: Box<WalletRecord>,
        /// When the record was stored. No hash covers this timestamp.
        stored_at: Micros,
    },
    /// A leaf whose records cannot be read. `subject` is `None` if the leaf itself is malformed.
    Unreadable {
        subject: Option<Subject>,
        fault: Fault,
    },
    /// A leaf of a kind that this version does not know.
    Unknown,
}

/// The reason why a leaf's records cannot be read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Fault {
    #[error("its records are missing")]
    Missing,
    #[error("its records are not those that were logged")]
    Changed,
    #[error("what was logged is not valid")]
    Invalid,
}

/// The reason why a leaf's content could not be decoded.
pub(super) enum DecodeFailure {
    Fault(Fault),
    /// The records use a format that is too new for this dealer. The value is the format version.
    TooNew(u32),
}

impl From<Fault> for DecodeFailure {
    fn from(fault: Fault) -> DecodeFailure {
        DecodeFailure::Fault(fault)
    }
}

impl From<RecordError> for DecodeFailure {
    fn from(error: RecordError) -> DecodeFailure {
        if let RecordError::NewerFormat(format) = error { DecodeFailure::TooNew(format) } else { Fault::Invalid.into() }
    }
}

impl From<InvalidRecord> for DecodeFailure {
    fn from(wrong: InvalidRecord) -> DecodeFailure {
        wrong.newer.map_or(Fault::Invalid.into(), DecodeFailure::TooNew)
    }
}

/// Verifies and replays the hand whose last record has the hash `last`. Any records added after that one are ignored.
pub(super) fn decode_hand(
    table: TableId,
    number: u64,
    id: HandId,
    last: Hash,
    stored: &[ChainedRecord],
) -> Result<Content, DecodeFailure> {
    if stored.is_empty() {
        return Err(Fault::Missing.into());
    }

    let records = verify_hand_chain(id, last, stored)?;

    // Replay the verified records. Keep all of their events, and the origin of the last one.
    let (&(tip, bytes), rest) = records.split_first().ok_or(Fault::Invalid)?;
    let first = HandRecord::decode(bytes)?;
    let mut played = PlayedHand::from_first_record(id, tip, &first)?;
    let HandRecord { mut events, mut origin, .. } = first;
    for &(tip, bytes) in rest {
        let record = HandRecord::decode(bytes)?;
        played.log.apply(&mut played.hand, tip, &record)?;
        events.extend(record.events);
        origin = record.origin;
    }

    if (played.start.table, played.hand.number()) != (table, number) || played.hand.is_open() {
        return Err(Fault::Invalid.into());
    }
    check_timestamps_in_range([played.log.began_at, played.log.at], Fault::Invalid)?;
    Ok(Content::Hand(Box::new(played), events, origin))
}

/// Recomputes a hand's hash chain up to `last`, and returns the tip and bytes of each record. If the chain never
/// reaches that hash, the records were changed.
fn verify_hand_chain(id: HandId, last: Hash, stored: &[ChainedRecord]) -> Result<Vec<(Tip, &[u8])>, Fault> {
    let mut stored = stored.iter();
    let mut records = Vec::new();
    let mut tip = Tip::default();
    while tip.hash != last {
        let seq = tip.seq.next();
        let bytes = stored.next().ok_or(Fault::Changed)?.bytes.as_slice();
        tip = Tip { seq, hash: chain(tip.hash, &Stream::Hand(id), seq, bytes) };
        records.push((tip, bytes));
    }
    Ok(records)
}

/// Decodes a table or wallet record whose hash has already been verified.
pub(super) fn decode_record(
    stream: &Stream,
    record: &ChainedRecord,
    stored_at: Micros,
) -> Result<Content, DecodeFailure> {
    let ChainedRecord { seq, ref bytes, .. } = *record;
    if let Stream::Table(table) = *stream {
        let record = Box::new(TableRecord::decode(bytes)?);
        let start = record.state.settings.tournament.iter().map(|tournament| tournament.start());
        check_timestamps_in_range(start.chain([record.origin.at]), Fault::Invalid)?;
        return Ok(Content::Table { table, seq, record });
    }
    let record = Box::new(WalletRecord::decode(bytes)?);
    if *stream != Stream::Wallet(record.transfer.wallet()) {
        return Err(Fault::Invalid.into());
    }
    check_timestamps_in_range([stored_at], Fault::Changed)?;
    Ok(Content::Transfer { seq, record, stored_at })
}

/// Checks that timestamps are in range. Every timestamp in an entry must pass this check, because a feed reader would
/// get stuck on a value that it cannot convert.
fn check_timestamps_in_range(times: impl IntoIterator<Item = Micros>, fault: Fault) -> Result<(), Fault> {
    if times.into_iter().all(Micros::is_in_range) { Ok(()) } else { Err(fault) }
}
