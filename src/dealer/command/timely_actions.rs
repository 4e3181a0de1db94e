//! Ensures that a player who acts in time is not timed out because the dealer is slow to accept the action (R40).

use std::time::Duration;

use tokio::sync::MutexGuard;
use tokio::time::timeout;

use super::request::{Effect, TableRequest};
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::dealer::state::{CachedTable, MAX_STALL, Slot, State};
use crate::engine::Event;
use crate::ledger::TableId;
use crate::record::{DEALER, Micros, Seq};
use crate::telemetry::{self, Step};

/// The longest time that a commit waits for a locked row before it fails.
const ROW_LOCK_TIMEOUT: Duration = Duration::from_secs(3);

/// How long before its deadline an action stops waiting for the table's lock, to leave time for the commit.
const COMMIT_MARGIN: Duration = Duration::from_millis(300);

/// The minimum time that an action waits for the table's lock. Most commands release the lock sooner.
const MIN_LOCK_WAIT: Duration = Duration::from_millis(50);

/// The maximum duration of the commit that starts a turn, in microseconds, apart from the network's delay. After a
/// slower commit, the turn counts as delayed.
const MAX_TURN_START_DELAY: i64 = 500_000;

/// Returns the current time if `request` is an action and the table may have a clock.
pub(super) fn arrival_time(state: &State, slot: &Slot, request: &TableRequest) -> Option<Micros> {
    let is_action = matches!(request, TableRequest::Act { .. });
    (is_action && slot.latest().is_none_or(|table| table.has_clock())).then(|| state.now())
}

/// Acquires the table's lock. If the store is shared, an action that is about to miss its deadline continues without
/// the lock.
///
/// Waiting is risky, because the lock's holder may be stuck on a locked row while another dealer times the player out.
/// Skipping the lock is safe, because it only reduces conflicts. The database resolves a conflict between two commands,
/// just as it does between two dealers.
pub(super) async fn lock_table<'a>(
    state: &State,
    slot: &'a Slot,
    arrived: Option<Micros>,
) -> Result<Option<MutexGuard<'a, ()>>, DealerError> {
    if let Ok(guard) = slot.writer.try_lock() {
        return Ok(Some(guard));
    }

    let _span = Step::queue();
    if arrived.is_none() || !state.store.is_shared() {
        return lock_with_timeout(&slot.writer).await.map(Some);
    }
    // A missing snapshot means that a command has just failed. The deadline is then unknown, so assume that no time is
    // left.
    let left = slot.latest().map_or(Some(Duration::ZERO), |table| state.turn_clock(&table).map(|clock| clock.left));
    let max_wait = left.map_or(Duration::MAX, |left| left.saturating_sub(COMMIT_MARGIN).max(MIN_LOCK_WAIT));
    timeout(max_wait, lock_with_timeout(&slot.writer)).await.ok().transpose()
}

/// Records a delay if the commit that started a turn was slow. The turn begins at its record's timestamp, but the
/// player cannot see it until the commit completes.
pub(super) fn record_slow_turn_start(state: &State, before: &CachedTable, after: &CachedTable) {
    let Some(hand) = after.latest_hand() else { return };
    if !after.has_clock() {
        return;
    }

    let is_new = before.latest_hand().is_none_or(|before| before.log.tip != hand.log.tip);
    if is_new
        && let Some(seat) = hand.waits_for()
        && let Some(player) = hand.player_id(seat)
        && state.now().0.saturating_sub(hand.moved_at.0) > MAX_TURN_START_DELAY + state.network_delay()
    {
        state.outages.record_delay(after.id, player, hand.moved_at);
    }
}

/// Records a delay for an action that was rejected because of overload, or abandoned in its table's queue.
pub(super) fn record_overload_delay(
    state: &State,
    table: TableId,
    request: &TableRequest,
    arrived: Option<Micros>,
    error: &DealerError,
) {
    let (TableRequest::Act { player, .. }, Some(arrived)) = (request, arrived) else { return };
    // Ignore a caller who cancels immediately, because the dealer did not delay them.
    if error.is_transient() || state.now().0.saturating_sub(arrived.0) > MAX_STALL {
        state.outages.record_delay(table, player, arrived);
    }
}

/// Notes in the log line of a rejected action if it was meant for a turn that has timed out. A late action and a stale
/// one get the same error.
pub(super) fn note_earlier_time_out(table: &CachedTable, request: &TableRequest) {
    let TableRequest::Act { hand: number, player, expected_seq, .. } = request else { return };
    let Some(hand) = table.latest_hand() else { return };
    let Some(seat) = hand.seat_of(player).filter(|seat| hand.time_used(*seat).missed_turns > 0) else { return };

    let is_late = match expected_seq.map(Seq) {
        _ if *number != hand.number() => true,
        Some(seen) => seen < hand.log.acted && hand.log.requests.find(DEALER, &clock_request_id(seen)).is_some(),
        None => hand.waits_for() != Some(seat),
    };
    if is_late {
        telemetry::describe_call(|call| call.cause = Some("AFTER_TIME_OUT"));
    }
}

/// Returns the ID of the dealer's request that follows the record `seq` if the clock expires.
pub(in crate::dealer) fn clock_request_id(seq: Seq) -> String {
    format!("clock {}", seq.0)
}

/// How to commit the settlement that follows a hand's last action.
///
/// An action only inserts a row, but a settlement updates the table's row, which another database session can lock.
/// While the action waits for that row, any dealer could time the player out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum SettlementPlan {
    /// The effect has no settlement that could delay an action.
    NothingToDefer,
    /// Commit both together. If the row stays locked, try again with `Defer`.
    TryWithAction,
    /// Commit the action alone. The settlement gets a separate commit.
    Defer,
}

/// Plans the settlement in `effect`. `was_locked` says whether an earlier attempt found the table's row locked.
pub(super) fn plan_settlement(
    state: &State,
    table: &CachedTable,
    request: &TableRequest,
    effect: &Effect,
    was_locked: bool,
) -> SettlementPlan {
    let settles = matches!(effect, Effect::Hand(events) if matches!(events.last(), Some(Event::HandSettled { .. })));
    if !settles || !matches!(request, TableRequest::Act { .. }) || !state.store.is_shared() {
        return SettlementPlan::NothingToDefer;
    }

    let has_time_to_wait = state.turn_clock(table).is_none_or(|clock| clock.left >= ROW_LOCK_TIMEOUT);
    if has_time_to_wait && !was_locked { SettlementPlan::TryWithAction } else { SettlementPlan::Defer }
}

/// Returns the number of the latest hand, if its settlement was deferred and is still outstanding.
pub(super) fn deferred_settlement(table: &CachedTable) -> Option<u64> {
    let hand = table.latest_hand()?;
    (hand.is_open() && hand.is_played_out() && hand.opening().settings.settle_after_ms == 0).then(|| hand.number())
}
