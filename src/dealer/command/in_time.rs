//! R40: a player who acts in time is not timed out because the dealer cannot take the action.

use std::time::Duration;

use tokio::sync::MutexGuard;
use tokio::time::timeout;

use super::decide::Effect;
use super::request::TableRequest;
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock;
use crate::dealer::state::{CachedTable, MAX_STALL, Slot, State};
use crate::engine::Event;
use crate::ledger::TableId;
use crate::record::Micros;

/// A commit that waits for a locked row fails within this time.
const LOCK_WAIT: Duration = Duration::from_secs(3);

/// The time before the deadline that an action keeps for its own commit.
const COMMIT_TIME: Duration = Duration::from_millis(300);

/// An action waits at least this long for the command before it. Most commands are faster.
const MIN_PATIENCE: Duration = Duration::from_millis(50);

/// How much of a turn its own commit may take, in microseconds.
const MAX_LOST_TIME: i64 = 500_000;

/// The time, if this is an action and a clock may be running.
pub(super) fn arrival(state: &State, slot: &Slot, request: &TableRequest) -> Option<Micros> {
    let is_action = matches!(request, TableRequest::Act { .. });
    (is_action && slot.latest().is_none_or(|table| table.has_clock())).then(|| state.now())
}

/// Takes the lock of the table. An action whose time runs out goes on without it.
///
/// The command before it may wait for a locked row, and the timer may be at another dealer, which knows nothing of this
/// queue. The lock only saves conflicts: the database decides between two commands, as it does between two dealers.
pub(super) async fn lock_table<'a>(
    state: &State,
    slot: &'a Slot,
    arrived: Option<Micros>,
) -> Result<Option<MutexGuard<'a, ()>>, DealerError> {
    if arrived.is_none() || !state.store.is_shared() {
        return lock(&slot.writer).await.map(Some);
    }
    if let Ok(guard) = slot.writer.try_lock() {
        return Ok(Some(guard));
    }
    // Without a snapshot, a command has just failed, and the deadline is not known.
    let left = slot.latest().map_or(Some(Duration::ZERO), |table| state.turn_clock(&table).map(|clock| clock.left));
    let patience = left.map_or(Duration::MAX, |left| left.saturating_sub(COMMIT_TIME).max(MIN_PATIENCE));
    timeout(patience, lock(&slot.writer)).await.ok().transpose()
}

/// A turn begins with the time in its record, but nobody sees it before the commit. If that was slow, the player has
/// lost time.
pub(super) fn check_turn_start(state: &State, before: &CachedTable, after: &CachedTable) {
    let Some(hand) = after.latest().filter(|_| after.has_clock()) else { return };
    let is_new = before.latest().is_none_or(|before| before.log.tip != hand.log.tip);
    if let Some(player) = hand.waits_for().filter(|_| is_new).and_then(|seat| hand.player_id(seat))
        && state.now().0.saturating_sub(hand.moved_at.0) > MAX_LOST_TIME
    {
        state.outages.record_hindrance(after.id, player, hand.moved_at);
    }
}

/// Remembers an action that was refused for overload, or was lost in the queue of its table.
pub(super) fn not_admitted(
    state: &State,
    table: TableId,
    request: &TableRequest,
    arrived: Option<Micros>,
    error: &DealerError,
) {
    let (TableRequest::Act { player, .. }, Some(arrived)) = (request, arrived) else { return };
    // A caller who cancels at once has not waited for the dealer.
    if error.is_transient() || state.now().0.saturating_sub(arrived.0) > MAX_STALL {
        state.outages.record_hindrance(table, player, arrived);
    }
}

/// Takes the settlement out of an action that cannot afford to wait. Returns whether an action under a clock keeps one.
///
/// An action only inserts a row, but a settlement needs the row of the table, which another session can lock. While the
/// action waits for that, any dealer can time the player out. The hand is settled in a commit of its own instead.
pub(super) fn defer_settlement(
    state: &State,
    table: &CachedTable,
    request: &TableRequest,
    effect: &mut Effect,
    was_locked: bool,
) -> bool {
    let (TableRequest::Act { .. }, Effect::Hand(events)) = (request, effect) else { return false };
    if !matches!(events.last(), Some(Event::HandSettled { .. })) || !state.store.is_shared() {
        return false;
    }
    let Some(clock) = state.turn_clock(table) else { return false };
    let defers = was_locked || clock.left < LOCK_WAIT;
    if defers {
        events.pop();
    }
    !defers
}

/// The number of the latest hand, if it lacks the settlement that belongs to its last action.
pub(super) fn deferred_settlement(table: &CachedTable) -> Option<u64> {
    let hand = table.latest()?;
    (hand.is_open() && hand.is_played_out() && hand.opening().settings.settle_after_ms == 0).then(|| hand.number())
}
