//! Polls the store for revocations and keeps them in memory, so that calls never have to query the store for them.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::sleep;

use super::callers::Callers;
use crate::dealer::{Dealer, DealerError};
use crate::store::staff::{StaffKind, StaffRecord};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(in crate::grpc) struct RevocationPoller {
    dealer: Arc<Dealer>,
    callers: Arc<Callers>,
    /// The last record that was applied.
    cursor: Mutex<Option<StaffRecord>>,
}

impl RevocationPoller {
    pub fn new(dealer: Arc<Dealer>, callers: Arc<Callers>) -> RevocationPoller {
        RevocationPoller { dealer, callers, cursor: Mutex::default() }
    }

    /// Polls for new revocations. Never returns.
    pub async fn run(&self) {
        loop {
            sleep(POLL_INTERVAL).await;
            self.load_revocations().await;
        }
    }

    /// Loads the revocations, retrying until it succeeds.
    pub async fn load_revocations(&self) {
        let mut is_logged = false;
        while let Err(error) = self.apply_new_revocations().await {
            if !std::mem::replace(&mut is_logged, true) {
                tracing::warn!(%error, "cannot read token revocations; those already loaded still apply");
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Applies all staff records committed so far that revoke or restore a caller's tokens.
    pub async fn apply_new_revocations(&self) -> Result<(), DealerError> {
        if !self.callers.requires_auth() {
            return Ok(());
        }

        let mut last_applied = self.cursor.lock().await;
        // The result starts with the last applied record itself.
        let mut records = self.dealer.revocations(last_applied.as_ref().map_or(0, |last| last.number)).await?;
        // Reload everything if the last applied record has changed or is gone. Restoring a backup or failing over can
        // lose records, and their numbers are then reused.
        if last_applied.is_some() && records.first() != last_applied.as_ref() {
            records = self.dealer.revocations(0).await?;
            tracing::error!(
                "the database has lost revocations of tokens. This dealer enforces them only until it restarts, so \
                 revoke the tokens again"
            );
        } else if records.last() == last_applied.as_ref() {
            return Ok(());
        }

        *last_applied = records.last().cloned();
        self.callers.update_revocations(|revocations| {
            for StaffRecord { at, request, .. } in records {
                match request.kind {
                    StaffKind::Revoke => revocations.revoke(request.subject, at),
                    _ => revocations.restore(&request.subject),
                }
            }
        });
        Ok(())
    }
}
