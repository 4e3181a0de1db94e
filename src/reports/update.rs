//! Keeps the reports up to date. Every dealer does this, and no leader is needed because the store accepts each entry
//! only once.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use super::books::BalancesCache;
use super::results::ResultsCache;
use super::{Snapshot, VERSION, count};
use crate::store::StoreError;
use crate::store::reports::{Batch, Cursor, ReportStore};
use crate::tlog::feed::{Feed, Start};
use crate::tlog::{Log, LogError};
use crate::world::Stopwatch;
use crate::world::panics::catch_panics;

/// The interval between updates. Hands that end within one interval are batched, which saves writes to the sums.
const UPDATE_INTERVAL: Duration = Duration::from_secs(2);
/// How long an API call waits for an update. After that, the response covers only the entries processed so far.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(2);
/// The approximate maximum number of entries per transaction. On SQLite, commands wait for that transaction.
const BATCH_ENTRIES: u64 = 512;
/// On Postgres, a batch takes up to this many entries, as long as they change fewer than `BATCH_SUMS` sums. Busy tables
/// add to the same sums again and again, and each batch writes each of its sums once.
const LONG_BATCH_ENTRIES: u64 = 4_096;
/// About as many sums as `BATCH_ENTRIES` hands of different players change.
const BATCH_SUMS: usize = 6_000;

/// A process's handle for updating and reading the reports of a database.
#[derive(Clone)]
pub(crate) struct Reports {
    log: Arc<Log>,
    /// A lock that is held during an update, so that this process runs only one at a time.
    updating: Arc<Mutex<()>>,
    freshness: Arc<parking_lot::Mutex<Freshness>>,
    pub results: Arc<ResultsCache>,
    pub balances: Arc<BalancesCache>,
}

/// Tracks how far the reports lag behind the log.
struct Freshness {
    /// The reports include everything that was committed before this time.
    complete_at: Stopwatch,
    /// The log's size at the last update, and the time at which that size was observed. It is saved because another
    /// dealer may be the one that brings the reports up to this size.
    goal: Option<(u64, Stopwatch)>,
}

impl Freshness {
    fn record_progress(&mut self, counted: u64, goal: (u64, Stopwatch)) {
        let goals = [Some(goal), self.goal.replace(goal)];
        if let Some((_, at)) = goals.into_iter().flatten().find(|(size, _)| *size <= counted) {
            self.complete_at = at;
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum UpdateOutcome {
    /// The reports include every entry that, as far as this dealer knew, had been hashed into the log's tree.
    Done,
    /// The stored cursor changed unexpectedly, because another dealer advanced it or the reports were cleared.
    Overtaken,
}

impl Reports {
    pub fn new(log: Arc<Log>) -> Reports {
        let freshness = Freshness { complete_at: Stopwatch::start(), goal: None };
        Reports {
            log,
            updating: Arc::default(),
            freshness: Arc::new(freshness.into()),
            results: Arc::default(),
            balances: Arc::default(),
        }
    }

    /// Returns how long ago the reports were last complete. This does not query the store, so the lag also grows while
    /// the store hangs.
    pub fn lag(&self) -> Duration {
        self.freshness.lock().complete_at.elapsed()
    }

    pub fn store(&self) -> &dyn ReportStore {
        self.log.store().parts().reports
    }

    /// Updates the reports in an endless loop. If another dealer stores a batch first, this dealer waits for the next
    /// interval, so usually only one dealer works on a backlog.
    pub async fn run_update_loop(self) {
        let mut has_warned = false;
        loop {
            sleep(UPDATE_INTERVAL).await;
            let _updating = self.updating.lock().await;

            match catch_panics(self.update_reports()).await {
                Some(Ok(_)) => has_warned = false,
                // Outages, forks and panics are reported elsewhere. `Unusable` is logged here, because a missing
                // privilege may affect only the reports.
                Some(Err(LogError::Store(error))) if error.is_outage() && !matches!(error, StoreError::Unusable(_)) => {
                }
                Some(Err(LogError::Forked(_))) | None => {}
                Some(Err(_)) if has_warned => {}
                Some(Err(error)) => {
                    has_warned = true;
                    tracing::warn!("this dealer cannot update the reports: {error}");
                }
            }
        }
    }

    /// Discards the reports, after checking that they can be rebuilt. The next update starts from the first entry.
    pub async fn rebuild(&self) -> Result<(), LogError> {
        let store = self.store();
        Feed::verify_feed_is_readable(&self.log).await?;
        Ok(store.clear_reports(store.report_cursor().await?.generation, VERSION).await?)
    }

    /// Updates the reports with everything committed so far, and returns the corresponding size of the log. Returns
    /// `None` if the update fails or times out. After a timeout, the update continues in the background.
    pub async fn catch_up(&self) -> Option<u64> {
        let reports = self.clone();
        let size = timeout(UPDATE_TIMEOUT, async {
            let updating = Arc::clone(&self.updating).lock_owned().await;
            let work = catch_panics(async move {
                let _updating = updating;
                reports.log.catch_up().await.ok()?;
                let size = reports.log.status().size;
                while reports.update_reports().await.ok()? == UpdateOutcome::Overtaken {}
                Some(size)
            });
            tokio::spawn(work).await.ok()??
        });
        size.await.ok()?
    }

    /// Takes a snapshot of the reports. `wanted` is the log size that the snapshot should cover, as returned by
    /// [`Reports::catch_up`].
    pub async fn take_snapshot(&self, wanted: Option<u64>) -> Result<Snapshot<'_>, StoreError> {
        let wanted = match wanted {
            Some(size) => size,
            None => self.read_log_size().await?,
        };
        Snapshot::load(self.store(), wanted).await
    }

    /// Reads the number of entries in the log. Those that are still queued count as one.
    pub async fn read_log_size(&self) -> Result<u64, StoreError> {
        self.log.log_store().read_log_state().await.map(|log| log.leaves + u64::from(log.has_queued))
    }

    async fn update_reports(&self) -> Result<UpdateOutcome, LogError> {
        let store = self.store();
        let (target, at) = self.log.head_with_time();
        let record_progress = |counted| self.freshness.lock().record_progress(counted, (target.size, at));

        let mut cursor = store.report_cursor().await?;
        if cursor.version > VERSION {
            return Err(StoreError::NewerFormat { found: cursor.version, known: VERSION }.into());
        }
        if (cursor.version, cursor.head) == (VERSION, target) {
            record_progress(cursor.head.size);
            return Ok(UpdateOutcome::Done);
        }

        let Some(mut feed) = self.resume_feed(&cursor).await? else {
            let cause = if cursor.version < VERSION { "by an older version" } else { "from a different log" };
            tracing::warn!("rebuilding the reports, because they were built {cause}");
            store.clear_reports(cursor.generation, VERSION).await?;
            return Ok(UpdateOutcome::Overtaken);
        };
        record_progress(cursor.head.size);

        while cursor.head.size < target.size {
            let mut batch = Batch::default();
            while feed.cursor().size < target.size.min(cursor.head.size + self.entry_limit(&batch)) {
                for entry in feed.read_next_page().await? {
                    count::add_log_entry(&mut batch, entry.index(), &entry.content);
                }
            }

            if !store.add_batch(&cursor, feed.cursor(), &batch).await? {
                return Ok(UpdateOutcome::Overtaken);
            }
            cursor.head = feed.cursor();
            record_progress(cursor.head.size);
        }
        Ok(UpdateOutcome::Done)
    }

    fn entry_limit(&self, batch: &Batch) -> u64 {
        let has_room = self.log.store().is_shared() && batch.sums.len() + batch.totals.len() < BATCH_SUMS;
        if has_room { LONG_BATCH_ENTRIES } else { BATCH_ENTRIES }
    }

    /// Opens the feed at the stored cursor. Returns `None` if the stored reports must be rebuilt instead.
    async fn resume_feed(&self, cursor: &Cursor) -> Result<Option<Feed>, LogError> {
        match Feed::open(Arc::clone(&self.log), Start::After(cursor.head)).await {
            Ok(feed) if cursor.version == VERSION => Ok(Some(feed)),
            // Reports cannot be rebuilt from a forked log, so keep the old ones until the log is repaired.
            Ok(_) | Err(LogError::CursorUnknown) => Feed::verify_feed_is_readable(&self.log).await.map(|()| None),
            Err(error) => Err(error),
        }
    }
}
