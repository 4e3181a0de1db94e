//! Renews and ends the platform's lease.
//!
//! A tournament's clock follows a lapse as it follows a stop of play. It would miss a lapse during which nobody read
//! it, so all clocks are updated before a lapse ends.

use super::MAX_ATTEMPTS;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::engine::{Lease, Micros, PlayStatus};

#[doc(hidden)]
impl Dealer {
    /// Renews the lease, or begins one. This takes no permit, so that players' calls cannot crowd it out.
    pub async fn renew_lease(&self) -> Result<(), DealerError> {
        let state = &*self.state;
        state.admit_commit(None).await?;
        if state.store.parts().lease.extend_lease(state.now()).await? {
            return Ok(());
        }

        Box::pin(self.change_lease(Lease::renewed)).await
    }

    /// Ends the lease, if there is one.
    pub async fn end_lease(&self) -> Result<(), DealerError> {
        self.state.admit_commit(None).await?;
        Box::pin(self.change_lease(Lease::ended)).await
    }

    /// Returns the lease and its status, as this dealer last read them.
    pub(crate) fn lease(&self) -> (Lease, PlayStatus) {
        self.state.lease.last_read()
    }

    async fn change_lease(&self, change: fn(Lease, Micros) -> Lease) -> Result<(), DealerError> {
        let state = &*self.state;
        let _guard = lock_with_timeout(&state.lease.changing).await?;

        // The lease whose lapse the clocks have followed.
        let mut followed = None;
        for _ in 0..MAX_ATTEMPTS {
            let (old, now) = state.read_lease(state.now()).await?;
            if old.status_at(now).is_stopped() && followed != Some(old) {
                // This can take seconds, so the new lease needs another reading of the time.
                self.apply_stop_to_clocks().await?;
                followed = Some(old);
                continue;
            }

            let new = change(old, now);
            if new == old || state.store.parts().lease.change_lease(old, new).await? {
                return self.poll_interruptions().await.map(drop).map_err(DealerError::after_commit);
            }
        }
        Err(DealerError::Busy)
    }
}
