//! Reads the steps of a table from its records: for watchers who resume, and for what other dealers have done.

use std::sync::Arc;

use super::cached_table::{CachedTable, EarlierHand};
use super::place::TablePlace;
use super::step::Step;
use super::{Dealer, DealerError};
use crate::engine::Hand;
use crate::history::{GameEvent, of_hand, of_table};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{HandStart, Tip};
use crate::replay::{PlayedHand, PlayedTable, Wrong};

/// How many records of a table a step has at most.
const PAGE: u32 = 500;

/// What was read of a hand: the hand itself, and what happened after a place.
struct Rest {
    hand: EarlierHand,
    tip: Tip,
    events: Vec<GameEvent>,
}

impl Dealer {
    /// The next step after a place, on the way to a state of the table that was read later. `None` at its end. Each
    /// step is about one hand at most.
    ///
    /// # Errors
    /// [`DealerError::PlaceUnknown`] if the record does not lead to this place.
    pub(super) async fn next_step(
        &self,
        from: TablePlace,
        goal: &Arc<CachedTable>,
    ) -> Result<Option<Step>, DealerError> {
        let end = TablePlace::of(goal);
        if from == end {
            return Ok(None);
        }
        // After a failover, the store may have lost what somebody has seen.
        if from.covers(&end) || !end.covers(&from) {
            return Err(DealerError::PlaceUnknown);
        }
        let next = self.hand_after(goal, &from, &end).await?;
        // Everything that the next hand begins with comes before it.
        let until = next.map_or(end.table.seq, |(_, start)| start.table_tip.seq);
        let (tip, changes) = self.table_events(goal.id, from.table, until).await?;
        let rest = if from.hand.is_some() { Some(self.rest_after(goal.id, &from, &end).await?) } else { None };
        let to = TablePlace { table: tip, hand_tip: rest.as_ref().map_or(from.hand_tip, |rest| rest.tip), ..from };
        if to != from {
            let (told, earlier) = rest.map_or((Vec::new(), None), |rest| (rest.events, Some(rest.hand)));
            let earlier = earlier.filter(|_| from.hand != end.hand);
            return Ok(Some(Step::new(from, to, Arc::clone(goal), earlier, merged(told, changes))));
        }
        let Some((hand, _)) = next else { return Err(DealerError::PlaceUnknown) };
        let rest = self.rest_of(hand, Tip::default(), &end).await?;
        let to = TablePlace { hands: from.hands + 1, hand: Some(hand), hand_tip: rest.tip, ..from };
        // What happened at the table during this hand belongs between its events.
        let after = self.hand_after(goal, &to, &end).await?;
        let until = after.map_or(end.table.seq, |(_, start)| start.table_tip.seq);
        let (tip, changes) = self.table_events(goal.id, from.table, until).await?;
        let earlier = (Some(hand) != end.hand).then_some(rest.hand);
        let (to, events) = (TablePlace { table: tip, ..to }, merged(rest.events, changes));
        Ok(Some(Step::new(from, to, Arc::clone(goal), earlier, events)))
    }

    /// The hand after the one at `from`, if there is one before the end.
    pub(super) async fn hand_after(
        &self,
        goal: &CachedTable,
        from: &TablePlace,
        end: &TablePlace,
    ) -> Result<Option<(HandId, HandStart)>, DealerError> {
        if from.hands >= end.hands {
            return Ok(None);
        }
        let (table, number) = (goal.id, from.hands + 1);
        let id = if number == end.hands { end.hand } else { self.store.hand_id(table, number).await? };
        let id = id.ok_or(DealerError::HandArchived { table, hand: number })?;
        let records = self.store.hand(id).await?.records;
        let first = records.first().ok_or(DealerError::HandArchived { table, hand: number })?;
        let (played, _) =
            PlayedHand::begin(id, first).map_err(|why| DealerError::unread(&format_args!("hand {id}"), &why))?;
        Ok(Some((id, played.start)))
    }

    /// What happened at the table itself after a record, up to another one.
    async fn table_events(&self, table: TableId, after: Tip, until: Seq) -> Result<(Tip, Vec<GameEvent>), DealerError> {
        let (mut tip, mut events) = (after, Vec::new());
        if until <= after.seq {
            return Ok((tip, events));
        }
        for stored in self.store.table_records(table, after.seq, PAGE).await? {
            if stored.record.seq > until {
                break;
            }
            // The first record that does not follow shows that the place is not in the record any more.
            let record = PlayedTable::read(table, &stored.record, tip).map_err(|_| DealerError::PlaceUnknown)?;
            tip = stored.record.tip();
            events.extend(of_table(&record));
        }
        Ok((tip, events))
    }

    /// The hand at this place, as it was then.
    pub(super) async fn hand_at(&self, table: TableId, place: &TablePlace) -> Result<EarlierHand, DealerError> {
        Ok(self.rest_after(table, place, place).await?.hand)
    }

    /// The rest of the hand at this place. A resume token can be forged, so the hand must really belong there.
    /// Otherwise a seat at one table would show the hands of all others without their `spectator_delay`.
    async fn rest_after(&self, table: TableId, place: &TablePlace, end: &TablePlace) -> Result<Rest, DealerError> {
        let rest = self.rest_of(place.hand.ok_or(DealerError::PlaceUnknown)?, place.hand_tip, end).await?;
        let of = rest.hand.get();
        if of.table == table && of.hand.number() == place.hands { Ok(rest) } else { Err(DealerError::PlaceUnknown) }
    }

    /// What happened in a hand after a record. Of the latest hand, only what the end knows.
    async fn rest_of(&self, id: HandId, after: Tip, end: &TablePlace) -> Result<Rest, DealerError> {
        let unread = |why: Wrong| DealerError::unread(&format_args!("hand {id}"), &why);
        let damaged = |why| DealerError::Corrupt(format!("hand {id}: {why}"));
        let stored = self.store.hand(id).await?;
        let last = if end.hand == Some(id) { end.hand_tip.seq } else { Seq(u64::MAX) };
        let mut records = stored.records.iter().take_while(|record| record.seq <= last);
        let first = records.next().ok_or(DealerError::PlaceUnknown)?;
        let (mut played, record) = PlayedHand::begin(id, first).map_err(unread)?;
        let mut events = Vec::new();
        if after.seq == Seq(0) {
            let told = of_hand(&mut Hand::default(), record.origin.at, &record.events);
            events.extend(told.map_err(damaged)?);
        }
        let mut is_known = after.seq == Seq(0) || played.log.tip == after;
        for sealed in records {
            let mut before = played.hand.clone();
            let record = played.take(sealed).map_err(unread)?;
            if sealed.seq > after.seq {
                events.extend(of_hand(&mut before, record.origin.at, &record.events).map_err(damaged)?);
            }
            is_known |= played.log.tip == after;
        }
        if !is_known {
            return Err(DealerError::PlaceUnknown);
        }
        let tip = played.log.tip;
        Ok(Rest { hand: self.read_hand(played, stored.idle), tip, events })
    }
}

/// The events of a hand and of its table, each in their order, by time.
fn merged(hand: Vec<GameEvent>, table: Vec<GameEvent>) -> Vec<GameEvent> {
    let mut all = Vec::with_capacity(hand.len() + table.len());
    let (mut hand, mut table) = (hand.into_iter().peekable(), table.into_iter().peekable());
    while let (Some(first), Some(second)) = (hand.peek(), table.peek()) {
        let next = if first.at <= second.at { hand.next() } else { table.next() };
        all.extend(next);
    }
    all.extend(hand);
    all.extend(table);
    all
}
