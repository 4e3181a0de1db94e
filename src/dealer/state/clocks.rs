//! Caches the active tournament clocks. With this cache, responses show the right level from the start of an outage
//! until the table receives a new copy of its clock. No command depends on the cache.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use super::State;
use crate::engine::{Micros, TableState, TournamentKey};
use crate::store::StoreError;
use crate::store::tournaments::StoredClock;

#[derive(Default)]
pub(crate) struct ActiveClocks(Mutex<BTreeMap<TournamentKey, StoredClock>>);

impl ActiveClocks {
    pub fn all(&self) -> Vec<StoredClock> {
        self.0.lock().values().cloned().collect()
    }

    /// Updates the clock in the table's settings with any outage that has not been copied to the table yet. Does
    /// nothing if the tournament's clock or the table's copy is paused, because a pause is shown only once the table
    /// has recorded it.
    pub fn apply_pending_outage(&self, table: &mut TableState, now: Micros) {
        let Some(clock) = table.clock_key().and_then(|key| Some(self.0.lock().get(&key)?.clock)) else { return };
        let copy = table.settings.stops();
        let stops = clock.after_heartbeat(now).stops;
        if stops.version > copy.version && stops.pause_time.or(copy.pause_time).is_none() {
            table.settings = table.settings.with_clock_stops(stops);
        }
    }
}

impl State {
    pub async fn read_active_clocks(&self) -> Result<(), StoreError> {
        let store = self.store.parts().clocks;
        let active = store.clocks(None).await?.into_iter().map(|stored| (stored.key.clone(), stored)).collect();
        *self.clocks.0.lock() = active;
        Ok(())
    }
}
