//! Follows a table: every step of it, once and in order.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use super::cached_table::{CachedTable, EarlierHand};
use super::channel::Subscription;
use super::place::TablePlace;
use super::spectators::Backlog;
use super::step::Step;
use super::{Dealer, DealerError};
use crate::engine::Viewer;
use crate::ledger::TableId;
use crate::world::Stopwatch;

/// How long a stream is silent at most. Proxies close connections on which nothing moves.
const HEARTBEAT: Duration = Duration::from_secs(15);

/// How many steps are kept until the first of them can be shown. The rest is read from the store later.
const MOST_PENDING: usize = 250;

/// Somebody who follows a table.
pub(super) struct Follower {
    pub dealer: Arc<Dealer>,
    pub viewer: Viewer,
    pub backlog: Backlog,
    table: TableId,
    steps: Subscription,
    /// The end of the last step that has arrived.
    pub place: TablePlace,
    /// Steps up to this state are read from the store.
    goal: Option<Arc<CachedTable>>,
    /// Steps that have arrived. Those for spectators may have to wait.
    pending: VecDeque<Arc<Step>>,
}

impl Dealer {
    /// Follows a table. `begin` gets the place where the table stands, and returns the place to start from.
    pub(super) async fn follow(
        self: &Arc<Dealer>,
        table: TableId,
        viewer: &Viewer,
        begin: impl FnOnce(TablePlace) -> TablePlace,
    ) -> Result<(Follower, Arc<CachedTable>), DealerError> {
        let _place = self.begin_read().await?;
        let before = self.snapshot(table).await?;
        let steps = self.feed.watch(table, TablePlace::of(&before));
        // Read again: what happened before the channel was open is in here, all the rest comes through the channel.
        let now = self.snapshot(table).await?;
        let end = TablePlace::of(&now);
        let place = begin(end);
        let follower = Follower {
            dealer: Arc::clone(self),
            viewer: viewer.clone(),
            backlog: Backlog::default(),
            table,
            steps,
            place,
            goal: (place != end).then(|| Arc::clone(&now)),
            pending: VecDeque::new(),
        };
        Ok((follower, now))
    }
}

impl Follower {
    /// Begins with a step in which nothing happens. It shows this table, or an earlier hand of it.
    pub fn begin_with(&mut self, table: Arc<CachedTable>, earlier: Option<EarlierHand>) {
        self.pending.push_back(Arc::new(Step::new(self.place, self.place, table, earlier, Vec::new())));
    }

    /// Begins at an earlier place instead of the present one.
    pub fn go_back(&mut self, place: TablePlace, now: &Arc<CachedTable>) {
        self.place = place;
        self.goal = Some(Arc::clone(now));
    }

    /// Waits for the next step. `None` if nothing has happened for a while.
    ///
    /// # Errors
    /// [`DealerError::TooSlow`] if too many steps wait, [`DealerError::Closed`] if the watcher must begin again.
    pub async fn next(&mut self) -> Result<Option<Arc<Step>>, DealerError> {
        let silent = Stopwatch::start();
        loop {
            // If the queue is full, only the goal shows that the viewer has taken a seat.
            let newest = self.goal.as_ref().or(self.pending.back().map(|last| &last.table));
            let first = self.pending.front().zip(newest);
            let wait = first.map(|(first, newest)| self.dealer.time_until_shown(first, newest, &self.viewer));
            if wait.is_some_and(|wait| wait.is_zero()) {
                self.backlog.is_released = newest.is_some_and(|newest| !newest.is_spectator(&self.viewer));
                return Ok(self.pending.pop_front());
            }
            if self.goal.is_some() && self.pending.len() < MOST_PENDING {
                // In a box, because it is rare. Otherwise each wait for a step would need room for it.
                Box::pin(self.read_missed()).await?;
                continue;
            }
            let left = HEARTBEAT.saturating_sub(silent.elapsed());
            if left.is_zero() {
                return Ok(None);
            }
            match tokio::time::timeout(wait.map_or(left, |wait| wait.min(left)), self.steps.next()).await {
                Err(_) => {}
                Ok(Err(error)) => return Err(error),
                Ok(Ok(step)) if self.can_take(&step) => self.take(step),
                // It was read from the store before.
                Ok(Ok(step)) if self.place.covers(&step.to) => {}
                Ok(Ok(_)) => self.goal = Some(Box::pin(self.dealer.snapshot(self.table)).await?),
            }
        }
    }

    /// Reads one more step from the store, if some are missing.
    async fn read_missed(&mut self) -> Result<(), DealerError> {
        let Some(goal) = &self.goal else { return Ok(()) };
        let next = {
            let _place = self.dealer.begin_read().await?;
            self.dealer.next_step(self.place, goal).await?
        };
        match next {
            Some(step) => self.take(Arc::new(step)),
            None => self.goal = None,
        }
        Ok(())
    }

    fn can_take(&self, step: &Step) -> bool {
        step.from == self.place && self.pending.len() < MOST_PENDING && step.is_readable()
    }

    fn take(&mut self, step: Arc<Step>) {
        self.place = step.to;
        self.pending.push_back(step);
    }
}
