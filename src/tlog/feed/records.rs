//! Reads the records for a page of leaves, checks them against the leaves, and decodes them.

use std::collections::BTreeMap;
use std::slice;

use crate::engine::Event;
use crate::evidence::{Leaf, LeafError, Subject};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{
    ChainedRecord, HandRecord, Hash, Micros, Origin, RecordError, Stream, TableRecord, Tip, WalletRecord, chain,
};
use crate::replay::{InvalidRecord, PlayedHand};
use crate::store::{LinkedRecord, Store, StoreError};
use crate::tlog::LogError;

/// The stored records for a set of leaves.
#[derive(Default)]
struct Rows {
    hands: BTreeMap<HandId, Vec<ChainedRecord>>,
    others: BTreeMap<Subject, LinkedRecord>,
}

/// Returns the content of each leaf, stopping before the first leaf whose record format is too new.
///
/// # Errors
/// `TooNew` if the first leaf of the page has such a format.
pub(crate) async fn read_leaf_contents(store: &dyn Store, leaves: &[Vec<u8>]) -> Result<Vec<Content>, LogError> {
    let leaves: Vec<_> = leaves.iter().map(|leaf| Leaf::decode(leaf)).collect();
    let subjects: Vec<Subject> = leaves.iter().flatten().map(|leaf| leaf.subject.clone()).collect();
    let rows = read_rows(store, &subjects).await?;

    let mut contents = Vec::with_capacity(leaves.len());
    for leaf in leaves {
        contents.push(match leaf {
            Err(LeafError::UnknownKind) => Content::Unknown,
            Err(LeafError::Malformed) => Content::Unreadable { subject: None, fault: Fault::Invalid },
            Ok(leaf) => match read_single_leaf_content(store, &leaf, rows.as_ref()).await? {
                Ok(content) => content,
                Err(DecodeFailure::Fault(fault)) => Content::Unreadable { subject: Some(leaf.subject), fault },
                Err(DecodeFailure::TooNew(format)) if contents.is_empty() => return Err(LogError::TooNew(format)),
                Err(DecodeFailure::TooNew(_)) => break,
            },
        });
    }
    Ok(contents)
}

/// Reads the records of these subjects. Returns `None` if a row is too damaged for the store to return.
async fn read_rows(store: &dyn Store, subjects: &[Subject]) -> Result<Option<Rows>, StoreError> {
    let mut hands = Vec::new();
    let mut others = Vec::new();
    for subject in subjects {
        match subject {
            Subject::Hand { hand, .. } => hands.push(*hand),
            _ => others.push(subject.clone()),
        }
    }

    let read = async {
        let mut rows = Rows::default();
        if !hands.is_empty() {
            rows.hands.extend(store.records_of(&hands).await?);
        }
        if !others.is_empty() {
            let records = store.parts().log.load_subject_records(&others).await?;
            rows.others.extend(others.into_iter().zip(records).filter_map(|(subject, found)| Some((subject, found?))));
        }
        Ok(rows)
    };

    match read.await {
        Err(StoreError::Corrupt(_)) => Ok(None),
        rows => rows.map(Some),
    }
}

/// Returns the content of one leaf. `page` is `None` if the page's rows could not be read together. The leaf's rows are
/// then read separately, so that a damaged row affects only one entry. The inner error concerns only this
/// leaf, and the outer error means that the store failed.
async fn read_single_leaf_content(
    store: &dyn Store,
    leaf: &Leaf,
    page: Option<&Rows>,
) -> Result<Result<Content, DecodeFailure>, StoreError> {
    let own_rows = if page.is_none() { read_rows(store, slice::from_ref(&leaf.subject)).await? } else { None };
    // If the leaf's rows cannot even be read separately, one of them is damaged.
    let Some(rows) = page.or(own_rows.as_ref()) else { return Ok(Err(Fault::Changed.into())) };

    match &leaf.subject {
        &Subject::Hand { table, number, hand } => {
            let records: &[ChainedRecord] = rows.hands.get(&hand).map_or(&[], Vec::as_slice);
            Ok(decode_hand(table, number, hand, leaf.hash, records))
        }
        Subject::Table { table, .. } => verify_and_decode_record(store, leaf, &Stream::Table(*table), rows).await,
        Subject::Wallet { key, .. } => verify_and_decode_record(store, leaf, &Stream::Wallet(key.clone()), rows).await,
    }
}

/// Checks a table or wallet record against its leaf, and decodes it. The outer error means that the store failed.
async fn verify_and_decode_record(
    store: &dyn Store,
    leaf: &Leaf,
    stream: &Stream,
    rows: &Rows,
) -> Result<Result<Content, DecodeFailure>, StoreError> {
    let Some(LinkedRecord { previous, record, stored_at }) = rows.others.get(&leaf.subject) else {
        return Ok(Err(Fault::Missing.into()));
    };

    let matches_leaf_after = |previous: Hash| chain(previous, stream, record.seq, &record.bytes) == leaf.hash;
    // If the previous record was deleted or rehashed, use the hash that the log recorded for it instead.
    let is_intact = matches_leaf_after(*previous)
        || previous_logged_hashes(store, &leaf.subject).await?.into_iter().any(matches_leaf_after);
    Ok(if is_intact { decode_record(stream, record, *stored_at) } else { Err(Fault::Changed.into()) })
}

/// Returns the hashes that the log holds for the record preceding `subject`.
async fn previous_logged_hashes(store: &dyn Store, subject: &Subject) -> Result<Vec<Hash>, StoreError> {
    let mut before = subject.clone();
    if let Subject::Table { seq, .. } | Subject::Wallet { seq, .. } = &mut before {
        *seq = Seq(seq.0.saturating_sub(1));
    }
    let found = match store.parts().log.find_leaves(&before).await {
        Err(StoreError::Corrupt(_)) => Vec::new(),
        found => found?,
    };
    Ok(found.iter().filter_map(|stored| Leaf::decode(&stored.bytes).ok()).map(|leaf| leaf.hash).collect())
}

// Checks records against their leaf, and decodes them. Hashes are recomputed from the bytes, because anyone who can
// change a record can also change its stored hash.
//
// The hash is checked before the format. Otherwise a tampered record could stop the feed by claiming a newer format.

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
