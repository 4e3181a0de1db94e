//! Rebuilds changes from the store, for watchers that resume a stream and for commits made by other dealers.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::change::Change;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::{CachedTable, State, TableCursor, remaining_delay};
use crate::dealer::view::delay;
use crate::history::{Events, GameEvent};
use crate::ledger::{HandId, TableId};
use crate::record::Tip;
use crate::store::SeenTable;

/// The maximum number of tables per poll. A larger query would delay players' commits.
const BATCH: usize = 50;
/// The maximum delay between two polls.
const MAX_POLL_DELAY: Duration = Duration::from_millis(250);
/// Roughly how often each watched table is polled when other dealers cannot announce their commits. If few tables are
/// watched, `MAX_POLL_DELAY` shortens the interval.
const FAST_POLL: Duration = Duration::from_millis(500);
/// Replaces `FAST_POLL` when other dealers announce their commits. Polling is then only a fallback for lost
/// announcements.
const SLOW_POLL: Duration = Duration::from_secs(5);

#[doc(hidden)]
impl Dealer {
    /// Publishes other dealers' changes to this dealer's watchers. Must run for as long as the dealer is serving.
    pub async fn feed_watchers(self: Arc<Dealer>) {
        let _only_feeder = self.hub.feeder.lock().await;
        tokio::join!(self.run_catch_up_loop(), self.poll_watched_tables());
    }

    async fn run_catch_up_loop(self: &Arc<Dealer>) {
        loop {
            let moved = tokio::select! {
                stale = self.hub.wait_for_stale_tables() => stale,
                moved = self.state.store.announced() => moved,
            };
            for table in moved {
                let dealer = Arc::clone(self);
                tokio::spawn(async move { dealer.publish_missed_changes(table).await });
            }
        }
    }

    /// Polls the store in batches for watched tables that have changed.
    async fn poll_watched_tables(&self) {
        while self.state.store.is_shared() {
            let watched = self.hub.watched_tables();
            if watched.is_empty() {
                sleep(MAX_POLL_DELAY).await;
            }
            let batches = u32::try_from(watched.len().div_ceil(BATCH)).unwrap_or(u32::MAX);
            for batch in watched.chunks(BATCH) {
                let round = if self.state.store.gets_announcements() { SLOW_POLL } else { FAST_POLL };
                tokio::join!(self.poll_table_batch(batch), sleep(MAX_POLL_DELAY.min(round / batches)));
            }
        }
    }

    async fn poll_table_batch(&self, tables: &[TableId]) {
        let mut seen = Vec::new();
        for &table in tables {
            let Some(channel) = self.hub.channel(table) else { continue };
            let cursor = channel.cursor();
            let seq = cursor.table.seq.max(*channel.caught_up.lock());
            seen.push(SeenTable { table, seq, hand: cursor.hand, hand_seq: cursor.hand_tip.seq });
        }

        match self.state.store.moved(&seen).await {
            Ok(moved) => moved.into_iter().for_each(|table| self.hub.schedule_catch_up(table)),
            Err(error) => tracing::debug!(%error, "cannot poll the watched tables"),
        }
    }

    /// Publishes the table's stored changes that have not been sent yet.
    async fn publish_missed_changes(&self, table: TableId) {
        let Some(channel) = self.hub.channel(table) else { return };
        let _guard = channel.catching_up.lock().await;

        // `return` and `?` leave only this block. The match below handles its result.
        let publish_all = async {
            let mut sent_up_to = channel.cursor();
            // Watchers show the hub's changes without a confirmation of their own. No change goes beyond this snapshot.
            let current = self.run_confirmed(self.state.snapshot(table)).await?;
            while let Some(change) = read_next_change(&self.state, sent_up_to, &current).await? {
                sent_up_to = change.to;
                if !channel.send(change) {
                    // A local commit published this change first. Schedule another read in case more changes are
                    // missing.
                    self.hub.schedule_catch_up(table);
                    return Ok(());
                }
            }
            *channel.caught_up.lock() = current.tip.seq;
            Ok::<(), DealerError>(())
        };

        match catch_panic(publish_all).await {
            Ok(()) => {}
            Err(error) if error.is_outage() => {
                tracing::debug!(%table, %error, "cannot read a watched table's changes, retrying");
                sleep(FAST_POLL).await;
                self.hub.schedule_catch_up(table);
            }
            Err(error) => {
                tracing::warn!(%table, %error, "closing a table's streams, because its changes cannot be read");
                self.hub.close(table);
            }
        }
    }
}

/// Reads the next change between the cursor `from` and the later snapshot `goal`. Returns `None` if the cursor has
/// reached `goal`.
///
/// # Errors
/// [`DealerError::PlaceUnknown`] if the cursor is not part of the table's history.
pub(super) async fn read_next_change(
    state: &State,
    from: TableCursor,
    goal: &Arc<CachedTable>,
) -> Result<Option<Change>, DealerError> {
    let table = goal.id;
    let goal_cursor = TableCursor::at_public_end_of(goal);
    if from == goal_cursor {
        return Ok(None);
    }
    // After a failover, the store may have lost records that a watcher has already seen.
    if from.covers(&goal_cursor) || !goal_cursor.covers(&from) {
        return Err(DealerError::PlaceUnknown);
    }

    // Read the rest of the cursor's hand, with all table records up to the start of the next hand.
    let next_hand = state.find_next_hand(table, &from, &goal_cursor).await?;
    let last_table_seq = next_hand.map_or(goal_cursor.table.seq, |(_, start)| start.table_tip.seq);
    let (table_tip, table_events) = state.read_table_events(table, from.table, last_table_seq, |_| true).await?;
    let tail = if from.hand.is_some() {
        Some(state.load_hand_tail_at_cursor(table, &from, &goal_cursor).await?)
    } else {
        None
    };
    let hand_tip = tail.as_ref().map_or(from.hand_tip, |tail| tail.tip);
    let advanced_cursor = TableCursor { table: table_tip, hand_tip, ..from };

    if advanced_cursor == from {
        // Nothing is left before the next hand, so that hand is the next change.
        let Some((hand, _)) = next_hand else { return Err(DealerError::PlaceUnknown) };
        return read_whole_hand(state, hand, &from, &goal_cursor, goal).await.map(Some);
    }

    let (hand_events, cursor_hand) = tail.map_or((Vec::new(), None), |tail| (tail.events, Some(tail.hand)));
    // A change carries its own hand only if that is not the latest hand of `goal`.
    let earlier_hand = if from.hand == goal_cursor.hand { None } else { cursor_hand };
    let events = merge_by_time(hand_events, table_events);
    Ok(Some(Change::new(from, advanced_cursor, Arc::clone(goal), earlier_hand, events)))
}

/// Reads `hand`, which starts right after `from`, with all table records up to the start of the next hand. Reads no
/// further than `goal_cursor`, the public end of `goal`.
async fn read_whole_hand(
    state: &State,
    hand: HandId,
    from: &TableCursor,
    goal_cursor: &TableCursor,
    goal: &Arc<CachedTable>,
) -> Result<Change, DealerError> {
    let tail = state.load_hand_tail(hand, Tip::default(), goal_cursor).await?;
    let after_hand = TableCursor { hands: from.hands + 1, hand: Some(hand), hand_tip: tail.tip, ..*from };

    let next_hand = state.find_next_hand(goal.id, &after_hand, goal_cursor).await?;
    let last_table_seq = next_hand.map_or(goal_cursor.table.seq, |(_, start)| start.table_tip.seq);
    let (table_tip, table_events) = state.read_table_events(goal.id, from.table, last_table_seq, |_| true).await?;
    let to = TableCursor { table: table_tip, ..after_hand };

    let earlier_hand = (Some(hand) != goal_cursor.hand).then_some(tail.hand);
    let events = merge_by_time(tail.events, table_events);
    Ok(Change::new(*from, to, Arc::clone(goal), earlier_hand, events))
}

/// Splits a change into two: the part whose delay has passed, and the remainder. Returns `None` if either would be
/// empty.
///
/// A change read from the store can span a whole hand. Without a split, spectators would see none of that hand until
/// the delay of its last record had passed.
pub(super) async fn split_off_released_events(
    state: &State,
    whole: &Change,
) -> Result<Option<[Change; 2]>, DealerError> {
    let from = whole.from;
    let table = &whole.table;
    let delay_ms = whole.delay_ms();
    let is_released = |at| remaining_delay(state.now_for_comparison(), at, delay_ms) == 0;

    let (tip, table_events) = state.read_table_events(table.id, from.table, whole.to.table.seq, is_released).await?;
    let mut split = TableCursor { table: tip, ..from };
    let mut hand = None;
    let mut hand_events = Vec::new();

    if let Some(id) = whole.to.hand {
        let after = if from.hand == Some(id) { from.hand_tip } else { Tip::default() };
        let released =
            delay::filter_released_records(state, id, state.store.hand(id).await?.records, whole.to.hand_tip.seq)?;
        let Some(last) = released.last().filter(|last| last.seq >= after.seq) else { return Ok(None) };
        split = TableCursor { table: tip, hand_tip: last.tip(), ..whole.to };
        let tail = state.load_hand_tail(id, after, &split).await?;
        (hand, hand_events) = (Some(tail.hand), tail.events);
    }

    if split == from || split == whole.to {
        return Ok(None);
    }

    let mut taken = [hand_events.iter().peekable(), table_events.list.iter().peekable()];
    let mut is_taken = |event: &GameEvent| taken.iter_mut().any(|events| events.next_if_eq(&event).is_some());
    let list = whole.events.list.iter().filter(|event| !is_taken(event)).cloned().collect();
    let settings = whole.events.settings.iter().skip(table_events.settings.len()).cloned().collect();
    let rest = whole.remainder_after(split, Events { list, settings });
    Ok(Some([Change::new(from, split, Arc::clone(table), hand, merge_by_time(hand_events, table_events)), rest]))
}

/// Merges a hand's events with its table's events by timestamp, preserving the order within each list.
fn merge_by_time(hand: Vec<GameEvent>, Events { list: table, settings }: Events) -> Events {
    let mut all = Vec::with_capacity(hand.len() + table.len());
    let mut hand = hand.into_iter().peekable();
    let mut table = table.into_iter().peekable();
    while let (Some(first), Some(second)) = (hand.peek(), table.peek()) {
        let next = if first.at <= second.at { hand.next() } else { table.next() };
        all.extend(next);
    }
    all.extend(hand);
    all.extend(table);
    Events { list: all, settings }
}
