//! The platform's lease.

use async_trait::async_trait;

use super::error::StoreError;
use crate::engine::{Lease, Micros};

/// Stores the platform's lease. A shared database uses its own clock, because the dealers' estimates of it differ for a
/// while after it has been adjusted. Any other store uses `now`.
#[async_trait]
pub trait LeaseStore: Send + Sync {
    /// Returns the lease, and the time of the read.
    async fn read_lease(&self, now: Micros) -> Result<(Lease, Micros), StoreError>;

    /// Renews the lease with one statement, which does not queue behind players' commands. Returns `false` and changes
    /// nothing if there is no lease, or if it has lapsed.
    async fn extend_lease(&self, now: Micros) -> Result<bool, StoreError>;

    /// Replaces the lease, or returns `false` if it has been renewed or ended since `old` was read.
    async fn change_lease(&self, old: Lease, new: Lease) -> Result<bool, StoreError>;
}
