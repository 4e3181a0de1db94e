//! Replays a hand from its records.

use super::{InvalidRecord, check_chain};
use crate::engine::{Event, Hand};
use crate::ledger::{HandId, Seq};
use crate::record::{ChainedRecord, HandRecord, HandStart, Hash, Micros, Origin, Stream, Tip};

/// A hand that was rebuilt from its records.
#[derive(Clone, Debug)]
pub struct PlayedHand {
    /// The state of the table when the hand was dealt.
    pub start: HandStart,
    /// The hand's current state.
    pub hand: Hand,
    /// A summary of the hand's records.
    pub log: HandLog,
}

/// A summary of a hand's records, with everything needed to append the next one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandLog {
    /// The ID of the hand.
    pub id: HandId,
    /// The number and hash of the last record.
    pub tip: Tip,
    /// The sequence number of the last record, ignoring records that only restarted the clock.
    pub acted: Seq,
    /// The timestamp of the first record.
    pub began_at: Micros,
    /// The timestamp of the last record.
    pub at: Micros,
    /// The requests that caused the hand's records.
    pub requests: Requests,
    /// The hash of the first record. The players' cuts are bound to this hash.
    pub opening: Hash,
}

/// The requests that caused a hand's records, in order. Used to recognise retries.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Requests {
    /// One line per record: the actor, a tab and the request ID. Neither value contains control characters.
    lines: String,
}

impl Requests {
    /// Adds the request of the next record.
    pub fn push(&mut self, origin: &Origin) {
        let Origin { actor, request_id, .. } = origin;
        // Reserve the exact size, because many hands are kept in memory.
        self.lines.reserve_exact(actor.len() + request_id.len() + 2);
        self.lines.extend([actor.as_str(), "\t", request_id, "\n"]);
    }

    /// Returns the number of the record that the given request caused, if any.
    pub fn find(&self, actor: &str, request_id: &str) -> Option<Seq> {
        // If the ID occurs nowhere in the text, the request is new. Nearly all requests are new, and one substring
        // search is faster than splitting the lines.
        if !self.lines.contains(request_id) {
            return None;
        }
        let same = |line: &str| line.split_once('\t') == Some((actor, request_id));
        (1..).zip(self.lines.lines()).find(|(_, line)| same(line)).map(|(seq, _)| Seq(seq))
    }

    /// Returns the size of the allocated memory, in bytes.
    pub const fn bytes(&self) -> usize {
        self.lines.capacity()
    }
}

impl PlayedHand {
    /// Replays all records of a hand.
    ///
    /// # Errors
    /// [`InvalidRecord`] for the first record that does not follow from the earlier ones.
    pub fn replay(id: HandId, records: &[ChainedRecord]) -> Result<PlayedHand, InvalidRecord> {
        let missing = || InvalidRecord::new(Seq(1), &"it is missing");
        let (first, rest) = records.split_first().ok_or_else(missing)?;
        let (mut played, _) = PlayedHand::begin(id, first)?;
        for sealed in rest {
            played.take(sealed)?;
        }
        Ok(played)
    }

    /// Starts a replay from a hand's first record, and returns the hand and the decoded record.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not open the hand.
    pub fn begin(id: HandId, first: &ChainedRecord) -> Result<(PlayedHand, HandRecord), InvalidRecord> {
        let record = verify_and_decode(id, first, Tip::default())?;
        Ok((PlayedHand::from_first_record(id, first.tip(), &record)?, record))
    }

    /// Like [`PlayedHand::begin`], for a record that the caller has already decoded.
    pub(crate) fn begin_decoded(
        id: HandId,
        first: &ChainedRecord,
        record: HandRecord,
    ) -> Result<(PlayedHand, HandRecord), InvalidRecord> {
        check_chain(first, &Stream::Hand(id), Tip::default())?;
        Ok((PlayedHand::from_first_record(id, first.tip(), &record)?, record))
    }

    /// Like [`PlayedHand::begin`], for a record that the caller has already hashed and decoded.
    pub(crate) fn from_first_record(id: HandId, tip: Tip, record: &HandRecord) -> Result<PlayedHand, InvalidRecord> {
        let start = record.start.ok_or_else(|| InvalidRecord::new(tip.seq, &"it does not open the hand"))?;
        let mut played = PlayedHand { start, hand: Hand::default(), log: HandLog::new(id) };
        played.log.apply(&mut played.hand, tip, record)?;
        Ok(played)
    }

    /// Applies the next record, and returns it decoded.
    ///
    /// # Errors
    /// [`InvalidRecord`] if the record does not follow from the earlier ones. The hand must then be discarded.
    pub fn take(&mut self, sealed: &ChainedRecord) -> Result<HandRecord, InvalidRecord> {
        self.inspect_and_apply_record(sealed, |_, _| ()).map(|(record, ())| record)
    }

    /// Like [`PlayedHand::take`], but first calls `inspect` with the hand and the record that is about to be applied.
    pub(crate) fn inspect_and_apply_record<T>(
        &mut self,
        sealed: &ChainedRecord,
        inspect: impl FnOnce(&Hand, &HandRecord) -> T,
    ) -> Result<(HandRecord, T), InvalidRecord> {
        let record = verify_and_decode(self.log.id, sealed, self.log.tip)?;
        let inspected = inspect(&self.hand, &record);
        self.log.apply(&mut self.hand, sealed.tip(), &record)?;
        Ok((record, inspected))
    }
}

impl HandLog {
    /// Creates the summary of a hand that has no records yet.
    pub fn new(id: HandId) -> HandLog {
        let (began_at, at, opening) = Default::default();
        HandLog { id, tip: Tip::default(), acted: Seq(0), began_at, at, requests: Requests::default(), opening }
    }

    /// Like [`PlayedHand::take`], but for a `Hand` that is kept separately from its `HandLog`.
    pub(crate) fn verify_and_apply_record(
        &mut self,
        hand: &mut Hand,
        sealed: &ChainedRecord,
    ) -> Result<(), InvalidRecord> {
        self.apply(hand, sealed.tip(), &verify_and_decode(self.id, sealed, self.tip)?)
    }

    /// Applies the next record to `hand`. The caller must have checked the hash chain up to `tip`.
    pub(crate) fn apply(&mut self, hand: &mut Hand, tip: Tip, record: &HandRecord) -> Result<(), InvalidRecord> {
        for event in &record.events {
            hand.apply(event).map_err(|why| InvalidRecord::new(tip.seq, &why))?;
        }
        self.add(tip, &record.origin, &record.events);
        Ok(())
    }

    /// Updates the summary with a new record, given its tip, origin and events.
    pub fn add(&mut self, tip: Tip, origin: &Origin, events: &[Event]) {
        if !matches!(events, [Event::ClockRestarted { .. }]) {
            self.acted = tip.seq;
        }
        if tip.seq == Seq(1) {
            (self.began_at, self.opening) = (origin.at, tip.hash);
        }
        self.tip = tip;
        self.at = origin.at;
        self.requests.push(origin);
    }
}

fn verify_and_decode(id: HandId, sealed: &ChainedRecord, tip: Tip) -> Result<HandRecord, InvalidRecord> {
    check_chain(sealed, &Stream::Hand(id), tip)?;
    HandRecord::decode(&sealed.bytes).map_err(|why| InvalidRecord::unread(sealed.seq, &why))
}
