//! Caches what interrupts play: a stop by staff, and a lapse of the platform's lease. The staff records are the source
//! of truth.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::State;
use crate::engine::{Interruptions, Lease, Micros, PlayStatus};
use crate::store::staff::{StaffKind, StaffQuery};
use crate::store::{CallReads, StoreError};

/// The maximum age of a reading on which a command may rely, in microseconds. This limit, not the poll, guarantees that
/// a dealer obeys a stop within 3 seconds.
const MAX_AGE: i64 = 2_000_000;

#[derive(Default)]
pub(crate) struct CachedPlayStatus {
    latest: Mutex<Option<StopReading>>,
    reads_begun: AtomicU64,
    /// Notifies watchers when a stop or a lapse begins or ends.
    changes: watch::Sender<()>,
}

#[derive(Clone, Copy)]
struct StopReading {
    status: PlayStatus,
    /// Orders the reads, so that a slow one cannot overwrite the result of a later one.
    number: u64,
    began_at: Micros,
}

impl CachedPlayStatus {
    /// Returns the status that was last read. Use it for views and timers, but never to allow a command.
    pub fn last_read(&self) -> PlayStatus {
        self.latest.lock().map_or_default(|reading| reading.status)
    }

    /// Returns a receiver that is notified when a stop or a lapse begins or ends.
    pub fn subscribe(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    fn notify_watchers(&self) {
        self.changes.send_replace(());
    }

    fn update(&self, reading: StopReading) {
        let mut latest = self.latest.lock();
        if latest.is_some_and(|latest| latest.number > reading.number) {
            return;
        }
        let was_stopped = latest.replace(reading).is_some_and(|before| before.status.is_stopped());
        drop(latest);

        if reading.status.is_stopped() == was_stopped {
            return;
        }
        self.notify_watchers();
        if reading.status.is_stopped() {
            tracing::warn!("play is stopped: no hand is dealt until staff run `razz-dealer resume-play`");
        } else {
            tracing::info!("play is no longer stopped");
        }
    }
}

impl State {
    /// Reads the status from the store, and caches it. `now` must not be later than this call.
    async fn read_play_status(&self, now: Micros) -> Result<PlayStatus, StoreError> {
        let staff = self.store.parts().staff;
        let number = self.play.reads_begun.fetch_add(1, Ordering::Relaxed);

        let reads = CallReads::default();
        let status = match reads.track(staff.staff_records(StaffQuery::PlayStatus, 1)).await?.pop() {
            None => PlayStatus::NeverStopped,
            Some(record) if record.request.kind == StaffKind::Stop => PlayStatus::Stopped(record.at),
            Some(record) => PlayStatus::Resumed(record.at),
        };

        // Views show the cached status, so confirm a change first. The first status must not hold up the dealer's
        // start. It is confirmed together with the first table that is shown.
        let has_changed = self.play.latest.lock().is_some_and(|latest| latest.status != status);
        if has_changed {
            reads.confirm(&*self.store).await?;
        }

        self.play.update(StopReading { status, number, began_at: now });
        Ok(status)
    }

    /// Returns the status for a command that was decided at `at`. This normally reads nothing. A stop is always read
    /// again, so that no dealer rejects a command after `ResumePlay` has returned.
    pub async fn play_status_for_command(&self, at: Micros) -> Result<PlayStatus, StoreError> {
        let latest = *self.play.latest.lock();
        if let Some(StopReading { status, began_at, .. }) = latest
            && !status.is_stopped()
            && (0..=MAX_AGE).contains(&at.0.saturating_sub(began_at.0))
        {
            return Ok(status);
        }
        Box::pin(self.read_play_status(at)).await
    }
}

// Caches the platform's lease. A reading also tells when the next lapse can begin at the earliest, so with steady
// renewals no command has to read the lease.

#[derive(Default)]
pub(crate) struct CachedLease {
    latest: Mutex<LeaseReading>,
    /// Serialises the renewals that end a lapse, because each one updates the clocks of all tournaments.
    pub changing: tokio::sync::Mutex<()>,
}

#[derive(Clone, Copy, Default)]
struct LeaseReading {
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
    fn update(&self, reading: LeaseReading) -> bool {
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
        if self.lease.update(LeaseReading { lease, status: lease.status_at(at), at }) {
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
        let LeaseReading { lease, status, at: read_at } = *self.lease.latest.lock();
        // A reading from the future means that the clock was set back.
        let earliest = Micros(read_at.0.saturating_sub(Lease::TERM));
        if !status.is_stopped() && (earliest..=lease.earliest_lapse(read_at)).contains(&at) {
            return Ok(status);
        }
        Box::pin(self.read_lapse(at)).await
    }
}
