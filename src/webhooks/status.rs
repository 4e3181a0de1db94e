//! A webhook's status, for metrics. Backlog and lag come from the shared database row, so they are the same on every
//! dealer, whether or not it posts, and they survive a restart.

use crate::store::webhooks::StoredWebhook;
use crate::telemetry::WebhookStats;
use crate::world::Stopwatch;

#[derive(Default)]
pub(super) struct Status {
    pub name: String,
    /// The webhook's row, and the time when it was read.
    pub stored: Option<(StoredWebhook, Stopwatch)>,
    /// When the database or the feed started failing. The row cannot record this.
    pub stalled: Option<Stopwatch>,
    /// When the entry after the cursor was first seen. The row records this only after a claim.
    pub waiting: Option<Stopwatch>,
    pub accepted: u64,
    pub failed: u64,
}

impl Status {
    pub fn set_stored(&mut self, stored: StoredWebhook, log_size: u64) {
        let old = self.stored.replace((stored, Stopwatch::start()));
        let since = self.waiting.filter(|_| old.is_some_and(|(old, _)| old.cursor == stored.cursor));
        self.waiting = (stored.cursor.size < log_size).then(|| since.unwrap_or_else(Stopwatch::start));
    }

    /// Applies a claim's effect to the cached row, which is not read again until the post finishes.
    pub fn set_claimed(&mut self) {
        if let Some((stored, _)) = &mut self.stored {
            stored.behind_for.get_or_insert_default();
        }
    }

    pub fn metrics(&self, log_size: u64) -> WebhookStats {
        let behind_for = self.stored.and_then(|(stored, read)| Some(stored.behind_for? + read.elapsed()));
        WebhookStats {
            name: self.name.clone(),
            backlog: self.stored.map(|(stored, _)| log_size.saturating_sub(stored.cursor.size)),
            lag: behind_for
                .max(self.stalled.iter().chain(&self.waiting).map(Stopwatch::elapsed).max())
                .unwrap_or_default(),
            accepted: self.accepted,
            failed: self.failed,
        }
    }
}
