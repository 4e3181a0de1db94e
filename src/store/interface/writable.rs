//! Checks that a store accepts writes. A read is not a sufficient check, because it succeeds even on a full or
//! read-only disk.

use async_trait::async_trait;

use super::error::StoreError;

/// The size of a trial write. It is larger than a typical commit, so that an almost full disk fails the check.
pub(in crate::store) const TRIAL_WRITE_BYTES: i32 = 256 * 1024;

/// The write probe that the health check uses for SQLite, which has no heartbeat.
#[async_trait]
pub(crate) trait Writable: Send + Sync {
    /// Checks cheaply that the database is not read-only. After a failed commit, each call also attempts a trial write,
    /// until a trial write succeeds. A trial write changes no data.
    async fn check_writable(&self) -> Result<(), StoreError>;
}
