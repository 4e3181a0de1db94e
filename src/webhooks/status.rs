//! A webhook's status, for metrics. Backlog and lag come from the shared database row, so they survive a restart, and
//! dealers that are not posting report them too. The lag also covers delays that the row cannot show.

use crate::store::webhooks::StoredWebhook;
use crate::telemetry::WebhookStats;
use crate::world::Stopwatch;

#[derive(Default)]
pub(super) struct Status {
    pub name: String,
    /// The webhook's row, and the time when it was read.
    pub stored: Option<(StoredWebhook, Stopwatch)>,
    /// When the database or the feed started failing. This is kept in memory, because it cannot be stored in the
    /// webhook's row.
    pub stalled: Option<Stopwatch>,
    /// When this dealer first saw the oldest undelivered entry. The webhook's row records a backlog only after a dealer
    /// has acquired the lease.
    pub waiting: Option<Stopwatch>,
    pub accepted: u64,
    pub failed: u64,
}

impl Status {
    pub fn update_cached_row(&mut self, stored: StoredWebhook, log_size: u64) {
        let old = self.stored.replace((stored, Stopwatch::start()));
        let is_same_cursor = old.is_some_and(|(old, _)| old.cursor == stored.cursor);
        if stored.cursor.size >= log_size {
            self.waiting = None;
        } else if !is_same_cursor || self.waiting.is_none() {
            self.waiting = Some(Stopwatch::start());
        }
    }

    /// Marks the cached row as having a backlog, as acquiring the lease does in the database. This is needed because
    /// the row is not read again until the post finishes.
    pub fn mark_delivery_claimed(&mut self) {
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
