//! Determines who is responsible for an event, which is called its actor.
//!
//! Each record identifies the request that wrote it. However, if staff remove a player during a hand, the dealer writes
//! the fold and the cash-out itself. Such events are attributed to the earlier request that marked the player as away
//! or leaving.

use std::collections::BTreeMap;

use super::table_reader::TableReader;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::{Event, Hand, LeaveCause, Micros, Seat, TableEvent, TableState};
use crate::history::{GameEvent, GameEventKind, hand_game_events};
use crate::ledger::{Seq, TableId};
use crate::record::{Actor, ChainedRecord, HandRecord, HandStart, Origin, TableRecord, WalletRecord};
use crate::replay::find_time_out;
use crate::store::{StoreError, StoredTransfer};
use crate::tlog::feed::{Content, Entry};

/// The maximum number of table records to read in each direction when searching for an event's cause. `actor.proto`
/// documents this limit.
const SEARCH_LIMIT: usize = 2000;

/// The party responsible for an event.
pub(crate) enum Attribution {
    /// The dealer acted without a request.
    Dealer,
    /// This request caused the event directly.
    Direct(Origin),
    /// The dealer acted because of this earlier request.
    Indirect(Origin),
    /// The dealer acted because of an earlier request, which was not found.
    CauseUnknown,
}

/// Who is responsible for each event and each cut in a hand's history.
#[derive(Default)]
pub(crate) struct HandActors {
    /// The actor of each event, keyed by the event's index in the history.
    pub events: BTreeMap<usize, Attribution>,
    pub cuts: BTreeMap<Seat, Attribution>,
}

impl HandActors {
    /// Adds the actors of one record's events, which begin at `first_index` in the history. The requester caused only
    /// the first event that has an actor. Later events, such as an opponent's muck, follow from the rules.
    fn add_events(&mut self, first_index: usize, events: &[GameEvent], requester: Attribution) {
        let mut actor = requester;
        for (index, event) in (first_index..).zip(events) {
            if let GameEventKind::HandStarted(..)
            | GameEventKind::Acted { .. }
            | GameEventKind::HandSettled(_)
            | GameEventKind::HandVoided(_) = event.what
            {
                self.events.insert(index, actor);
                actor = Attribution::Dealer;
            }
        }
    }
}

/// The result of searching a table's records for a player's absence.
enum Absence {
    /// The sequence number of the last record in which the player was away.
    LastAt(u64),
    NotFound,
    /// The search hit a damaged record or `SEARCH_LIMIT`.
    Unknown,
}

impl Attribution {
    /// Returns who voided the hand, or `None` if `last` is not a record that voids it.
    pub(super) fn from_void_record(last: &ChainedRecord) -> Option<Attribution> {
        let record = HandRecord::decode(&last.bytes).ok()?;
        is_voided(&record.events).then_some(Attribution::Direct(record.origin))
    }
}

fn is_voided(events: &[Event]) -> bool {
    matches!(events.last(), Some(Event::HandVoided { .. }))
}

fn is_dealer(origin: &Origin) -> bool {
    Actor::parse(&origin.actor) == Actor::Dealer
}

impl Dealer {
    /// Returns who is responsible for each event of a hand. The caller must have replayed the records successfully, and
    /// must hold a permit.
    pub(super) async fn attribute_hand_records(&self, records: &[ChainedRecord]) -> Result<HandActors, DealerError> {
        let mut reader = TableReader::new(&*self.state.store);
        let mut hand = Hand::default();
        let mut actors = HandActors::default();
        let mut hand_start = None;
        let mut event_count = 0;

        for chained in records {
            let record = HandRecord::decode(&chained.bytes)?;
            let at = record.origin.at;
            // Only the first record has the start.
            hand_start = hand_start.or(record.start);

            let requester = if let Some((seat, is_away)) = find_time_out(&record)
                && is_away
                && let Some(start) = hand_start
            {
                reader.attribute_absent_action(start, seat, at, hand.has_missed_turns(seat)).await?
            } else {
                Attribution::Direct(record.origin)
            };
            let game_events =
                hand_game_events(&mut hand, at, &record.events).map_err(|why| DealerError::Corrupt(why.to_string()))?;

            // The requester of a cut is responsible only for the cut, and not for the deal that follows the last one.
            let actor = if let Some(Event::CutMade { seat, .. }) = record.events.first() {
                actors.cuts.insert(*seat, requester);
                Attribution::Dealer
            } else {
                requester
            };
            actors.add_events(event_count, &game_events, actor);
            event_count += game_events.len();
        }

        Ok(actors)
    }

    /// Returns who is responsible for each transfer.
    pub(crate) async fn attribute_transfers(
        &self,
        transfers: &[StoredTransfer],
    ) -> Result<Vec<Attribution>, DealerError> {
        let mut reader = TableReader::new(&*self.state.store);
        let mut actors = Vec::new();
        let _permit = self.state.permits.acquire_list().await?;
        for transfer in transfers {
            actors.push(reader.attribute_transfer(&WalletRecord::decode(&transfer.stored.record.bytes)?).await?);
        }
        Ok(actors)
    }

    /// Returns the actor of each feed entry, or `None` for an entry that has no single actor or cannot be read. The
    /// caller must hold a permit.
    pub(super) async fn attribute_log_entries(
        &self,
        entries: &[Entry],
    ) -> Result<Vec<Option<Attribution>>, StoreError> {
        let mut reader = TableReader::new(&*self.state.store);
        let mut actors = Vec::new();
        for entry in entries {
            actors.push(match &entry.content {
                Content::Hand(_, events, last) => is_voided(events).then(|| Attribution::Direct(last.clone())),
                Content::Table { table, seq, record } => {
                    Some(reader.attribute_table_change(*table, *seq, record).await?)
                }
                Content::Transfer { record, .. } => Some(reader.attribute_transfer(record).await?),
                Content::Unreadable { .. } | Content::Unknown => None,
            });
        }
        Ok(actors)
    }
}

impl TableReader<'_> {
    pub async fn attribute_table_change(
        &mut self,
        table: TableId,
        seq: Seq,
        record: &TableRecord,
    ) -> Result<Attribution, StoreError> {
        if !is_dealer(&record.origin) {
            return Ok(Attribution::Direct(record.origin.clone()));
        }

        let before = seq.0.saturating_sub(1);
        match record.event {
            TableEvent::SeatLeft { seat, cause: LeaveCause::Asked, .. } => {
                self.find_causing_request(table, before, |state| {
                    state.seats[seat].as_ref().is_some_and(|it| it.leaving)
                })
                .await
            }
            // A player without chips would have lost the seat anyway, so only look for a cause if they had chips.
            TableEvent::SeatLeft { seat, cause: LeaveCause::Idle, chips, .. } if !chips.is_zero() => {
                self.find_causing_request(table, before, |state| {
                    state.seats[seat].as_ref().is_some_and(|it| it.sitting_out)
                })
                .await
            }
            TableEvent::SeatLeft { cause: LeaveCause::Closed, .. }
            | TableEvent::RakeCollected { .. }
            | TableEvent::TableClosed => self.find_causing_request(table, before, |state| state.closing).await,
            _ => Ok(Attribution::Dealer),
        }
    }

    async fn attribute_transfer(&mut self, record: &WalletRecord) -> Result<Attribution, StoreError> {
        let (table, seq) = match record.transfer.kind.table() {
            Some(position) if is_dealer(&record.origin) => position,
            _ => return Ok(Attribution::Direct(record.origin.clone())),
        };
        let Some(change) = self.read_record(table, seq.0).await? else { return Ok(Attribution::CauseUnknown) };
        self.attribute_table_change(table, seq, &change).await
    }

    /// Finds the request that caused the dealer to act for an absent player.
    async fn attribute_absent_action(
        &mut self,
        start: HandStart,
        seat: Seat,
        acted_at: Micros,
        has_missed_turns: bool,
    ) -> Result<Attribution, StoreError> {
        match self.find_last_absence(start, seat, acted_at, has_missed_turns).await? {
            Absence::LastAt(seq) => self.find_causing_request(start.table, seq, |state| state.is_away(seat)).await,
            Absence::NotFound if has_missed_turns => Ok(Attribution::Dealer),
            Absence::NotFound | Absence::Unknown => Ok(Attribution::CauseUnknown),
        }
    }

    /// Scans the table records from the deal to the action. A hand and its table are separate streams, so only
    /// timestamps show which table records preceded the action.
    async fn find_last_absence(
        &mut self,
        start: HandStart,
        seat: Seat,
        acted_at: Micros,
        has_missed_turns: bool,
    ) -> Result<Absence, StoreError> {
        let seq_at_deal = start.table_tip.seq.0;
        let mut absence = Absence::NotFound;

        for seq in (seq_at_deal..).take(SEARCH_LIMIT) {
            let Some(record) = self.read_record(start.table, seq).await? else {
                let is_damaged = !self.is_past_end_of_stream(start.table, seq);
                return Ok(if is_damaged { Absence::Unknown } else { absence });
            };
            let is_after_action = seq > seq_at_deal && record.origin.at > acted_at;
            if is_after_action {
                return Ok(absence);
            }

            // Without missed turns, only an absence can explain the action. The absence then counts even if the player
            // is back, because their return raced with the action.
            if record.state.is_away(seat) {
                absence = Absence::LastAt(seq);
            } else if has_missed_turns {
                // The player is back, and their missed turns explain the action.
                absence = Absence::NotFound;
            }
        }

        Ok(Absence::Unknown)
    }

    /// Finds the request that most recently made `holds` true, by searching backwards from record `last`.
    async fn find_causing_request(
        &mut self,
        table: TableId,
        last: u64,
        holds: impl Fn(&TableState) -> bool + Send,
    ) -> Result<Attribution, StoreError> {
        let mut earliest = None;
        for seq in (1..=last).rev().take(SEARCH_LIMIT) {
            let Some(record) = self.read_record(table, seq).await? else { break };
            if !holds(&record.state) {
                return Ok(earliest.map_or(Attribution::Dealer, Attribution::Indirect));
            }
            earliest = (!is_dealer(&record.origin)).then(|| record.origin.clone());
        }
        Ok(Attribution::CauseUnknown)
    }
}
