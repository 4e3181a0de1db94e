//! Caches the platform's lease. A reading also tells when the next lapse can begin at the earliest, so with steady
//! renewals no command has to read the lease.

use parking_lot::Mutex;

use super::State;
use crate::engine::{Interruptions, Lease, Micros, PlayStatus};
use crate::store::StoreError;

#[derive(Default)]
pub(crate) struct CachedLease {
    latest: Mutex<Reading>,
    /// Serialises the renewals that end a lapse, because each one updates the clocks of all tournaments.
    pub changing: tokio::sync::Mutex<()>,
}

#[derive(Clone, Copy, Default)]
struct Reading {
    lease: Lease,
    status: PlayStatus,
    /// The store's time at the read.
    at: Micros,
}

impl CachedLease {
    /// Returns the lease that was last read, and its status then. Use them for views and timers, but never to allow a
    /// command.
    pub fn last_read(&self) -> (Lease, PlayStatus) {
        let latest = self.latest.lock();
        (latest.lease, latest.status)
    }

    /// Returns whether a lapse has begun or ended. A slow read may replace a later one. That is safe, because each
    /// reading is trusted only for its own period.
    fn update(&self, reading: Reading) -> bool {
        let was_lapsed = std::mem::replace(&mut *self.latest.lock(), reading).status.is_stopped();
        match (was_lapsed, reading.status.is_stopped()) {
            (false, true) => tracing::warn!(
                "the platform's lease has lapsed: clocks wait until it is renewed, or staff run `razz-dealer end-lease`"
            ),
            (true, false) => tracing::info!("clocks no longer wait for the platform's lease"),
            _ => return false,
        }
        true
    }
}

impl State {
    /// Returns the stop of play and the lapse, as they were last read.
    pub fn interruptions(&self) -> Interruptions {
        Interruptions { stop: self.play.last_read(), lapse: self.lease.last_read().1 }
    }

    /// Returns the time up to which a countdown shows as used at `now`. During a lapse, that is when it began.
    pub fn countdown_time(&self, now: Micros) -> Micros {
        match self.lease.last_read().1 {
            PlayStatus::Stopped(since) => now.min(since),
            PlayStatus::NeverStopped | PlayStatus::Resumed(_) => now,
        }
    }

    /// Reads the lease from the store, and caches it. Returns it with the time of the read.
    pub async fn read_lease(&self, now: Micros) -> Result<(Lease, Micros), StoreError> {
        let (lease, at) = self.store.parts().lease.read_lease(now).await?;
        if self.lease.update(Reading { lease, status: lease.status_at(at), at }) {
            self.play.notify_watchers();
        }
        Ok((lease, at))
    }

    /// Reads whether the lease has lapsed.
    pub async fn read_lapse(&self, now: Micros) -> Result<PlayStatus, StoreError> {
        self.read_lease(now).await.map(|(lease, at)| lease.status_at(at))
    }

    /// Reads the stop of play and the lapse. `now` must not be later than this call.
    pub async fn read_interruptions(&self, now: Micros) -> Result<Interruptions, StoreError> {
        Ok(Interruptions { stop: self.read_play_status(now).await?, lapse: self.read_lapse(now).await? })
    }

    /// Returns a status that covers every lapse up to the time `at`. It reads the lease only if a lapse can have begun
    /// or ended since the last reading.
    pub async fn lapse_for_command(&self, at: Micros) -> Result<PlayStatus, StoreError> {
        let Reading { lease, status, at: read_at } = *self.lease.latest.lock();
        // A reading from the future means that the clock was set back.
        let earliest = Micros(read_at.0.saturating_sub(Lease::TERM));
        if !status.is_stopped() && (earliest..=lease.earliest_lapse(read_at)).contains(&at) {
            return Ok(status);
        }
        Box::pin(self.read_lapse(at)).await
    }
}
