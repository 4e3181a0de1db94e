//! Follows a table for one watcher. Each change is delivered exactly once and in order, after any spectator delay has
//! passed.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio::sync::watch;

use super::catch_up::{read_next_change, split_off_released_events};
use super::change::Change;
use super::hub::Hub;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedTable, LoadedHand, State, TableCursor};
use crate::dealer::view::delay::is_spectator;
use crate::dealer::view::guests;
use crate::engine::{Micros, PlayerId, TableEvent, Viewer};
use crate::history::Events;
use crate::ledger::{HandId, Seq, TableId};
use crate::record::{ChainedRecord, HandRecord, TableRecord, Tip};
use crate::replay::PlayedTable;
use crate::telemetry;
use crate::world::Stopwatch;
use crate::world::test_timeouts::heartbeat_interval;

/// The maximum time between two messages on a stream. Heartbeats stop proxies from closing idle connections.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// The maximum number of changes buffered while the first one is delayed. Further changes are read from the store
/// later.
const MAX_PENDING: usize = 250;

/// The minimum interval between deliveries when a long change is split into parts. Splits are limited because each one
/// reads from the store.
const SPLIT_INTERVAL: Duration = Duration::from_secs(1);

/// What a stream is watching. This determines what happens if the viewer has no access to a private table.
#[derive(Clone, Copy)]
enum StreamSubject {
    Table,
    Hand(HandId),
    /// A hand that the viewer may see regardless of the guest list.
    OwnHand,
    /// A private table that the viewer has left. The stream ends at `goal`, which is the moment they left.
    LeftTable,
}

impl StreamSubject {
    fn check_viewer_access(self, table: &CachedTable, viewer: &Viewer) -> Result<(), DealerError> {
        match self {
            StreamSubject::Table => guests::check_table_access(table, viewer),
            StreamSubject::Hand(hand) => {
                guests::check_table_access(table, viewer).map_err(|_| DealerError::HandUnknown(hand))
            }
            StreamSubject::OwnHand | StreamSubject::LeftTable => Ok(()),
        }
    }
}

/// What a follower must do next.
enum Step {
    /// The viewer has no access to this state of the table. Either fail, or end the stream at the point where they left
    /// their seat.
    CheckAccess(Arc<CachedTable>),
    /// The viewer has left a private table, and has received all changes up to that moment.
    End,
    /// The first pending change may be shown. `is_seated` means that the viewer is exempt from the delay.
    Deliver { is_seated: bool },
    /// Read the next change before `goal` from the store.
    ReadMissed,
    /// Split off the part of the first pending change whose delay has passed.
    Split,
    /// Wait at most this long for a new change.
    Wait(Duration),
}

pub(super) struct Follower {
    pub state: Arc<State>,
    pub viewer: Viewer,
    /// Whether the last delivered change is exempt from the spectator delay, because the viewer has since taken a seat.
    pub is_released: bool,
    /// The end of the last change received.
    pub cursor: TableCursor,
    table: TableId,
    subject: StreamSubject,
    receiver: Receiver<Arc<Change>>,
    interruptions: watch::Receiver<()>,
    /// The snapshot up to which changes must be read from the store.
    goal: Option<Arc<CachedTable>>,
    /// Changes received but not yet delivered. For a spectator, they may be waiting for the delay to pass.
    pending: VecDeque<Arc<Change>>,
    /// The start time and duration of a spectator's initial wait. The stream waits until the hands before its first
    /// change are no longer hidden.
    hold: (Stopwatch, Duration),
    last_split: Option<Stopwatch>,
}

impl Follower {
    /// Starts following a table from its current state, for a stream of the table or of `hand`. Also returns the
    /// starting snapshot. Call [`Follower::check_access`] before showing any part of that snapshot.
    pub async fn start(
        state: &Arc<State>,
        hub: &Hub,
        table: TableId,
        hand: Option<BorrowedHand<'_>>,
        viewer: &Viewer,
    ) -> Result<(Follower, Arc<CachedTable>), DealerError> {
        let _permit = state.permits.acquire_read().await?;
        let before = state.snapshot(table).await?;
        let receiver = hub.subscribe(table, TableCursor::at_public_end_of(&before));
        // Take a second snapshot. It covers everything before the subscription, and the channel delivers the rest.
        let current = state.snapshot(table).await?;

        let subject = match hand {
            None => StreamSubject::Table,
            Some(hand) if guests::is_exempt_from_guest_list(hand, viewer) => StreamSubject::OwnHand,
            Some(hand) => StreamSubject::Hand(hand.log.id),
        };
        let follower = Follower {
            state: Arc::clone(state),
            viewer: viewer.clone(),
            is_released: false,
            cursor: TableCursor::at_public_end_of(&current),
            table,
            subject,
            receiver,
            interruptions: state.play.subscribe(),
            goal: None,
            pending: VecDeque::new(),
            hold: (Stopwatch::start(), Duration::ZERO),
            last_split: None,
        };
        Ok((follower, current))
    }

    /// Moves the follower to `cursor`. Changes between that cursor and the snapshot `now` are read from the store.
    pub fn seek(&mut self, cursor: TableCursor, now: &Arc<CachedTable>) {
        self.cursor = cursor;
        self.goal = (cursor != TableCursor::at_public_end_of(now)).then(|| Arc::clone(now));
    }

    /// Checks that the viewer has access to the table, and returns `newest`. If the viewer lost access by leaving their
    /// seat, the check does not fail. Instead, the stream is set to end at that point, and the table is returned as it
    /// was then.
    pub async fn check_access(&mut self, newest: Arc<CachedTable>) -> Result<Arc<CachedTable>, DealerError> {
        let Err(refusal) = self.subject.check_viewer_access(&newest, &self.viewer) else { return Ok(newest) };
        let (StreamSubject::Table, Viewer::Player(player)) = (self.subject, &self.viewer) else { return Err(refusal) };
        let mut sent = self.pending.front().map_or(self.cursor, |first| first.from);
        let last = Box::pin(table_at_departure(&self.state, &newest, player, sent)).await?.ok_or(refusal)?;
        let end = TableCursor::at_public_end_of(&last);
        if !end.covers(&sent) {
            // Move the cursor back to the departure. The stream may already have sent an action with a later timestamp,
            // if another dealer committed it.
            sent.hand_tip = end.hand_tip;
        }
        // Pending changes can hold a later table state, so discard them and read them again.
        self.pending.clear();
        self.seek(sent, &last);
        self.subject = StreamSubject::LeftTable;
        Ok(last)
    }

    /// Holds back a spectator's stream until the delay has passed for all hands before `hand`. This is needed because a
    /// stream can start at any hand, and that hand's stacks reveal how earlier hands ended.
    pub async fn hold_until_hand(&mut self, now: &CachedTable, hand: u64) -> Result<(), DealerError> {
        if is_spectator(now, &self.viewer) && !self.state.is_known_public_from_cache(now) {
            let _permit = self.state.permits.acquire_read().await?;
            let left = self.state.delay_left_for_earlier_hands(now, hand).await?;
            self.hold = (Stopwatch::start(), Duration::from_micros(left.unsigned_abs()));
        }
        Ok(())
    }

    /// Queues an empty first change that shows `table`. If `earlier` is set, the change refers to that hand instead of
    /// the table's latest one.
    pub fn queue_initial_state(&mut self, table: Arc<CachedTable>, earlier: Option<LoadedHand>) {
        self.pending.push_back(Arc::new(Change::new(self.cursor, self.cursor, table, earlier, Events::default())));
    }

    /// Waits for the next change. Returns `None` when a heartbeat is due, or when a table's watcher must learn that
    /// a stop or a lapse has begun or ended. `silent` runs since the last message.
    ///
    /// # Errors
    /// [`DealerError::TooSlow`] if the watcher falls too far behind, or [`DealerError::Closed`] if it must restart the
    /// stream.
    pub async fn next(&mut self, silent: &Stopwatch) -> Result<Option<Arc<Change>>, DealerError> {
        loop {
            // The rare steps are boxed, so that they do not enlarge the future of every waiting watcher.
            match self.next_step() {
                Step::CheckAccess(newest) => drop(self.check_access(newest).await?),
                Step::End => return Err(DealerError::TableUnknown(self.table)),
                Step::Deliver { is_seated } => {
                    self.is_released = is_seated;
                    return Ok(self.pending.pop_front());
                }
                Step::ReadMissed => Box::pin(self.read_missed_change()).await?,
                Step::Split => Box::pin(self.split_first_change()).await?,
                Step::Wait(limit) => {
                    let until_heartbeat = heartbeat_interval(HEARTBEAT).saturating_sub(silent.elapsed());
                    if until_heartbeat.is_zero() {
                        return Ok(None);
                    }

                    let watches_table = matches!(self.subject, StreamSubject::Table);
                    let received = tokio::select! {
                        biased;
                        received = self.receiver.recv() => received,
                        Ok(()) = self.interruptions.changed(), if watches_table => return Ok(None),
                        () = tokio::time::sleep(limit.min(until_heartbeat)) => continue,
                    };
                    self.accept_change(received).await?;
                }
            }
        }
    }

    /// Decides what [`Follower::next`] does next, without changing anything.
    fn next_step(&self) -> Step {
        let has_left = matches!(self.subject, StreamSubject::LeftTable);

        // Use the newest known state, because a viewer who has since taken a seat is not delayed. If the queue is full,
        // only `goal` has that state.
        let Some(newest) = self.goal.as_ref().or(self.pending.back().map(|last| &last.table)) else {
            // No change is missed or pending.
            return if has_left { Step::End } else { Step::Wait(Duration::MAX) };
        };
        // End a removed guest's stream immediately, even if delayed changes are still pending.
        if self.subject.check_viewer_access(newest, &self.viewer).is_err() {
            return Step::CheckAccess(Arc::clone(newest));
        }
        let Some(first) = self.pending.front() else { return Step::ReadMissed };

        // If the viewer has left, they were still seated during all remaining changes, so no delay applies.
        let is_seated = has_left || !is_spectator(newest, &self.viewer);
        let hold_left = self.remaining_hold_time();
        let delay = if is_seated { Duration::ZERO } else { first.time_until_released(&self.state).max(hold_left) };
        if delay.is_zero() {
            return Step::Deliver { is_seated };
        }

        // Nothing can be delivered yet, so use the time to catch up with `goal`.
        if self.goal.is_some() && self.pending.len() < MAX_PENDING {
            return Step::ReadMissed;
        }
        match self.time_until_split(delay, hold_left) {
            Some(Duration::ZERO) => Step::Split,
            Some(until_split) => Step::Wait(until_split),
            None => Step::Wait(delay),
        }
    }

    /// Returns what remains of the wait that [`Follower::hold_until_hand`] began.
    fn remaining_hold_time(&self) -> Duration {
        let (start, length) = &self.hold;
        if length.is_zero() { Duration::ZERO } else { length.saturating_sub(start.elapsed()) }
    }

    /// Queues a change from the hub. If the change does not follow the cursor, or the queue is full, sets `goal` so
    /// that it is read from the store instead.
    async fn accept_change(&mut self, received: Result<Arc<Change>, RecvError>) -> Result<(), DealerError> {
        match received {
            Ok(change) if change.from == self.cursor && self.pending.len() < MAX_PENDING => self.queue_change(change),
            // Skip a change that was already read from the store.
            Ok(change) if self.cursor.covers(&change.to) => {}
            Ok(_) => self.goal = Some(Box::pin(self.state.snapshot(self.table)).await?),
            Err(RecvError::Lagged(_)) => return Err(DealerError::TooSlow),
            Err(RecvError::Closed) => {
                telemetry::describe_call(|call| call.cause = Some("CHANGES_UNREADABLE"));
                return Err(DealerError::Closed);
            }
        }
        Ok(())
    }

    /// Returns the time until part of the first pending change can be shown. Returns `None` if a split is not
    /// worthwhile, because the whole change can be shown soon after that.
    fn time_until_split(&self, time_to_all: Duration, held: Duration) -> Option<Duration> {
        let time_to_first = self.pending.front()?.time_until_first_event(&self.state)?.max(held);
        let pause = self.last_split.map_or(Duration::ZERO, |last| SPLIT_INTERVAL.saturating_sub(last.elapsed()));
        (time_to_all > time_to_first + SPLIT_INTERVAL).then(|| time_to_first.max(pause))
    }

    async fn split_first_change(&mut self) -> Result<(), DealerError> {
        let Some(first) = self.pending.front() else { return Ok(()) };
        let parts = {
            let _permit = self.state.permits.acquire_read().await?;
            split_off_released_events(&self.state, first).await?
        };
        self.last_split = Some(Stopwatch::start());
        if let Some([released, rest]) = parts {
            self.pending[0] = Arc::new(rest);
            self.pending.push_front(Arc::new(released));
        }
        Ok(())
    }

    /// Reads the next missed change from the store, if there is one.
    async fn read_missed_change(&mut self) -> Result<(), DealerError> {
        let Some(goal) = &self.goal else { return Ok(()) };
        let next = {
            let _permit = self.state.permits.acquire_read().await?;
            read_next_change(&self.state, self.cursor, goal).await?
        };
        match next {
            Some(change) => self.queue_change(Arc::new(change)),
            None => self.goal = None,
        }
        Ok(())
    }

    fn queue_change(&mut self, change: Arc<Change>) {
        self.cursor = change.to;
        self.pending.push_back(change);
    }
}

// Finds the point at which a player's stream of a private table must end. This applies to a player who is not a guest,
// and so loses access by leaving their seat.

/// The number of table records read per page.
const PAGE: u32 = 100;

/// Returns the table as it was just after the player left. Returns `None` if the player lacked access at any time
/// between the cursor and that moment, or did not lose access by leaving. The cursor comes from the client and may be
/// forged.
async fn table_at_departure(
    state: &State,
    current: &Arc<CachedTable>,
    player: &PlayerId,
    client_cursor: TableCursor,
) -> Result<Option<Arc<CachedTable>>, DealerError> {
    let present = TableCursor::at_public_end_of(current);
    if client_cursor.table.seq >= present.table.seq || !present.covers(&client_cursor) {
        return Ok(None);
    }
    let Some((departure_tip, departure)) = find_departure(state, current, player, client_cursor.table).await? else {
        return Ok(None);
    };

    let Some(mut at_departure) =
        find_cursor_at_departure(state, current.id, &client_cursor, &present, departure_tip).await?
    else {
        return Ok(None);
    };
    let latest = match at_departure.hand {
        Some(id) => Some(load_hand_at_departure(state, id, player, departure.origin.at).await?),
        None => None,
    };
    at_departure.hand_tip = latest.as_ref().map_or_default(|hand| hand.as_borrowed().log.tip);

    if at_departure == present {
        return Ok(Some(Arc::clone(current)));
    }

    let is_client_past_departure = client_cursor.hands > at_departure.hands;
    // `at_departure` counts on from the client's hand count, so a stored hand must confirm that count.
    let is_hand_count_unconfirmed = at_departure.hand.is_none() && at_departure.hands > 0;
    if is_client_past_departure || is_hand_count_unconfirmed {
        return Ok(None);
    }

    Ok(Some(Arc::new(state.rebuild_past_table(current, (departure_tip, departure), at_departure.hands, latest).await?)))
}

/// Advances over the hands that were dealt before the player left, and returns the cursor without its `hand_tip`.
/// Returns `None` if `from` is inconsistent.
async fn find_cursor_at_departure(
    state: &State,
    table: TableId,
    from: &TableCursor,
    present: &TableCursor,
    departure_tip: Tip,
) -> Result<Option<TableCursor>, DealerError> {
    // Start before the hand of `from`, to verify that it too was dealt before the player left.
    let hands = if from.hand.is_some() { from.hands.saturating_sub(1) } else { from.hands };
    let mut end = TableCursor { table: departure_tip, hands, ..TableCursor::default() };
    loop {
        let _permit = state.permits.acquire_read().await?;
        let Some((id, start)) = state.find_next_hand(table, &end, present).await? else { break };
        let hand_number = end.hands + 1;
        let seq_at_deal = start.table_tip.seq;

        // Reject an inconsistent cursor: it would replay a hand that was dealt before the cursor's own table record.
        let is_after_cursor = hand_number > from.hands;
        if is_after_cursor && seq_at_deal < from.table.seq {
            return Ok(None);
        }
        if seq_at_deal >= departure_tip.seq {
            break;
        }
        end.hands = hand_number;
        end.hand = Some(id);
    }

    Ok(Some(end))
}

/// Finds the first record after `tip` at which the player loses access. Returns `None` unless that record is the player
/// leaving their seat.
async fn find_departure(
    state: &State,
    now: &CachedTable,
    player: &PlayerId,
    mut tip: Tip,
) -> Result<Option<(Tip, TableRecord)>, DealerError> {
    while tip.seq < now.public_tip.seq {
        let _permit = state.permits.acquire_read().await?;
        let page = state.store.table_records(now.id, tip.seq, PAGE).await?;
        if page.is_empty() {
            break;
        }

        for stored in page {
            let Ok(record) = PlayedTable::read(now.id, &stored.record, tip) else { return Ok(None) };
            tip = stored.record.tip();
            if !record.state.is_visible_to(player) {
                let has_left = matches!(&record.event, TableEvent::SeatLeft { player: leaver, .. } if leaver == player);
                return Ok(has_left.then_some((tip, record)));
            }
        }
    }
    Ok(None)
}

/// Loads a hand as it was when the player left. If the player was dealt in, the hand had already ended.
async fn load_hand_at_departure(
    state: &State,
    id: HandId,
    player: &PlayerId,
    left_at: Micros,
) -> Result<LoadedHand, DealerError> {
    let _permit = state.permits.acquire_read().await?;
    let mut records = state.read_hand_records(id).await?.records;
    let whole = state.replay_hand(id, &records, Duration::ZERO)?;
    if whole.as_borrowed().seat_of(player).is_some() {
        return Ok(whole);
    }

    let is_earlier = |chained: &&ChainedRecord| {
        chained.seq == Seq(1) || HandRecord::decode(&chained.bytes).is_ok_and(|record| record.origin.at <= left_at)
    };
    records.truncate(records.iter().take_while(is_earlier).count());
    state.replay_hand(id, &records, Duration::ZERO)
}
