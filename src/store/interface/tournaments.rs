//! Tournament clocks.

use async_trait::async_trait;

use super::error::StoreError;
use super::staff::{StaffRecord, StaffRequest};
use crate::engine::{Micros, TournamentClock, TournamentKey};

#[derive(Clone, Debug)]
pub struct StoredClock {
    pub key: TournamentKey,
    pub clock: TournamentClock,
    /// Whether every table has copied this version of the clock.
    pub is_copied: bool,
    /// The database's time when the row was read, if the database is shared. Compare heartbeats with this time, not
    /// with a dealer's estimate. After the database's clock is adjusted, the estimates differ for a while, which could
    /// look like an outage.
    pub read_at: Option<Micros>,
}

/// A change to a tournament clock, which is applied only if the stored clock still matches `old`.
#[derive(Clone, Copy)]
pub struct ClockChange<'a> {
    pub key: &'a TournamentKey,
    pub old: TournamentClock,
    pub new: TournamentClock,
}

#[async_trait]
pub trait ClockStore: Send + Sync {
    /// Loads the clock with this key. If `key` is `None`, loads every clock that has a heartbeat, that a stop of
    /// play holds, or that some table may not have copied yet.
    async fn clocks(&self, key: Option<&TournamentKey>) -> Result<Vec<StoredClock>, StoreError>;

    /// Applies `change`, or returns `false` if the clock has changed since it was read.
    async fn change_clock(&self, change: ClockChange<'_>) -> Result<bool, StoreError>;

    /// Applies `change` and adds a staff record, in one transaction. Can fail with `Conflict` or `DuplicateRequest`.
    async fn change_clock_as_staff(
        &self,
        change: ClockChange<'_>,
        request: &StaffRequest,
    ) -> Result<StaffRecord, StoreError>;

    /// Records a heartbeat on all running clocks in a single write. Skips a clock whose last heartbeat is old enough to
    /// indicate an outage.
    async fn record_heartbeats(&self, now: Micros) -> Result<(), StoreError>;

    async fn mark_clock_copied(&self, key: &TournamentKey, version: u32) -> Result<(), StoreError>;
}

/// The raw key of a tournament clock: its currency and its start time.
pub type ClockKey = (String, i64);
