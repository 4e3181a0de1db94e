//! Loads and holds a dealer's in-memory state: tables, hands, decks and timers. Nothing here changes stored data.

mod backlog;
mod cache;
mod clocks;
mod decks;
mod interruptions;
mod load;
mod outages;
mod past_table;
mod records;
mod schedule;
mod scripts;
mod table;
mod timers;
mod turn_fairness;
mod upgrade;

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, OnceLock};

pub(super) use backlog::{HiddenHistory, MAX_DELAY_MS, remaining_delay};
pub use cache::CacheSize;
pub(super) use cache::Slot;
pub(super) use decks::NextDeck;
pub use decks::{Decks, ScriptedDecks};
pub use load::TableCopy;
pub(super) use outages::Outages;
pub use records::TableCursor;
pub(super) use schedule::Task;
pub(crate) use scripts::Script;
pub(super) use scripts::Scripts;
pub(super) use table::{BorrowedHand, CachedHand, CachedTable, LoadedHand};
pub(super) use timers::Timer;
pub(super) use turn_fairness::{MAX_LAG, MAX_STALL, QueueWait, TurnFairness};

use super::limits::{Limits, Permits};
use crate::engine::{Micros, Now};
use crate::fairness::SealingKeys;
use crate::store::staff::{StaffQuery, StaffRecord};
use crate::store::{Epoch, Store, StoreError};
use crate::tlog::hold::Guard;
use crate::world::World;

/// The state that all layers of a dealer share. Its methods are all in this folder, so they cannot call a higher layer.
pub(super) struct State {
    pub store: Arc<dyn Store>,
    /// Decides whether the store may be served. Commands that work on a held database have none.
    pub guard: OnceLock<Arc<Guard>>,
    pub world: World,
    pub keys: SealingKeys,
    pub cache: cache::TableCache,
    pub timers: timers::Timers,
    pub clocks: clocks::ActiveClocks,
    pub play: interruptions::CachedPlayStatus,
    pub lease: interruptions::CachedLease,
    pub outages: Outages,
    pub permits: Permits,
    /// The scripted decks of a sandbox, or `None` in any other dealer.
    pub scripts: Option<Scripts>,
    /// A hook that only the simulation test sets.
    pub catch_up_observer: OnceLock<load::CatchUpObserver>,
    decks: Decks,
    clock_readings: ClockReadings,
    upgrade: upgrade::Upgrade,
}

impl State {
    pub fn new(store: Arc<dyn Store>, world: World, keys: SealingKeys, decks: Decks, limits: &Limits) -> State {
        State {
            store,
            guard: OnceLock::new(),
            world,
            keys,
            cache: cache::TableCache::new(limits.cache_bytes),
            timers: timers::Timers::default(),
            clocks: clocks::ActiveClocks::default(),
            play: interruptions::CachedPlayStatus::default(),
            lease: interruptions::CachedLease::default(),
            outages: Outages::default(),
            permits: Permits::new(limits),
            scripts: None,
            catch_up_observer: OnceLock::new(),
            decks,
            clock_readings: ClockReadings::default(),
            upgrade: upgrade::Upgrade::default(),
        }
    }

    /// Waits until the database has been checked for a loss. Every commit must call this first, with the epoch of the
    /// reads that it depends on.
    pub async fn admit_commit(&self, epoch: Option<Epoch>) -> Result<(), StoreError> {
        let Some(guard) = self.guard.get() else { return Ok(()) };
        guard.admit_commit(epoch).await
    }

    /// Returns the newest record of each of a player's open cases, newest first.
    pub async fn read_open_cases(&self, player: &str) -> Result<Vec<StaffRecord>, StoreError> {
        let mut cases = self.store.parts().staff.staff_records(StaffQuery::Cases(player), u32::MAX).await?;
        cases.retain(|case| case.request.kind.is_suspension());
        Ok(cases)
    }
}

// Reads the dealer's clock. The clock can be set back, so records can have timestamps in the future.

#[derive(Debug)]
struct ClockReadings {
    last: AtomicI64,
    /// The first time that was read from the clock after the dealer started, or after the clock was last set back.
    set_at: AtomicI64,
}

impl Default for ClockReadings {
    fn default() -> ClockReadings {
        ClockReadings { last: AtomicI64::new(i64::MAX), set_at: AtomicI64::new(i64::MAX) }
    }
}

impl State {
    /// Returns the current time. Dealers that share a database all use the database's clock.
    pub fn now(&self) -> Micros {
        let now = self.store.now().unwrap_or_else(|| Micros(self.world.now()));
        let ClockReadings { last, set_at } = &self.clock_readings;
        // Store `set_at` before `last`, so that any thread that sees the new reading also sees that the clock was set
        // back.
        if last.load(Ordering::Acquire) > now.0.saturating_add(Now::MAX_SKEW) {
            set_at.store(now.0, Ordering::Relaxed);
        }
        last.store(now.0, Ordering::Release);
        now
    }

    /// Returns the current time as a `Now`, for comparison with the timestamps of records.
    pub fn now_for_comparison(&self) -> Now {
        let at = self.now();
        Now { at, set_at: Micros(self.clock_readings.set_at.load(Ordering::Relaxed)) }
    }
}
