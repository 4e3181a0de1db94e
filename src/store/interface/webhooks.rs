//! Each webhook's position in the feed, and the lease that decides which dealer delivers next. Times use the database's
//! clock.

use std::time::Duration;

use async_trait::async_trait;

use super::error::StoreError;
use crate::evidence::Head;

/// Identifies a process that delivers to one webhook, and can hold its lease.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeaseHolder {
    /// The name of the webhook.
    pub webhook: String,
    /// A random ID, generated each time the process starts.
    pub id: [u8; 16],
}

/// A snapshot of a webhook's state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoredWebhook {
    /// The size and root hash of the part of the log that the receiver has accepted.
    pub cursor: Head,
    /// The log index at which the pending delivery ends (exclusive). Set from the first attempt until the receiver
    /// accepts the delivery.
    pub post_end: Option<u64>,
    /// The number of failed attempts since the receiver last accepted a delivery.
    pub failures: u64,
    /// The time until the caller may deliver, which is the rest of the backoff or of another dealer's lease.
    pub wait: Duration,
    /// How long the webhook has continuously had undelivered entries.
    pub behind_for: Option<Duration>,
    /// How far the backlog's stored start time is in the future. Zero unless the database's clock was set back.
    pub ahead_by: Duration,
    /// Whether a dealer is recorded as holding the lease, even if the lease has expired.
    pub has_holder: bool,
}

/// Corrected times for a webhook after the clock has jumped. A field that is `None` is left unchanged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct TimeCorrection {
    /// The new remaining wait. A correction can only shorten the wait.
    pub wait: Option<Duration>,
    /// See [`StoredWebhook::behind_for`].
    pub behind_for: Option<Duration>,
}

/// Storage for webhook cursors and leases. Once another dealer has taken over a lease, writes by its former holder have
/// no effect.
#[async_trait]
pub trait WebhookStore: Send + Sync {
    /// Loads a webhook's state, or returns `None` if it is not registered.
    async fn load_webhook(&self, holder: &LeaseHolder) -> Result<Option<StoredWebhook>, StoreError>;

    /// Adds a webhook, unless it already exists.
    async fn register_webhook(&self, name: &str, cursor: Head) -> Result<(), StoreError>;

    /// Acquires or renews the lease, and stores `end` as the log index at which the next delivery ends. Returns `false`
    /// if the holder must wait, the cursor is not `from`, or a different end is already stored.
    async fn claim_delivery(
        &self,
        holder: &LeaseHolder,
        from: Head,
        end: u64,
        lease: Duration,
    ) -> Result<bool, StoreError>;

    /// Advances the cursor to the end of the claimed delivery. The holder keeps the lease.
    async fn acknowledge_delivery(&self, holder: &LeaseHolder, to: Head, is_caught_up: bool) -> Result<(), StoreError>;

    /// Counts a failure and releases the lease, so that a dealer with better connectivity can try after `pause`.
    async fn back_off(&self, holder: &LeaseHolder, pause: Duration) -> Result<(), StoreError>;

    /// Releases the lease.
    async fn release_lease(&self, holder: &LeaseHolder) -> Result<(), StoreError>;

    /// Changes `post_end` from `old` to `new`. Does nothing while another dealer holds the lease.
    async fn set_delivery_end(&self, holder: &LeaseHolder, old: u64, new: Option<u64>) -> Result<(), StoreError>;

    /// Corrects the webhook's times, unless a delivery attempt has finished since `seen` was read.
    async fn apply_time_correction(
        &self,
        name: &str,
        seen: &StoredWebhook,
        to: TimeCorrection,
    ) -> Result<(), StoreError>;
}
