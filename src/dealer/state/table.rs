//! The in-memory representation of tables and hands.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use crate::dealer::turn::{Turn, TurnClock};
use crate::engine::{Award, Chips, DealtIn, Due, Hand, Opening, Seat, Table};
use crate::fairness::CommittedDeck;
use crate::ledger::{HandId, TableId};
use crate::record::{Hash, Micros, Tip};
use crate::replay::HandLog;
use crate::store::{Epoch, LatestHand, Position, ReadNumber};

/// The approximate memory used by the cuts and pledges of a full table.
const CUT_BYTES: usize = 1500;

/// A table with its latest hand.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct CachedTable {
    pub id: TableId,
    pub table: Table,
    /// The last record of the table.
    pub tip: Tip,
    /// The timestamp of the table's last record.
    pub changed_at: Micros,
    /// The last record that is not a quiet deck opening. Responses and resume tokens use this record instead of `tip`,
    /// so that they do not reveal such an opening.
    pub public_tip: Tip,
    /// The start time of the database server from which the table was read.
    pub epoch: Epoch,
    /// The read that last changed this copy. The table may be shown once that read is confirmed.
    pub read: ReadNumber,
    /// The latest hand. `None` if no hand has been dealt, or if the latest hand is missing.
    pub latest: Option<CachedHand>,
    /// The ID and status of the latest hand, according to the store.
    pub stored: Option<LatestHand>,
    /// The hash of the last record of the most recently finished hand.
    pub last_hand: Hash,
}

/// The data about a hand that is not part of the engine's state, but is needed to continue and display the hand.
#[derive(Clone, Debug)]
pub(crate) struct CachedHand {
    pub log: HandLog,
    /// The time of the hand's last record, on this dealer's clock.
    pub moved_at: Micros,
    /// The deck, which is loaded on first use.
    pub deck: OnceLock<Arc<CommittedDeck>>,
}

/// Ignores the deck, which is determined by the hand and loaded lazily.
impl PartialEq for CachedHand {
    fn eq(&self, CachedHand { log, moved_at, deck: _ }: &CachedHand) -> bool {
        (&self.log, self.moved_at) == (log, *moved_at)
    }
}

impl CachedHand {
    /// Creates the entry for a hand that is about to begin.
    pub fn new(id: HandId, deck: Arc<CommittedDeck>) -> CachedHand {
        CachedHand { log: HandLog::new(id), moved_at: Micros(0), deck: deck.into() }
    }

    fn as_borrowed<'a>(
        &'a self,
        table: TableId,
        hand: &'a Hand,
        latest_of: Option<&'a CachedTable>,
    ) -> BorrowedHand<'a> {
        BorrowedHand { table, hand, log: &self.log, moved_at: self.moved_at, deck: &self.deck, latest_of }
    }
}

/// A hand that was loaded without its table.
pub(crate) struct LoadedHand {
    pub(super) table: TableId,
    pub(super) hand: Hand,
    pub(super) cached: CachedHand,
}

impl LoadedHand {
    pub fn as_borrowed(&self) -> BorrowedHand<'_> {
        self.cached.as_borrowed(self.table, &self.hand, None)
    }
}

/// A borrowed hand: the latest one of a [`CachedTable`], or a [`LoadedHand`].
#[derive(Clone, Copy)]
pub(crate) struct BorrowedHand<'a> {
    pub table: TableId,
    hand: &'a Hand,
    pub log: &'a HandLog,
    pub moved_at: Micros,
    pub deck: &'a OnceLock<Arc<CommittedDeck>>,
    /// The table, if this is its latest hand.
    pub latest_of: Option<&'a CachedTable>,
}

impl Deref for BorrowedHand<'_> {
    type Target = Hand;

    fn deref(&self) -> &Hand {
        self.hand
    }
}

impl BorrowedHand<'_> {
    /// Returns when the dealer will settle the hand automatically, unless a caller settles it first.
    pub fn settles_at(&self) -> Option<Micros> {
        let wait = i64::from(self.opening().settings.settle_after_ms) * 1000;
        (self.is_open() && self.is_played_out()).then(|| Micros(self.moved_at.0.saturating_add(wait)))
    }

    /// Returns the deadline for cuts, if the hand is waiting for any. The wait starts at the hand's first record, so
    /// that a cut does not extend it. If the clock has since been set back, the wait starts at the latest record.
    pub fn cut_deadline(&self) -> Option<Micros> {
        let from = self.log.began_at.min(self.log.at);
        let wait = i64::from(self.opening().cut_time_ms) * 1000;
        (self.due() == Due::Cuts).then(|| Micros(from.0.saturating_add(wait)))
    }

    /// Returns when the hand was settled or voided.
    pub fn ended_at(&self) -> Option<Micros> {
        (!self.is_open()).then_some(self.log.at)
    }

    /// Returns the current turn, or `None` if no player must act.
    pub fn turn(&self, clock: Option<TurnClock>) -> Option<Turn> {
        let legal = self.legal();
        let seat = legal.seat?;
        Some(Turn { player: self.player_id(seat)?.clone(), wager: self.player(seat)?.wager, legal, clock })
    }
}

impl CachedTable {
    /// Creates a table that is not stored yet. Its `epoch` is unset, because nothing in it was read from the store.
    pub fn new(id: TableId, table: Table) -> CachedTable {
        let tip = Tip::default();
        let epoch = Epoch::default();
        let last_hand = Hash::default();
        CachedTable {
            id,
            table,
            tip,
            changed_at: Micros(0),
            public_tip: tip,
            epoch,
            read: ReadNumber::default(),
            latest: None,
            stored: None,
            last_hand,
        }
    }

    /// The latest hand.
    pub fn latest_hand(&self) -> Option<BorrowedHand<'_>> {
        Some(self.latest.as_ref()?.as_borrowed(self.id, self.table.hand(), Some(self)))
    }

    /// Returns the position that the store must report if this copy is current.
    pub fn position(&self) -> Position {
        let hand = self.latest.as_ref().map_or(Tip::default(), |latest| latest.log.tip);
        Position { epoch: self.epoch, table: self.tip, latest: self.stored, hand }
    }

    /// Returns a version that increases with every change. Only versions read from the same database server are
    /// comparable.
    pub fn version(&self) -> (u64, u64, u64) {
        let hand = self.latest.as_ref().map_or(0, |latest| latest.log.tip.seq.0);
        (self.table.next_number(), hand, self.tip.seq.0)
    }

    /// Estimates the memory that the table uses. The result is inexact, because player names can be shared.
    pub fn estimated_bytes(&self) -> usize {
        let hand = self.table.hand();
        let mut names = 0;
        for (_, occupant) in self.table.occupants() {
            let key = occupant.card_key.as_ref().map_or(0, |key| size_of_val(key.bytes()) + 16);
            names += occupant.player.as_str().len() + 32 + key;
        }

        let dealt_in = hand.opening().dealt_in.len() * size_of::<DealtIn>();
        let award_bytes = |award: &Award| size_of::<Award>() + award.shares.len() * size_of::<(Seat, Chips)>();
        let awards = hand.awards().iter().map(award_bytes).sum::<usize>();
        let cuts = if hand.opening().cut_time_ms > 0 { CUT_BYTES } else { 0 };
        // The deck counts even if it is not loaded yet, because the estimate is not updated when it is.
        let latest = self.latest.as_ref().map_or(0, |latest| latest.log.requests.bytes() + size_of::<CommittedDeck>());
        let guests = self.table.state().settings.guests.as_deref().unwrap_or_default();
        let guests = guests.iter().map(|guest| guest.as_str().len() + 32).sum::<usize>();
        size_of::<CachedTable>() + size_of::<Opening>() + 16 + dealt_in + names + awards + latest + cuts + guests
    }
}
