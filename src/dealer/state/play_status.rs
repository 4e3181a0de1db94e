//! Caches whether staff have stopped play. The staff records are the source of truth.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::watch;

use super::State;
use crate::engine::{Micros, PlayStatus};
use crate::store::staff::{StaffKind, StaffQuery};
use crate::store::{CallReads, StoreError};

/// The maximum age of a reading on which a command may rely, in microseconds. This limit, not the poll, guarantees that
/// a dealer obeys a stop within 3 seconds.
const MAX_AGE: i64 = 2_000_000;

#[derive(Default)]
pub(crate) struct CachedPlayStatus {
    latest: Mutex<Option<Reading>>,
    reads_begun: AtomicU64,
    /// Notifies watchers when a stop or a lapse begins or ends.
    changes: watch::Sender<()>,
}

#[derive(Clone, Copy)]
struct Reading {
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

    pub(super) fn notify_watchers(&self) {
        self.changes.send_replace(());
    }

    fn update(&self, reading: Reading) {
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
    pub async fn read_play_status(&self, now: Micros) -> Result<PlayStatus, StoreError> {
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

        self.play.update(Reading { status, number, began_at: now });
        Ok(status)
    }

    /// Returns the status for a command that was decided at `at`. This normally reads nothing. A stop is always read
    /// again, so that no dealer rejects a command after `ResumePlay` has returned.
    pub async fn play_status_for_command(&self, at: Micros) -> Result<PlayStatus, StoreError> {
        let latest = *self.play.latest.lock();
        if let Some(Reading { status, began_at, .. }) = latest
            && !status.is_stopped()
            && (0..=MAX_AGE).contains(&at.0.saturating_sub(began_at.0))
        {
            return Ok(status);
        }
        Box::pin(self.read_play_status(at)).await
    }
}
