//! How far each webhook has come, and which dealer may post next. Times are on the database's clock.

use std::time::Duration;

use async_trait::async_trait;

use super::StoreError;
use crate::evidence::{Head, TreeHash};

/// One process that posts to one webhook.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Holder {
    /// The name of the webhook.
    pub webhook: String,
    /// Random, and new at each start.
    pub id: [u8; 16],
}

/// The state of a webhook at one moment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoredWebhook {
    /// The entries that the receiver has accepted.
    pub cursor: Head,
    /// The index after the last entry of a post that was tried, and not accepted yet.
    pub post_end: Option<u64>,
    /// How often that post has failed.
    pub failures: u64,
    /// The rest of the backoff, or of another holder's lease.
    pub wait: Duration,
    /// For how long entries have been waiting without a break.
    pub behind_for: Option<Duration>,
    /// How far the start of that time is in the future. Zero, unless the clock was set back.
    pub ahead_by: Duration,
    /// Whether somebody has the lease, or had it until it expired.
    pub has_holder: bool,
}

/// What the times of a webhook should be after a step of the clock. `None` changes nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Correction {
    /// It can only become shorter.
    pub wait: Option<Duration>,
    /// See [`StoredWebhook::behind_for`].
    pub behind_for: Option<Duration>,
}

/// The webhooks of a database. A holder who has lost the lease to another one changes nothing.
#[async_trait]
pub trait WebhookStore: Send + Sync {
    /// `None` if the name is new.
    async fn webhook(&self, holder: &Holder) -> Result<Option<StoredWebhook>, StoreError>;

    /// Adds a webhook, unless it exists.
    async fn register(&self, name: &str, cursor: Head) -> Result<(), StoreError>;

    /// Takes or renews the lease, and fixes the entries of the next post. Returns `false` if the holder must wait, the
    /// cursor is not `from`, or another end is fixed.
    async fn claim(&self, holder: &Holder, from: Head, end: u64, lease: Duration) -> Result<bool, StoreError>;

    /// Moves the cursor to the end of the claimed post. The holder keeps the lease.
    async fn acknowledge(&self, holder: &Holder, to: Head, is_caught_up: bool) -> Result<(), StoreError>;

    /// Counts a failure, and gives up the lease: after the pause, a dealer with a better network may try.
    async fn back_off(&self, holder: &Holder, pause: Duration) -> Result<(), StoreError>;

    /// Gives up the lease.
    async fn release(&self, holder: &Holder) -> Result<(), StoreError>;

    /// Gives the post that ends at `old` another end, or none. Does nothing during another holder's lease.
    async fn move_end(&self, holder: &Holder, old: u64, new: Option<u64>) -> Result<(), StoreError>;

    /// Corrects the times, unless a post has ended since `seen` was read.
    async fn correct(&self, name: &str, seen: &StoredWebhook, to: Correction) -> Result<(), StoreError>;
}

/// Thirty years. A damaged time can be infinitely far away.
const MAX_SECONDS: f64 = 1e9;

/// The fields of [`StoredWebhook`], with durations in seconds.
pub(super) type WebhookRow = (i64, Vec<u8>, Option<i64>, i64, f64, Option<f64>, bool);

pub(super) fn webhook_of(row: WebhookRow) -> Result<StoredWebhook, StoreError> {
    let (size, root, post_end, failures, wait, behind_for, has_holder) = row;
    let root = root.try_into().map_err(|_| StoreError::Corrupt("the cursor of a webhook is not valid".to_owned()))?;
    let at_least_zero = |seconds: f64| Duration::try_from_secs_f64(seconds.min(MAX_SECONDS)).unwrap_or_default();
    Ok(StoredWebhook {
        cursor: Head { size: size.unsigned_abs(), root: TreeHash(root) },
        post_end: post_end.map(i64::unsigned_abs),
        failures: failures.unsigned_abs(),
        wait: at_least_zero(wait),
        behind_for: behind_for.map(at_least_zero),
        ahead_by: at_least_zero(-behind_for.unwrap_or_default()),
        has_holder,
    })
}
