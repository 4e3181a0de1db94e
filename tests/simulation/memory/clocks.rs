//! The in-memory tournament clocks.

use async_trait::async_trait;
use razz_dealer::internal::engine::{ClockHold, TournamentClock, TournamentKey};
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::store::StoreError;
use razz_dealer::internal::store::staff::{StaffRecord, StaffRequest};
use razz_dealer::internal::store::tournaments::{ClockChange, ClockStore, StoredClock};

use super::MemoryStore;
use crate::scheduler::SimulatedStore;

#[async_trait]
impl ClockStore for MemoryStore {
    async fn clocks(&self, key: Option<&TournamentKey>) -> Result<Vec<StoredClock>, StoreError> {
        let data = self.data();
        let all = data.staff.clocks.iter().map(|(key, &(clock, copied))| StoredClock {
            key: key.clone(),
            clock,
            is_copied: copied >= clock.stops.version,
            read_at: Some(Micros(data.clock)),
        });
        Ok(all
            .filter(|stored| {
                let is_held = stored.clock.hold != ClockHold::NoStop;
                key.map_or(is_held || stored.clock.alive_at.is_some() || !stored.is_copied, |key| *key == stored.key)
            })
            .collect())
    }

    async fn change_clock(&self, change: ClockChange<'_>) -> Result<bool, StoreError> {
        Ok(self.data().staff.compare_and_swap(change))
    }

    async fn change_clock_as_staff(
        &self,
        change: ClockChange<'_>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        let mut data = self.data();
        if !data.staff.is_current(change) {
            return Err(StoreError::Conflict);
        }
        let record = data.add_staff_record(request)?;
        data.staff.compare_and_swap(change);
        Ok(record)
    }

    async fn record_heartbeats(&self, now: Micros) -> Result<(), StoreError> {
        let is_recent = |last: Micros| (0..=TournamentClock::MAX_GAP).contains(&(now.0 - last.0));
        for (clock, _) in self.data().staff.clocks.values_mut() {
            if clock.stops.pause_time.is_none() && clock.alive_at.is_some_and(is_recent) {
                clock.alive_at = Some(now);
            }
        }
        Ok(())
    }

    async fn mark_clock_copied(&self, key: &TournamentKey, version: u32) -> Result<(), StoreError> {
        if let Some((clock, copied)) = self.data().staff.clocks.get_mut(key)
            && clock.stops.version == version
        {
            *copied = version;
        }
        Ok(())
    }
}

#[async_trait]
impl ClockStore for SimulatedStore {
    async fn clocks(&self, key: Option<&TournamentKey>) -> Result<Vec<StoredClock>, StoreError> {
        self.read(self.store.clocks(key)).await
    }

    async fn change_clock(&self, change: ClockChange<'_>) -> Result<bool, StoreError> {
        self.write(self.store.change_clock(change)).await
    }

    async fn change_clock_as_staff(
        &self,
        change: ClockChange<'_>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError> {
        self.write(self.store.change_clock_as_staff(change, request)).await
    }

    async fn record_heartbeats(&self, now: Micros) -> Result<(), StoreError> {
        self.write(self.store.record_heartbeats(now)).await
    }

    async fn mark_clock_copied(&self, key: &TournamentKey, version: u32) -> Result<(), StoreError> {
        self.write(self.store.mark_clock_copied(key, version)).await
    }
}
