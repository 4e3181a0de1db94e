//! Follows a table for one watcher: every change, once and in order, and not before its delay has passed.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;

use super::change::Change;
use super::departure::table_at_departure;
use super::hub::Hub;
use super::missed::{next_change, split_released};
use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, HandAt, LoadedHand, State, TablePlace};
use crate::dealer::view::delay::is_spectator;
use crate::dealer::view::guests;
use crate::engine::Viewer;
use crate::ledger::{HandId, TableId};
use crate::world::Stopwatch;

/// How long a stream is silent at most. Proxies close idle connections.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// How many changes are kept until the first of them can be shown. The rest is read from the store later.
const MAX_PENDING: usize = 250;

/// A long change is shown in parts, at most one in this time. Each part costs reads.
const SPLIT_INTERVAL: Duration = Duration::from_secs(1);

/// What a stream is about. That decides what its viewer gets as a stranger to a private table.
#[derive(Clone, Copy)]
enum Subject {
    Table,
    Hand(HandId),
    /// A hand that the viewer may see, whoever the guests are.
    OwnHand,
    /// A private table that the viewer has left. The stream ends at its goal, which is the moment of leaving.
    LeftTable,
}

impl Subject {
    fn check(self, table: &CachedTable, viewer: &Viewer) -> Result<(), DealerError> {
        match self {
            Subject::Table => guests::check_table(table, viewer),
            Subject::Hand(hand) => guests::check_table(table, viewer).map_err(|_| DealerError::HandUnknown(hand)),
            Subject::OwnHand | Subject::LeftTable => Ok(()),
        }
    }
}

pub(super) struct Follower {
    pub state: Arc<State>,
    pub viewer: Viewer,
    /// The viewer has taken a seat since the last change, so it is not hidden from them.
    pub is_released: bool,
    /// The end of the last change that has arrived.
    pub cursor: TablePlace,
    table: TableId,
    subject: Subject,
    receiver: Receiver<Arc<Change>>,
    /// Changes up to this snapshot are read from the store.
    goal: Option<Arc<CachedTable>>,
    /// Changes that have arrived. Those for spectators may have to wait.
    pending: VecDeque<Arc<Change>>,
    /// How long spectators wait from the start, for hidden hands that lie before the first change.
    hold: (Stopwatch, Duration),
    last_split: Option<Stopwatch>,
}

impl Follower {
    /// Follows a table from now on, for a stream of it or of this hand. Also returns the snapshot that it starts at.
    /// Call [`Follower::check_access`] before showing anything of that snapshot.
    pub async fn start(
        state: &Arc<State>,
        hub: &Hub,
        table: TableId,
        hand: Option<HandAt<'_>>,
        viewer: &Viewer,
    ) -> Result<(Follower, Arc<CachedTable>), DealerError> {
        let _permit = state.permits.read().await?;
        let before = state.snapshot(table).await?;
        let receiver = hub.subscribe(table, TablePlace::public(&before));
        // Read again: what happened before the subscription is in here, all the rest comes through the channel.
        let now = state.snapshot(table).await?;
        let subject = match hand {
            None => Subject::Table,
            Some(hand) if guests::is_exempt(hand, viewer) => Subject::OwnHand,
            Some(hand) => Subject::Hand(hand.log.id),
        };
        let follower = Follower {
            state: Arc::clone(state),
            viewer: viewer.clone(),
            is_released: false,
            cursor: TablePlace::public(&now),
            table,
            subject,
            receiver,
            goal: None,
            pending: VecDeque::new(),
            hold: (Stopwatch::start(), Duration::ZERO),
            last_split: None,
        };
        Ok((follower, now))
    }

    /// Starts at another cursor. What lies between it and the snapshot is read from the store.
    pub fn seek(&mut self, cursor: TablePlace, now: &Arc<CachedTable>) {
        self.cursor = cursor;
        self.goal = (cursor != TablePlace::public(now)).then(|| Arc::clone(now));
    }

    /// Refuses a stranger to a private table. If the viewer has become one by leaving their seat, the stream is cut off
    /// there instead, and the table of that moment is returned in place of `newest`.
    pub async fn check_access(&mut self, newest: Arc<CachedTable>) -> Result<Arc<CachedTable>, DealerError> {
        let Err(refusal) = self.subject.check(&newest, &self.viewer) else { return Ok(newest) };
        let (Subject::Table, Viewer::Player(player)) = (self.subject, &self.viewer) else { return Err(refusal) };
        let mut sent = self.pending.front().map_or(self.cursor, |first| first.from);
        let last = Box::pin(table_at_departure(&self.state, &newest, player, sent)).await?.ok_or(refusal)?;
        let end = TablePlace::public(&last);
        if !end.covers(&sent) {
            // An action at another dealer can have a later time than the departure, and still be sent before it.
            sent.hand_tip = end.hand_tip;
        }
        // Pending changes can carry a later table, so they are read again.
        self.pending.clear();
        self.seek(sent, &last);
        self.subject = Subject::LeftTable;
        Ok(last)
    }

    /// Shows a spectator nothing until all hands before this one are released. A stream can start anywhere, but the
    /// stacks in a hand say how the hands before it ended.
    pub async fn hold_until_hand(&mut self, now: &CachedTable, hand: u64) -> Result<(), DealerError> {
        if is_spectator(now, &self.viewer) && !self.state.hides_nothing(now) {
            let _permit = self.state.permits.read().await?;
            let left = self.state.hidden_before(now, hand).await?;
            self.hold = (Stopwatch::start(), Duration::from_micros(left.unsigned_abs()));
        }
        Ok(())
    }

    /// Starts with an empty change. It shows this table, or an earlier hand of it.
    pub fn begin_with(&mut self, table: Arc<CachedTable>, earlier: Option<LoadedHand>) {
        self.pending.push_back(Arc::new(Change::new(self.cursor, self.cursor, table, earlier, Vec::new())));
    }

    /// Waits for the next change. `None` if it is time for a heartbeat.
    ///
    /// # Errors
    /// [`DealerError::TooSlow`] if too many changes wait, [`DealerError::Closed`] if the watcher must begin again.
    pub async fn next(&mut self) -> Result<Option<Arc<Change>>, DealerError> {
        let silent = Stopwatch::start();
        loop {
            // A viewer who has a seat by now does not wait. If the queue is full, only the goal shows that.
            let newest = self.goal.as_ref().or(self.pending.back().map(|last| &last.table));
            // The stream of a removed guest ends at once, also if changes still wait for their delay.
            if let Some(closed) = newest.filter(|newest| self.subject.check(newest, &self.viewer).is_err()).cloned() {
                self.check_access(closed).await?;
                continue;
            }
            let has_left = matches!(self.subject, Subject::LeftTable);
            if has_left && newest.is_none() {
                return Err(DealerError::TableUnknown(self.table));
            }
            // A viewer who has left had a seat until the last of the remaining changes.
            let is_seated = has_left || newest.is_some_and(|newest| !is_spectator(newest, &self.viewer));
            let held =
                if self.hold.1.is_zero() { self.hold.1 } else { self.hold.1.saturating_sub(self.hold.0.elapsed()) };
            let time_left =
                |first: &Arc<Change>| if is_seated { Duration::ZERO } else { first.time_left(&self.state).max(held) };
            let mut wait = self.pending.front().map(time_left);
            if wait.is_some_and(|wait| wait.is_zero()) {
                self.is_released = is_seated;
                return Ok(self.pending.pop_front());
            }
            if self.goal.is_some() && self.pending.len() < MAX_PENDING {
                // Boxed because it is rare. Otherwise each waiting watcher would need memory for it.
                Box::pin(self.read_missed()).await?;
                continue;
            }
            if let Some(until_split) = wait.and_then(|wait| self.time_to_split(wait, held)) {
                if until_split.is_zero() {
                    Box::pin(self.split_first()).await?;
                    continue;
                }
                wait = Some(until_split);
            }
            let left = HEARTBEAT.saturating_sub(silent.elapsed());
            if left.is_zero() {
                return Ok(None);
            }
            let timeout = wait.map_or(left, |wait| wait.min(left));
            let Ok(received) = tokio::time::timeout(timeout, self.receiver.recv()).await else { continue };
            match received {
                Ok(change) if change.from == self.cursor && self.pending.len() < MAX_PENDING => self.push(change),
                // It was read from the store before.
                Ok(change) if self.cursor.covers(&change.to) => {}
                Ok(_) => self.goal = Some(Box::pin(self.state.snapshot(self.table)).await?),
                Err(RecvError::Lagged(_)) => return Err(DealerError::TooSlow),
                Err(RecvError::Closed) => return Err(DealerError::Closed),
            }
        }
    }

    /// How long it takes until a part of the first change can be shown. `None` if all of it follows soon after.
    fn time_to_split(&self, time_to_all: Duration, held: Duration) -> Option<Duration> {
        let time_to_first = self.pending.front()?.time_to_first(&self.state)?.max(held);
        let pause = self.last_split.map_or(Duration::ZERO, |last| SPLIT_INTERVAL.saturating_sub(last.elapsed()));
        (time_to_all > time_to_first + SPLIT_INTERVAL).then(|| time_to_first.max(pause))
    }

    async fn split_first(&mut self) -> Result<(), DealerError> {
        let Some(first) = self.pending.front() else { return Ok(()) };
        let parts = {
            let _permit = self.state.permits.read().await?;
            split_released(&self.state, first).await?
        };
        self.last_split = Some(Stopwatch::start());
        if let Some([released, rest]) = parts {
            self.pending[0] = Arc::new(rest);
            self.pending.push_front(Arc::new(released));
        }
        Ok(())
    }

    /// Reads one more change from the store, if some are missing.
    async fn read_missed(&mut self) -> Result<(), DealerError> {
        let Some(goal) = &self.goal else { return Ok(()) };
        let next = {
            let _permit = self.state.permits.read().await?;
            next_change(&self.state, self.cursor, goal).await?
        };
        match next {
            Some(change) => self.push(Arc::new(change)),
            None => self.goal = None,
        }
        Ok(())
    }

    fn push(&mut self, change: Arc<Change>) {
        self.cursor = change.to;
        self.pending.push_back(change);
    }
}
