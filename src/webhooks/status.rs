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
    pub accepted: u64,
    pub failed: u64,
}

impl Status {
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
            lag: behind_for.max(self.stalled.map(|since| since.elapsed())).unwrap_or_default(),
            accepted: self.accepted,
            failed: self.failed,
        }
    }
}
