//! The in-memory lease.

use async_trait::async_trait;
use razz_dealer::internal::engine::{Lease, Micros};
use razz_dealer::internal::store::{LeaseStore, StoreError};

use super::MemoryStore;
use crate::scheduler::SimulatedStore;

#[async_trait]
impl LeaseStore for MemoryStore {
    async fn read_lease(&self, _: Micros) -> Result<(Lease, Micros), StoreError> {
        let mut data = self.data();
        data.check_reachable()?;
        data.lease_reads += 1;
        Ok((data.lease, Micros(data.clock)))
    }

    async fn extend_lease(&self, _: Micros) -> Result<bool, StoreError> {
        let mut data = self.data();
        data.check_writable()?;
        let now = Micros(data.clock);
        let is_held = data.lease.renewed_at.is_some_and(|at| (at.0 - now.0).abs() <= Lease::TERM);
        if is_held {
            data.lease.renewed_at = Some(now);
        }
        Ok(is_held)
    }

    async fn change_lease(&self, old: Lease, new: Lease) -> Result<bool, StoreError> {
        let mut data = self.data();
        data.check_writable()?;
        let is_current = data.lease == old;
        if is_current {
            data.lease = new;
        }
        Ok(is_current)
    }
}

#[async_trait]
impl LeaseStore for SimulatedStore {
    async fn read_lease(&self, now: Micros) -> Result<(Lease, Micros), StoreError> {
        self.read(self.store.read_lease(now)).await
    }

    async fn extend_lease(&self, now: Micros) -> Result<bool, StoreError> {
        self.write(self.store.extend_lease(now)).await
    }

    async fn change_lease(&self, old: Lease, new: Lease) -> Result<bool, StoreError> {
        self.write(self.store.change_lease(old, new)).await
    }
}
