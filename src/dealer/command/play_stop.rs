//! Stops and resumes play at all tables.
//!
//! The staff record alone stops the deals. Each tournament clock catches up with the current status whenever it is
//! read, so any dealer can finish the work after a crash. A clock that nobody read during a stop would miss that stop,
//! so all clocks are updated once more before play resumes.

use super::clock_copy::update_clock;
use super::staff::add_staff_record_once;
use super::tournament::list_open_tournaments;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::engine::{ClockHold, Interruptions, TournamentKey};
use crate::store::staff::{StaffKind, StaffRecord, StaffRequest};

#[doc(hidden)]
impl Dealer {
    /// Stops or resumes play. Returns the request's staff record, and whether play is now stopped.
    pub async fn stop_or_resume_play(&self, request: &StaffRequest) -> Result<(StaffRecord, bool), DealerError> {
        let state = &*self.state;
        if request.kind == StaffKind::Reopen && self.poll_interruptions().await?.stop.is_stopped() {
            self.apply_stop_to_clocks().await?;
        }

        let record = add_staff_record_once(state, request, state.store.parts().staff.add_staff_record(request)).await?;
        Ok((record, self.apply_play_status().await.map_err(DealerError::after_commit)?))
    }

    /// Reads whether play is stopped or the lease has lapsed, and sets the timers that were waiting for a change.
    pub(in crate::dealer) async fn poll_interruptions(&self) -> Result<Interruptions, DealerError> {
        let now = self.state.now();
        let interruptions = self.state.read_interruptions(now).await?;
        self.state.timers.end_wait_for_play(now, interruptions);
        Ok(interruptions)
    }

    /// Updates the clocks of all open tournaments, but not their tables' copies.
    pub(in crate::dealer) async fn apply_stop_to_clocks(&self) -> Result<(), DealerError> {
        for key in list_open_tournaments(&self.state).await? {
            skip_if_damaged(&key, update_clock(&self.state, &key, &|clock, _| clock).await.map(drop))?;
        }
        Ok(())
    }

    /// Applies the stored status to all tournament tables, and returns whether play is stopped.
    async fn apply_play_status(&self) -> Result<bool, DealerError> {
        let is_stopped = self.poll_interruptions().await?.stop.is_stopped();
        if is_stopped {
            self.apply_stop_to_clocks().await?;
        }

        let store = self.state.store.parts().clocks;
        for stored in store.clocks(None).await? {
            if !stored.is_copied || (!is_stopped && stored.clock.hold != ClockHold::NoStop) {
                skip_if_damaged(&stored.key, Box::pin(self.copy_clock_to_tables(&stored.key)).await)?;
            }
        }
        Ok(is_stopped)
    }
}

/// Logs a permanent error instead of returning it, because one damaged tournament must not keep all tables stopped.
fn skip_if_damaged(key: &TournamentKey, result: Result<(), DealerError>) -> Result<(), DealerError> {
    match result {
        Err(error) if !error.is_transient() => {
            tracing::error!(currency = %key.currency, %error, "cannot stop or resume a tournament's clock");
            Ok(())
        }
        result => result,
    }
}
