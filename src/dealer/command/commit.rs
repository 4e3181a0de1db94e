//! Commits a command, and then updates everything that depends on it: the cache, the timer and the watchers.

use std::sync::Arc;

use super::hand_telemetry::{ends_hand, report_finished_hand};
use super::prepare::Prepared;
use super::timely_actions::record_slow_turn_start;
use crate::dealer::Dealer;
use crate::dealer::state::{CachedTable, Slot, State};
use crate::dealer::watch::{Change, Hub};
use crate::store::{Commit, StoreError};
use crate::telemetry;

/// Commits a prepared command, and returns the updated table.
pub(super) async fn commit(
    dealer: &Dealer,
    slot: &Arc<Slot>,
    before: &Arc<CachedTable>,
    (commit, after): Prepared,
) -> Result<Arc<CachedTable>, StoreError> {
    let is_action = matches!(commit, Commit::Act(_));
    let in_flight = InFlightCommit {
        state: Arc::clone(&dealer.state),
        hub: Arc::clone(&dealer.hub),
        slot: Arc::clone(slot),
        before: Arc::clone(before),
        must_follow: matches!(commit, Commit::Table(_)) && dealer.state.store.is_shared(),
        is_committed: false,
    };
    let work = in_flight.run(commit, Arc::clone(&after));
    let result = if ends_hand(before, &after) {
        // Commit in a separate task, so that the hand is counted and logged even if the caller stops waiting. The task
        // fails only if the runtime shuts down.
        tokio::spawn(telemetry::in_current_call(work)).await.unwrap_or(Err(StoreError::OutcomeUnknown))
    } else {
        work.await
    };
    if is_action && result == Err(StoreError::Busy) {
        // Record an outage, because the player acted in time and must not be timed out (R40).
        dealer.state.outages.record(dealer.state.now());
    }
    result.map(|()| after)
}

/// A commit in progress.
struct InFlightCommit {
    state: Arc<State>,
    hub: Arc<Hub>,
    slot: Arc<Slot>,
    before: Arc<CachedTable>,
    /// Whether this dealer must follow the hand, because another dealer could continue it unaware of this table change.
    must_follow: bool,
    is_committed: bool,
}

impl InFlightCommit {
    async fn run(mut self, commit: Commit, after: Arc<CachedTable>) -> Result<(), StoreError> {
        let InFlightCommit { state, hub, slot, before, must_follow, is_committed } = &mut self;
        let is_deal = matches!(commit, Commit::Deal(_));
        // Decode the change only if the table is watched, which it usually is not.
        let change = hub.is_watched(after.id).then(|| Change::from_commit(before, &after, &commit)).flatten();
        state.store.commit(before.epoch, commit).await?;
        if ends_hand(before, &after) {
            report_finished_hand(&after);
        }
        state.store.announce(after.id);
        record_slow_turn_start(state, before, &after);
        let is_only_change = slot.publish(Arc::clone(&after));
        if is_deal {
            state.cache.update_entry(&after);
        }
        if let Some(scripts) = state.scripts.as_ref().filter(|_| is_deal || after.table.state().closed) {
            scripts.prune(&after);
        }
        if *must_follow {
            state.timers.follow(&after);
        } else {
            state.timers.unfollow(after.id);
        }
        if is_only_change {
            state.timers.update_after_commit(before, &after);
        } else {
            state.timers.check_soon(after.id);
        }
        hub.publish(after.id, change);
        *is_committed = true;
        Ok(())
    }
}

/// A failed or cancelled commit may still take effect, so dropping it makes the cache, the timer and the watchers check
/// the store.
impl Drop for InFlightCommit {
    fn drop(&mut self) {
        if !self.is_committed {
            self.slot.invalidate(&self.before);
            if self.must_follow {
                self.state.timers.follow(&self.before);
            }
            if self.before.next_task().is_some() {
                self.state.timers.check_soon(self.before.id);
            }
            self.hub.schedule_catch_up(self.before.id);
        }
    }
}
