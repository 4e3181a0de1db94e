//! Limits the number of sessions that a dealer has on one server.
//!
//! A session that is waiting for a standby or a disk does not notice that its client has disconnected. If a connection
//! is dropped during a commit, its session therefore counts as *abandoned*, and keeps its permit until the server shows
//! that the commit has ended. The dealer never terminates such a session, because that would make a commit visible
//! before any standby has it.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore, watch};

use crate::world::Stopwatch;

/// A snapshot of the writes that all dealers have in progress on a server.
#[derive(Clone, Copy)]
pub(crate) struct WriteActivity {
    /// Measures the time since the activity query was sent.
    pub since_query: Stopwatch,
    /// The age of the oldest write, or zero if there is none.
    pub oldest_write: Duration,
    /// The age of the oldest write that is waiting for a standby.
    pub oldest_wait: Duration,
}

impl WriteActivity {
    /// Returns whether this snapshot may include an abandoned write. `abandoned` measures the time since that write's
    /// connection was dropped.
    fn may_include_abandoned_write(&self, abandoned: Stopwatch) -> bool {
        abandoned.elapsed() <= self.since_query.elapsed() + self.oldest_write
    }
}

/// The session permits that the pool and the writers share.
pub(super) struct SessionBudget {
    permits: Arc<Semaphore>,
    abandoned: Mutex<Vec<(Stopwatch, OwnedSemaphorePermit)>>,
    /// Whether commits have been waiting for a standby for longer than the statement timeout.
    stalled: watch::Sender<bool>,
    on_abandoned: Notify,
}

/// A permit to keep one session open.
pub(crate) struct SessionPermit {
    budget: Arc<SessionBudget>,
    held: Option<OwnedSemaphorePermit>,
    /// Whether a commit is in progress. If the permit is dropped meanwhile, the session counts as abandoned.
    pub is_committing: bool,
}

impl Drop for SessionPermit {
    fn drop(&mut self) {
        if let Some(held) = self.held.take()
            && self.is_committing
        {
            self.budget.abandoned.lock().push((Stopwatch::start(), held));
            self.budget.on_abandoned.notify_one();
        }
    }
}

impl SessionBudget {
    pub fn new(sessions: usize) -> Arc<SessionBudget> {
        Arc::new(SessionBudget {
            permits: Arc::new(Semaphore::new(sessions)),
            abandoned: Mutex::default(),
            stalled: watch::Sender::new(false),
            on_abandoned: Notify::new(),
        })
    }

    /// Waits until a permit is available.
    pub async fn acquire(self: &Arc<SessionBudget>) -> SessionPermit {
        // This cannot fail: the semaphore is never closed.
        let held = Arc::clone(&self.permits).acquire_owned().await.ok();
        SessionPermit { budget: Arc::clone(self), held, is_committing: false }
    }

    pub fn try_acquire(&self) -> Option<OwnedSemaphorePermit> {
        Arc::clone(&self.permits).try_acquire_owned().ok()
    }

    pub fn free_permits(&self) -> usize {
        self.permits.available_permits()
    }

    /// Releases the permits of abandoned sessions that have ended.
    pub fn release_ended_sessions(&self, activity: &WriteActivity) {
        self.abandoned.lock().retain(|(since, _)| activity.may_include_abandoned_write(*since));
    }

    pub fn has_abandoned_sessions(&self) -> bool {
        !self.abandoned.lock().is_empty()
    }

    pub fn is_stalled(&self) -> bool {
        *self.stalled.borrow()
    }

    /// Records whether the server is stalled, and returns whether that state changed.
    pub fn set_stalled(&self, is_stalled: bool) -> bool {
        self.stalled.send_if_modified(|stalled| std::mem::replace(stalled, is_stalled) != is_stalled)
    }

    pub async fn wait_until_stalled_is(&self, wanted: bool) {
        // This cannot fail: `self` holds the sender.
        let _ = self.stalled.subscribe().wait_for(|stalled| *stalled == wanted).await;
    }

    pub async fn wait_for_abandoned_session(&self) {
        self.on_abandoned.notified().await;
    }
}
