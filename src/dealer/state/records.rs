//! Reads the records of a table and its hands after a cursor, which marks how far a watcher has read.

use super::State;
use super::table::{CachedTable, LoadedHand};
use crate::dealer::error::DealerError;
use crate::engine::{Hand, TableEvent, TableState};
use crate::history::{Events, GameEvent, hand_game_events};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{ChainedRecord, HandStart, Micros, TableRecord, Tip};
use crate::replay::{InvalidRecord, PlayedHand, PlayedTable};

/// The number of table records to read per page.
const PAGE_SIZE: u32 = 500;

/// A hand, with its events after a cursor.
pub(crate) struct HandTail {
    pub hand: LoadedHand,
    pub tip: Tip,
    pub events: Vec<GameEvent>,
}

impl State {
    /// Returns the hand that follows the one at `from`, or `None` if there is no such hand up to `end`.
    pub async fn find_next_hand(
        &self,
        table: TableId,
        from: &TableCursor,
        end: &TableCursor,
    ) -> Result<Option<(HandId, HandStart)>, DealerError> {
        if from.hands >= end.hands {
            return Ok(None);
        }
        let number = from.hands + 1;
        let id = if number == end.hands { end.hand } else { self.store.hand_id(table, number).await? };
        let id = id.ok_or(DealerError::HandArchived { table, hand: number })?;
        let records = self.store.hand(id).await?.records;
        let first = records.first().ok_or(DealerError::HandArchived { table, hand: number })?;
        let (played, _) = PlayedHand::begin(id, first).map_err(|why| DealerError::from_hand_error(id, &why))?;
        Ok(Some((id, played.start)))
    }

    /// Reads the next page of table events after `after`, up to `until`, skipping quiet deck openings. Returns the
    /// events and the last record that was included. Stops before the first record whose timestamp `wanted` rejects.
    pub async fn read_table_events(
        &self,
        table: TableId,
        after: Tip,
        until: Seq,
        wanted: impl Fn(Micros) -> bool,
    ) -> Result<(Tip, Events), DealerError> {
        // A quiet deck opening advances `last_read`, but not `last_included`.
        let mut last_included = after;
        let mut last_read = after;
        let mut events = Events::default();
        let mut previous_state = None;

        while last_read.seq < until {
            let page = self.store.table_records(table, last_read.seq, PAGE_SIZE).await?;
            if page.is_empty() {
                break;
            }

            for stored in page {
                if stored.record.seq > until {
                    return Ok((last_included, events));
                }
                // If the record does not chain to `last_read`, that position is no longer part of the table's history.
                let record =
                    PlayedTable::read(table, &stored.record, last_read).map_err(|_| DealerError::PlaceUnknown)?;
                if !wanted(record.origin.at) {
                    return Ok((last_included, events));
                }

                // Only the previous state has the name of the player who left, or the old settings. The first record
                // needs that state from the store, and each later record has it from the record before.
                if previous_state.is_none()
                    && matches!(record.event, TableEvent::SeatLeft { .. } | TableEvent::SettingsChanged(_))
                {
                    previous_state = self.read_table_state_at(table, last_read.seq).await?;
                }

                last_read = stored.record.tip();
                if !record.event.is_quiet_deck_opening() {
                    last_included = last_read;
                    events.add_table_record(previous_state.as_ref(), &record);
                }
                previous_state = Some(record.state);
            }

            // One page is enough, unless it had only quiet deck openings.
            let has_included_any = last_included != after;
            if has_included_any {
                break;
            }
        }

        Ok((last_included, events))
    }

    /// Reads the seats and settings of a table as of record `seq`.
    async fn read_table_state_at(&self, table: TableId, seq: Seq) -> Result<Option<TableState>, DealerError> {
        let page = self.store.table_records(table, Seq(seq.0.saturating_sub(1)), 1).await?;
        Ok(page.first().map(|stored| TableRecord::decode(&stored.record.bytes)).transpose()?.map(|record| record.state))
    }

    /// Finds the table's last record at or before `tip`, skipping quiet deck openings.
    pub async fn find_public_tip(&self, table: TableId, tip: Tip) -> Result<Tip, DealerError> {
        let is_quiet = |chained: &ChainedRecord| {
            TableRecord::decode(&chained.bytes).is_ok_and(|record| record.event.is_quiet_deck_opening())
        };

        // Start with a short page, because quiet deck openings are rare.
        let mut last = tip.seq;
        let mut limit = 4;
        while last > Seq(0) {
            let after = Seq(last.0.saturating_sub(limit.into()));
            let page = self.store.table_records(table, after, limit).await?;
            let mut newest_first = page.iter().rev().map(|stored| &stored.record);
            if let Some(public) = newest_first.find(|chained| chained.seq <= last && !is_quiet(chained)) {
                return Ok(public.tip());
            }
            (last, limit) = (after, PAGE_SIZE);
        }
        Ok(tip)
    }

    /// Loads the hand at cursor `from`, with its events from there to `end`. Checks that the hand matches the table and
    /// the cursor, because a resume token can be forged. Otherwise a player seated at one table could bypass
    /// `spectator_delay` at every other table.
    pub async fn load_hand_tail_at_cursor(
        &self,
        table: TableId,
        from: &TableCursor,
        end: &TableCursor,
    ) -> Result<HandTail, DealerError> {
        let tail = self.load_hand_tail(from.hand.ok_or(DealerError::PlaceUnknown)?, from.hand_tip, end).await?;
        let hand = tail.hand.as_borrowed();
        if hand.table == table && hand.number() == from.hands { Ok(tail) } else { Err(DealerError::PlaceUnknown) }
    }

    /// Loads a hand, with its events after the record `after`. Records beyond `end` are omitted.
    pub async fn load_hand_tail(&self, id: HandId, after: Tip, end: &TableCursor) -> Result<HandTail, DealerError> {
        let unreadable = |why: InvalidRecord| DealerError::from_hand_error(id, &why);
        let damaged = |why| DealerError::Corrupt(format!("hand {id}: {why}"));

        let stored = self.store.hand(id).await?;
        let last_seq = if end.hand == Some(id) { end.hand_tip.seq } else { Seq(u64::MAX) };
        let mut records = stored.records.iter().take_while(|record| record.seq <= last_seq);

        let first = records.next().ok_or(DealerError::PlaceUnknown)?;
        let (mut played, record) = PlayedHand::begin(id, first).map_err(unreadable)?;
        let mut events = Vec::new();
        let is_from_start = after.seq == Seq(0);
        if is_from_start {
            events.extend(hand_game_events(&mut Hand::default(), record.origin.at, &record.events).map_err(damaged)?);
        }

        // Replay every record, but collect only the events after the cursor, which must match one of the records.
        let mut has_found_cursor = is_from_start || played.log.tip == after;
        for chained in records {
            let mut hand_before = played.hand.clone();
            let record = played.take(chained).map_err(unreadable)?;
            if chained.seq > after.seq {
                events.extend(hand_game_events(&mut hand_before, record.origin.at, &record.events).map_err(damaged)?);
            }
            has_found_cursor |= played.log.tip == after;
        }

        if !has_found_cursor {
            return Err(DealerError::PlaceUnknown);
        }
        let tip = played.log.tip;
        Ok(HandTail { hand: self.wrap_replayed_hand(played, stored.idle), tip, events })
    }
}

/// A cursor in a table's history, made of the last table record and the last record of the latest hand. Its hashes show
/// whether the stored history still contains this position.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TableCursor {
    /// The last record of the table.
    pub table: Tip,
    /// The number of hands dealt.
    pub hands: u64,
    /// The ID of the latest hand. `None` if no hand has been dealt, or if the latest hand is missing.
    pub hand: Option<HandId>,
    /// The last record of the latest hand.
    pub hand_tip: Tip,
}

impl TableCursor {
    /// Returns the cursor at the end of this snapshot.
    pub(crate) fn at_end_of(cached: &CachedTable) -> TableCursor {
        let latest = cached.latest.as_ref().map(|latest| &latest.log);
        TableCursor {
            table: cached.tip,
            hands: cached.table.next_number() - 1,
            hand: latest.map(|log| log.id),
            hand_tip: latest.map_or(Tip::default(), |log| log.tip),
        }
    }

    /// Returns the cursor that watchers see for this snapshot. It never points to the record of a quiet deck opening,
    /// which must stay hidden from watchers.
    pub(crate) fn at_public_end_of(cached: &CachedTable) -> TableCursor {
        TableCursor { table: cached.public_tip, ..TableCursor::at_end_of(cached) }
    }

    /// Whether this cursor is at or past `other`, in both the table's records and its hands.
    pub fn covers(&self, other: &TableCursor) -> bool {
        let hand = |place: &TableCursor| (place.hands, place.hand_tip.seq);
        self.table.seq >= other.table.seq && hand(self) >= hand(other)
    }
}
