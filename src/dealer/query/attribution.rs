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
use crate::history::{GameEventKind, hand_game_events};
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
        let mut start = None;
        let mut event_index = 0;

        for chained in records {
            let record = HandRecord::decode(&chained.bytes)?;
            let at = record.origin.at;
            start = start.or(record.start);

            // The record's cut or first attributed event takes this value, and leaves `None` for the rest.
            let mut requester = Some(match (find_time_out(&record), start) {
                (Some((seat, is_away)), Some(start)) if is_away => {
                    reader.attribute_absent_action(start, seat, at, hand.has_missed_turns(seat)).await?
                }
                _ => Attribution::Direct(record.origin),
            });
            if let Some(Event::CutMade { seat, .. }) = record.events.first() {
                actors.cuts.extend(requester.take().map(|actor| (*seat, actor)));
            }

            let events =
                hand_game_events(&mut hand, at, &record.events).map_err(|why| DealerError::Corrupt(why.to_string()))?;
            for event in events {
                if let GameEventKind::HandStarted(..)
                | GameEventKind::Acted { .. }
                | GameEventKind::HandSettled(_)
                | GameEventKind::HandVoided(_) = event.what
                {
                    // The requester caused only the record's first event. Later events, such as an opponent's muck,
                    // follow from the rules.
                    actors.events.insert(event_index, requester.take().unwrap_or(Attribution::Dealer));
                }
                event_index += 1;
            }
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

    /// Finds the request that caused the dealer to act for an absent player. A hand and its table are separate streams,
    /// so only timestamps show which table records preceded the action.
    async fn attribute_absent_action(
        &mut self,
        start: HandStart,
        seat: Seat,
        acted_at: Micros,
        has_missed_turns: bool,
    ) -> Result<Attribution, StoreError> {
        let seq_at_deal = start.table_tip.seq.0;
        let mut last_away = None;

        // Scan the table records from the deal to the action, for the last one in which the player was away.
        for seq in (seq_at_deal..).take(SEARCH_LIMIT) {
            match self.read_record(start.table, seq).await? {
                Some(record) if seq == seq_at_deal || record.origin.at <= acted_at => {
                    // Unless the player missed enough turns to count as absent, the dealer can only have acted because
                    // they were away. So keep an absence that has already ended: the player's return raced with the
                    // action.
                    if record.state.is_away(seat) {
                        last_away = Some(seq);
                    } else if has_missed_turns {
                        last_away = None;
                    }
                }
                // The record is damaged.
                None if !self.is_past_end_of_stream(start.table, seq) => break,
                // The scan has passed the action, or reached the end of the stream.
                _ => match last_away {
                    Some(away) => {
                        return self.find_causing_request(start.table, away, |state| state.is_away(seat)).await;
                    }
                    None if has_missed_turns => return Ok(Attribution::Dealer),
                    None => break,
                },
            }
        }

        Ok(Attribution::CauseUnknown)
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
