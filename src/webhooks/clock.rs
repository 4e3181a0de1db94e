//! Detects jumps of the database's clock from the times in a webhook's row.
//!
//! A running dealer compares each read of the row with the previous read, using its monotonic clock. A newly started
//! dealer has no previous read, and can detect only impossible times. After a small backward jump, such a dealer may
//! wait for up to ten minutes, and the lag that it reports can be off by the size of the jump. A forward jump can end a
//! backoff early, or let a second dealer post a duplicate.

use std::time::Duration;

use super::backoff::{MAX_RETRY_AFTER, retry_delay};
use crate::store::webhooks::{StoredWebhook, TimeCorrection};

/// The longest possible lease, which is twice the maximum `--webhook-timeout-ms`. The maximum is used because another
/// dealer may have a longer timeout than this one.
const MAX_LEASE: Duration = Duration::from_mins(4);
/// Clock jumps smaller than this are harmless, and are ignored.
const TOLERANCE: Duration = Duration::from_secs(1);

/// The previous reading of a webhook's row.
#[derive(Clone, Copy)]
pub(super) struct PreviousRead {
    pub row: StoredWebhook,
    pub ago: Duration,
    /// The uncertainty of `ago`, which is the combined duration of the previous read and the current one.
    pub error: Duration,
}

/// Computes the corrections that the times in `row` need after a clock jump. `lease` is this dealer's lease duration.
pub(super) fn compute_time_correction(
    row: &StoredWebhook,
    earlier: Option<PreviousRead>,
    lease: Duration,
) -> TimeCorrection {
    let (usual, longest) = match (row.has_holder, row.failures) {
        (true, _) => (lease, MAX_LEASE),
        (false, 0) => (Duration::ZERO, Duration::ZERO),
        (false, failures) => (retry_delay(failures - 1, None, 0), MAX_RETRY_AFTER),
    };

    let attempt = |row: &StoredWebhook| (row.cursor, row.post_end, row.failures, row.has_holder);
    let wait = match earlier.filter(|earlier| attempt(&earlier.row) == attempt(row)) {
        Some(PreviousRead { row: old, ago, error }) => {
            let left = old.wait.saturating_sub(ago);
            // Allow for a full lease, because its holder may have renewed it.
            let left = if row.has_holder { left.max(lease) } else { left };
            (row.wait > left + error + TOLERANCE).then_some(left)
        }
        None => (row.wait > longest + TOLERANCE || row.ahead_by > TOLERANCE).then_some(usual.min(row.wait)),
    };

    TimeCorrection { wait, behind_for: corrected_lag(row, earlier, usual) }
}

fn corrected_lag(row: &StoredWebhook, earlier: Option<PreviousRead>, usual_wait: Duration) -> Option<Duration> {
    let found = row.behind_for?;
    let is_in_future = row.ahead_by > TOLERANCE;
    let Some(PreviousRead { row: old, ago, error }) = earlier else {
        // The row's two timestamps were both written before the jump, so their difference still gives the lag at the
        // last attempt.
        return is_in_future.then(|| row.wait.saturating_sub(row.ahead_by + usual_wait));
    };
    let expected = old.behind_for.unwrap_or_default() + ago;
    let may_have_caught_up = old.behind_for.is_none() || old.cursor != row.cursor;
    let is_new = may_have_caught_up && found <= ago + error + TOLERANCE;
    (is_in_future || (!is_new && found.abs_diff(expected) > error + TOLERANCE)).then_some(expected)
}
