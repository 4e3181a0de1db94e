//! Fires table timers, which time out players, settle hands and deal new ones.
//!
//! A table's timer is held by the dealer that last changed the table. If that dealer dies, another one takes over. As
//! with any command, the first commit wins.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;

use super::tasks::{Outcome, perform};
use super::tournaments::{keep_beating, keep_repairing};
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, isolated};
use crate::dealer::state::{Outages, TablePlace, Task, Timer};
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::StoreError;

/// The maximum number of timers that fire concurrently. The limit keeps timers from delaying players' requests.
const MAX_CONCURRENT: usize = 64;

/// The delay before rechecking a table at which nothing is due, in microseconds. The takeover job can find such a table
/// repeatedly, for example when a player is sitting out and no hand can be dealt.
pub(super) const RECHECK: i64 = 10_000_000;

impl Dealer {
    /// Runs the tables' scheduled tasks as they become due, for as long as the dealer is serving.
    pub async fn run_clock(self: Arc<Dealer>) {
        tokio::join!(self.fire_timers(), self.keep_following(), keep_beating(&self), keep_repairing(&self));
    }

    async fn fire_timers(self: &Arc<Dealer>) {
        let (permits, timers) = (Arc::new(Semaphore::new(MAX_CONCURRENT)), &self.state.timers);
        // The semaphore is never closed.
        while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
            // Tick once per table, so that a long queue of timers is not mistaken for a stalled process.
            let now = self.tick();
            if let Some((table, timer)) = timers.take_due(now) {
                let dealer = Arc::clone(self);
                tokio::spawn(async move {
                    dealer.fire(table, timer).await;
                    drop(permit);
                });
                continue;
            }
            let wait = timers.first().map_or(i64::MAX, |first| first.0.saturating_sub(now.0)).clamp(0, Outages::TICK);
            // Sleep until the next timer is due, or until an earlier timer is set.
            let _ = tokio::time::timeout(Duration::from_micros(wait.unsigned_abs()), timers.wake.notified()).await;
        }
    }

    /// Fires the timers that are currently due, and returns the number of tables affected. Intended for callers that
    /// drive the clock manually.
    pub async fn do_due(&self) -> usize {
        Box::pin(self.follow_hands()).await;
        let now = self.tick();
        let due: Vec<_> = std::iter::from_fn(|| self.state.timers.take_due(now)).collect();
        for (table, timer) in &due {
            self.fire(*table, *timer).await;
        }
        due.len()
    }

    fn tick(&self) -> Micros {
        let now = self.state.now();
        self.state.outages.tick(now);
        now
    }

    /// Runs the tasks that are due at a table, and schedules a retry on failure.
    async fn fire(&self, table: TableId, timer: Timer) {
        let Err(error) = isolated(self.perform_duties(table, timer)).await else { return };
        self.state.record_if_outage(&error);
        if error.is_transient() {
            tracing::debug!(%table, %error, "a table's scheduled task was postponed");
        } else {
            tracing::error!(%table, %error, "a table's scheduled task failed");
        }
        self.state.timers.retry(table, self.state.now(), timer, error.is_transient());
    }

    async fn perform_duties(&self, table: TableId, timer: Timer) -> Result<(), DealerError> {
        let state = &self.state;
        // Check the store for changes, because a player may have left or disconnected through another dealer.
        let cached = state.snapshot(table).await?;
        let cursor = TablePlace::of(&cached);
        // The timer belongs to the dealer that last advanced the hand. A change to the table alone does not transfer
        // the timer, because that change may predate this dealer's last action.
        let is_same_hand = |timed: TablePlace| TablePlace { table: cursor.table, ..timed } == cursor;
        let is_ours = |timed| timed == cursor || (is_same_hand(timed) && cached.duty().is_some());
        if !timer.cursor.is_none_or(is_ours) {
            return Ok(());
        }
        if cached.duty().is_none() {
            state.timers.set_if_none(table, Micros(state.now().0.saturating_add(RECHECK)), Some(cursor));
        }
        let is_locked = |error: &DealerError| matches!(error, DealerError::Store(StoreError::Busy));
        let mut failure = None;
        for duty in cached.duties() {
            // After one lock timeout, skip the remaining table changes: waiting again for each seat would delay actions
            // and time-outs. The hand's task still runs, because the lock may only be on a leaving player's wallet.
            if failure.as_ref().is_some_and(is_locked) && matches!(duty.task, Task::Chore(_)) {
                continue;
            }
            let now = state.now();
            if let Some(until) = cached.waits_until(duty, now) {
                // Any failed task is retried at this time at the latest. If the table has changed in the meantime, it
                // already has a timer.
                let at = until.min(Micros(now.0.saturating_add(RECHECK)));
                state.timers.set_if_none(table, at, failure.is_none().then_some(cursor));
                continue;
            }
            match perform(self, &cached, duty.task, timer.queued).await {
                Ok(Outcome::Done | Outcome::Obsolete) => return Ok(()),
                Ok(Outcome::NotDue) => {
                    state.timers.retry(table, now, timer, true);
                    return Ok(());
                }
                // No retry is needed, because any change to the table or the script sets a new timer.
                Err(DealerError::ScriptMismatch(why)) => tracing::debug!(%table, "the deal is postponed: {why}"),
                Err(error) if error.is_transient() && !is_locked(&error) => return Err(error),
                Err(error) => failure = Some(error),
            }
        }
        failure.map_or(Ok(()), Err)
    }
}
