//! Limits on work in progress. An excess command is rejected immediately, so that queues stay short. An excess read
//! waits in a bounded queue.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{Mutex, MutexGuard, OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use super::cancel::check_cancelled;
use super::error::{DealerError, LimitKind};
use crate::ledger::HandId;
use crate::record::Micros;
use crate::telemetry::Wait;
use crate::world::test_timeouts::queue_timeout;

/// The resources that a dealer may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// Memory for cached tables, in bytes.
    pub cache_bytes: usize,
    /// The maximum number of concurrent commands.
    pub commands: u32,
    /// The maximum number of concurrent reads from the store. Further reads wait, so that commands are not delayed.
    /// Lists and reports each have a separate limit of the same size.
    pub reads: u32,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { cache_bytes: 256 * 1024 * 1024, commands: 4_096, reads: 4 }
    }
}

/// How long a request waits for a lock. Without this timeout, an unresponsive database would make each queued request
/// wait for all earlier ones to fail.
const LOCK_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of reads that may wait in one `ReadQueue`.
const MAX_WAITING_READS: u32 = 4_096;

/// A semaphore that rejects a request instead of queueing it.
#[derive(Debug)]
pub(super) struct Quota {
    permits: Semaphore,
    crowd: LimitKind,
    limit: u32,
}

impl Quota {
    pub fn new(crowd: LimitKind, limit: u32) -> Quota {
        Quota { permits: Semaphore::new(limit as usize), crowd, limit }
    }

    pub fn try_acquire(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.permits.try_acquire().map_err(|_| DealerError::Crowded { crowd: self.crowd, limit: self.limit })
    }
}

/// Acquires a lock, or fails with [`DealerError::Busy`] after [`LOCK_TIMEOUT`].
pub(super) async fn lock_with_timeout<T>(mutex: &Mutex<T>) -> Result<MutexGuard<'_, T>, DealerError> {
    // Try the lock first, because it is usually free and no timer is then needed.
    if let Ok(guard) = mutex.try_lock() {
        return Ok(guard);
    }
    let _wait = Wait::Queue.begin();
    tokio::time::timeout(queue_timeout(LOCK_TIMEOUT), mutex.lock()).await.map_err(|_| DealerError::Busy)
}

/// The permits and the queue for one kind of read.
struct ReadQueue {
    waiting: Quota,
    running: Semaphore,
}

impl ReadQueue {
    fn new(permits: u32) -> ReadQueue {
        let running = Semaphore::new(permits.max(1) as usize);
        ReadQueue { waiting: Quota::new(LimitKind::Reads, MAX_WAITING_READS), running }
    }

    /// Waits for a permit. Fails if the caller has given up in the meantime, so that the read is skipped.
    async fn acquire(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        let _waiting = self.waiting.try_acquire()?;
        let _wait = Wait::Queue.begin();
        // The semaphore is never closed.
        let permit = self.running.acquire().await.map_err(|_| DealerError::Busy)?;
        check_cancelled()?;
        Ok(permit)
    }
}

/// The permits that all tables share. Lists and reports have separate permits, because they can be slow and must not
/// delay play.
pub(super) struct Permits {
    commands: Quota,
    reads: ReadQueue,
    lists: ReadQueue,
    reports: ReadQueue,
    books: ReadQueue,
    reconciliations: Arc<Semaphore>,
    search: Mutex<()>,
}

impl Permits {
    pub fn new(limits: &Limits) -> Permits {
        Permits {
            commands: Quota::new(LimitKind::Commands, limits.commands),
            reads: ReadQueue::new(limits.reads),
            lists: ReadQueue::new(limits.reads),
            reports: ReadQueue::new(limits.reads),
            books: ReadQueue::new(1),
            reconciliations: Arc::new(Semaphore::new(1)),
            search: Mutex::default(),
        }
    }

    pub fn try_acquire_command(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.commands.try_acquire()
    }

    /// Waits for a permit to read data that play depends on: tables, the lobby, recent hands and balances.
    pub async fn acquire_read(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.reads.acquire().await
    }

    /// Waits for a permit to read historical data: lists, exports, evidence and the feed.
    pub async fn acquire_list(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.lists.acquire().await
    }

    /// Waits for a permit to read one hand. `now` is the store's current time.
    pub async fn acquire_hand_read(
        &self,
        hand: HandId,
        now: Option<Micros>,
    ) -> Result<SemaphorePermit<'_>, DealerError> {
        if now.is_some_and(|now| hand.is_over_a_day_old(now)) {
            self.acquire_list().await
        } else {
            self.acquire_read().await
        }
    }

    pub async fn acquire_report(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.reports.acquire().await
    }

    /// Waits for the permit to sum all transfers. That keeps one of the reports' few connections busy for a long time,
    /// so only one such call runs at a time. Acquire it first, so that a waiting call holds no report permit.
    pub async fn acquire_books(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        self.books.acquire().await
    }

    /// Waits for the permit to search for cheaters. A search keeps a core busy, so only one runs at a time.
    pub async fn acquire_search(&self) -> Result<MutexGuard<'_, ()>, DealerError> {
        lock_with_timeout(&self.search).await.map_err(|_| DealerError::Crowded { crowd: LimitKind::Reads, limit: 1 })
    }

    pub fn try_acquire_reconciliation(&self) -> Result<OwnedSemaphorePermit, DealerError> {
        let permit = Arc::clone(&self.reconciliations).try_acquire_owned();
        permit.map_err(|_| DealerError::Crowded { crowd: LimitKind::Reconciliations, limit: 1 })
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use tokio::sync::Mutex;

    use super::{DealerError, lock_with_timeout};
    use crate::world::Stopwatch;

    #[tokio::test(start_paused = true)]
    async fn request_waits_ten_seconds_for_a_lock() {
        let mutex = Mutex::new(());
        let _held = mutex.lock().await;
        let stopwatch = Stopwatch::start();

        let result = lock_with_timeout(&mutex).await;

        assert_matches!(result, Err(DealerError::Busy));
        assert_eq!(stopwatch.elapsed().as_secs(), 10);
    }
}
