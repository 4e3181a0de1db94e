//! Checks records against their leaf, and decodes them. Hashes are computed from the bytes: whoever can change a record
//! can change its stored hash too.
//!
//! The hash is checked before the format. Otherwise a changed record could claim a newer format, and stop the feed.

use crate::engine::Event;
use crate::evidence::Subject;
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{
    HandRecord, Hash, Micros, Origin, RecordError, Sealed, Stream, TableRecord, Tip, WalletRecord, chain,
};
use crate::replay::{PlayedHand, Wrong};

/// What the records of a leaf say.
pub(crate) enum Content {
    /// A hand that is over, with its events and the origin of its last record.
    Hand(Box<PlayedHand>, Vec<Event>, Origin),
    Table {
        table: TableId,
        seq: Seq,
        record: Box<TableRecord>,
    },
    Transfer {
        seq: Seq,
        record: Box<WalletRecord>,
        /// No hash covers this time.
        stored_at: Micros,
    },
    /// A malformed leaf has no subject.
    Unreadable {
        subject: Option<Subject>,
        fault: Fault,
    },
    /// A leaf of a kind that this version does not know.
    Unknown,
}

/// Why the records of a leaf cannot be read.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Fault {
    #[error("its records are missing")]
    Missing,
    #[error("its records are not those that were logged")]
    Changed,
    #[error("what was logged is not valid")]
    Invalid,
}

/// Why a leaf has no content.
pub(super) enum Failure {
    Fault(Fault),
    /// Its records have this newer format.
    TooNew(u32),
}

impl From<Fault> for Failure {
    fn from(fault: Fault) -> Failure {
        Failure::Fault(fault)
    }
}

impl From<RecordError> for Failure {
    fn from(error: RecordError) -> Failure {
        if let RecordError::NewerFormat(format) = error { Failure::TooNew(format) } else { Fault::Invalid.into() }
    }
}

impl From<Wrong> for Failure {
    fn from(wrong: Wrong) -> Failure {
        wrong.newer.map_or(Fault::Invalid.into(), Failure::TooNew)
    }
}

/// The hand whose last record has the hash `last`. Records that were added after that one are ignored.
pub(super) fn hand(table: TableId, number: u64, id: HandId, last: Hash, stored: &[Sealed]) -> Result<Content, Failure> {
    if stored.is_empty() {
        return Err(Fault::Missing.into());
    }
    let (mut stored, mut records, mut tip) = (stored.iter(), Vec::new(), Tip::default());
    while tip.hash != last {
        let (seq, bytes) = (tip.seq.next(), &stored.next().ok_or(Fault::Changed)?.bytes);
        tip = Tip { seq, hash: chain(tip.hash, &Stream::Hand(id), seq, bytes) };
        records.push((tip, bytes));
    }
    let (&(tip, bytes), rest) = records.split_first().ok_or(Fault::Invalid)?;
    let first = HandRecord::decode(bytes)?;
    let mut played = PlayedHand::open(id, tip, &first)?;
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
    check_times([played.log.began_at, played.log.at], Fault::Invalid)?;
    Ok(Content::Hand(Box::new(played), events, origin))
}

/// A record of a table or a wallet whose hash was checked.
pub(super) fn record(stream: &Stream, record: &Sealed, stored_at: Micros) -> Result<Content, Failure> {
    let Sealed { seq, ref bytes, .. } = *record;
    if let Stream::Table(table) = *stream {
        let record = Box::new(TableRecord::decode(bytes)?);
        let start = record.state.settings.tournament.iter().map(|tournament| tournament.start());
        check_times(start.chain([record.origin.at]), Fault::Invalid)?;
        return Ok(Content::Table { table, seq, record });
    }
    let record = Box::new(WalletRecord::decode(bytes)?);
    if *stream != Stream::Wallet(record.transfer.wallet()) {
        return Err(Fault::Invalid.into());
    }
    check_times([stored_at], Fault::Changed)?;
    Ok(Content::Transfer { seq, record, stored_at })
}

/// Each time that an entry shows must pass this, or it would stop the readers that convert it.
fn check_times(times: impl IntoIterator<Item = Micros>, fault: Fault) -> Result<(), Fault> {
    if times.into_iter().all(Micros::is_in_range) { Ok(()) } else { Err(fault) }
}
