//! Updates the shared clock of a tournament, and copies it to one table.
//!
//! No hand is dealt with a stale copy: each deal first reads the shared clock, and its commit fails if the table has
//! received a newer copy since. Each copy carries the clock's version, which must increase, so an old copy cannot
//! replace a newer one. If a crash interrupts the copying, the clock's `copied` column lags behind its version, and any
//! dealer's background job finishes the work.

use std::sync::Arc;

use super::MAX_ATTEMPTS;
use super::commit::commit;
use super::context::RequestContext;
use super::prepare::prepare_table_commit;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::dealer::state::{CachedTable, Slot, State};
use crate::engine::{Micros, TableEvent, Tournament, TournamentClock, TournamentKey};
use crate::ledger::TableId;
use crate::record::request_hash;
use crate::store::StoreError;
use crate::store::tournaments::ClockChange;

/// The maximum age of a clock's heartbeat, in microseconds. A command that finds an older heartbeat writes a new one
/// itself, instead of waiting for the heartbeat job.
const MAX_HEARTBEAT_AGE: u64 = 4_000_000;

/// Whether the clock's heartbeat is overdue: the heartbeat job is late, there was an outage, or the time was set back.
pub(crate) fn is_heartbeat_overdue(clock: TournamentClock, now: Micros) -> bool {
    clock.time_since_heartbeat(now).unsigned_abs() > MAX_HEARTBEAT_AGE
}

/// Reads a tournament's clock, and returns it with the time of the read.
pub(super) async fn read_clock(state: &State, key: &TournamentKey) -> Result<(TournamentClock, Micros), StoreError> {
    let stored = state.store.parts().clocks.clocks(Some(key)).await?.pop();
    let now = stored.as_ref().and_then(|stored| stored.read_at).unwrap_or_else(|| state.now());
    Ok((stored.map_or(TournamentClock::new(key.start), |stored| stored.clock), now))
}

/// Applies a stop of play or a lapse, or their end, to a clock that was read at `now`. The status is read after the
/// clock and never from the cache, because an older status would undo what another dealer has applied.
pub(super) async fn follow_play(
    state: &State,
    clock: TournamentClock,
    now: Micros,
) -> Result<TournamentClock, StoreError> {
    Ok(clock.follow_play(state.read_interruptions(now).await?.combined(), now))
}

/// Accounts for any stop or outage, applies `change`, and returns the new clock. Writes nothing if the clock is
/// unchanged.
pub(super) async fn update_clock(
    state: &State,
    key: &TournamentKey,
    change: &(dyn Fn(TournamentClock, Micros) -> TournamentClock + Sync),
) -> Result<TournamentClock, DealerError> {
    for _ in 0..MAX_ATTEMPTS {
        let began = state.now();
        let (old, now) = read_clock(state, key).await?;
        let current = follow_play(state, old, now).await?;
        let new = change(if is_heartbeat_overdue(current, now) { current.after_heartbeat(now) } else { current }, now);

        if new != old {
            state.admit_commit(None).await?;
        }
        let is_stored = new == old || state.store.parts().clocks.change_clock(ClockChange { key, old, new }).await?;
        // If the store was slow to respond, that delay may itself count as an outage, so check again.
        if is_stored && (new.alive_at.is_none() || state.now().0.abs_diff(began.0) <= MAX_HEARTBEAT_AGE) {
            return Ok(new);
        }
    }

    Err(DealerError::Busy)
}

/// Returns `clock` with its heartbeats started if `schedule` needs them, and with a new heartbeat if the level has
/// changed since the last one.
fn with_required_heartbeats(schedule: &Tournament, clock: TournamentClock, now: Micros) -> TournamentClock {
    match clock.alive_at {
        None => clock.with_heartbeats(schedule.stops_in_outage(), now),
        // An outage rewinds the clock to the last heartbeat, so write one before any hand is dealt at a new level.
        Some(last) if last < now && schedule.level_at(last) != schedule.level_at(now) => clock.after_heartbeat(now),
        Some(_) => clock,
    }
}

/// Copies the shared clock to a table, if the table's copy is older. The caller must hold the table's lock. Returns
/// whether `cached` is stale afterwards.
pub(super) async fn copy_clock_to_table(
    dealer: &Dealer,
    slot: &Arc<Slot>,
    cached: &Arc<CachedTable>,
) -> Result<bool, DealerError> {
    let state = &*dealer.state;
    let table = cached.table.state();
    let Some(key) = table.clock_key() else { return Ok(false) };
    let Some(schedule) = table.settings.tournament.as_deref() else { return Ok(false) };

    let stops = update_clock(state, &key, &|clock, now| with_required_heartbeats(schedule, clock, now)).await?.stops;
    if stops.version <= schedule.stops().version {
        return Ok(false);
    }

    let context = RequestContext::for_dealer(&format!("tournament clock {}", cached.tip.seq.0));
    let origin = context.build_origin(request_hash("CopyClock", &[&stops.version.to_be_bytes()]), state.now());
    let event = TableEvent::SettingsChanged(table.settings.with_clock_stops(stops));
    let prepared = prepare_table_commit(state, cached, &context, origin, event, None).await?;

    match commit(dealer, slot, cached, prepared).await {
        Ok(_) | Err(StoreError::Conflict | StoreError::DuplicateRequest) => Ok(true),
        Err(error) => Err(error.into()),
    }
}

/// Locks a table, updates its copy of the tournament clock, and returns the updated table.
pub(super) async fn sync_table_clock(dealer: &Dealer, table: TableId) -> Result<Arc<CachedTable>, DealerError> {
    let slot = dealer.state.cache.slot(table);
    let _guard = lock_with_timeout(&slot.writer).await?;
    for _ in 0..MAX_ATTEMPTS {
        let cached = dealer.state.snapshot_from_slot(table, &slot).await?;
        if !Box::pin(copy_clock_to_table(dealer, &slot, &cached)).await? {
            return Ok(cached);
        }
    }
    Err(DealerError::Busy)
}
