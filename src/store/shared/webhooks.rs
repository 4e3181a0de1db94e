//! Decodes the row of a webhook.

use std::time::Duration;

use crate::evidence::{Head, TreeHash};
use crate::store::interface::StoreError;
use crate::store::interface::webhooks::StoredWebhook;

/// The cap on durations read from the database, about thirty years. A cap is needed because a damaged timestamp can be
/// infinite.
const MAX_SECONDS: f64 = 1e9;

/// The fields of [`StoredWebhook`], with durations in seconds.
pub(in crate::store) type WebhookRow = (i64, Vec<u8>, Option<i64>, i64, f64, Option<f64>, bool);

pub(in crate::store) fn decode_webhook(row: WebhookRow) -> Result<StoredWebhook, StoreError> {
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
