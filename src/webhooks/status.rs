//! What a dealer knows of a webhook, for metrics. Backlog and lag come from the shared row, so they are the same on a
//! dealer that does not post, and after a restart.

use crate::store::webhooks::StoredWebhook;
use crate::telemetry::WebhookFigures;
use crate::world::Stopwatch;

#[derive(Default)]
pub(super) struct Status {
    pub name: String,
    /// The row, and when it was read.
    pub stored: Option<(StoredWebhook, Stopwatch)>,
    /// Since when the database or the feed fails. The row cannot show that.
    pub stalled: Option<Stopwatch>,
    /// Since when the entry after the cursor is known. The row shows that only after a claim.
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

    /// Does what the claim has done to the row, which is not read again until the post ends.
    pub fn set_claimed(&mut self) {
        if let Some((stored, _)) = &mut self.stored {
            stored.behind_for.get_or_insert_default();
        }
    }

    pub fn figures(&self, log_size: u64) -> WebhookFigures {
        let behind_for = self.stored.and_then(|(stored, read)| Some(stored.behind_for? + read.elapsed()));
        WebhookFigures {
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
