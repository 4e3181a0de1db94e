//! Keeps the reports up to date. Every dealer does this, without a leader: the store accepts each entry only once.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use super::results::KeptResults;
use super::{Snapshot, VERSION, count};
use crate::store::StoreError;
use crate::store::reports::{Batch, Cursor, ReportStore};
use crate::tlog::feed::{Feed, Start};
use crate::tlog::{Log, LogError};
use crate::world::Stopwatch;
use crate::world::panics::contain;

/// The pause between updates. Hands that share a batch also share the writes of their sums.
const PAUSE: Duration = Duration::from_secs(2);
/// How long a call waits for an update. Then it answers with what is counted.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(2);
/// About the most entries in one transaction. On SQLite, commands wait for it.
const BATCH_ENTRIES: u64 = 512;

/// The reports of a database, as one process works on them.
#[derive(Clone)]
pub(crate) struct Reports {
    log: Arc<Log>,
    /// Held during an update.
    updating: Arc<Mutex<()>>,
    freshness: Arc<parking_lot::Mutex<Freshness>>,
    pub results: Arc<KeptResults>,
}

/// How old the reports are.
struct Freshness {
    /// All that was committed before this time is counted.
    complete_at: Stopwatch,
    /// The size of the log at the last update, and its time. Another dealer may be the one who gets there.
    goal: Option<(u64, Stopwatch)>,
}

impl Freshness {
    fn note(&mut self, counted: u64, goal: (u64, Stopwatch)) {
        let goals = [Some(goal), self.goal.replace(goal)];
        if let Some((_, at)) = goals.into_iter().flatten().find(|(size, _)| *size <= counted) {
            self.complete_at = at;
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Updated {
    /// All that this dealer had seen hashed is counted.
    Done,
    /// The stored cursor has changed in another way.
    Overtaken,
}

impl Reports {
    pub fn new(log: Arc<Log>) -> Reports {
        let freshness = Freshness { complete_at: Stopwatch::start(), goal: None };
        Reports { log, updating: Arc::default(), freshness: Arc::new(freshness.into()), results: Arc::default() }
    }

    /// How long ago the reports were complete. It does not ask the store, so it also grows while that hangs.
    pub fn lag(&self) -> Duration {
        self.freshness.lock().complete_at.elapsed()
    }

    pub fn store(&self) -> Result<&dyn ReportStore, StoreError> {
        let store = self.log.store().parts().reports;
        store.ok_or_else(|| StoreError::Unusable("this kind of store has no reports".to_owned()))
    }

    /// Updates the reports for ever. A dealer that was overtaken pauses too, so mostly one works on a backlog.
    pub async fn run(self) {
        let mut has_warned = false;
        loop {
            sleep(PAUSE).await;
            let _updating = self.updating.lock().await;
            match contain(self.update()).await {
                Some(Ok(_)) => has_warned = false,
                // Other code reports these, and a panic. A missing right can concern only the reports.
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

    /// Discards the reports, if they can be built again. The next update begins at the first entry.
    pub async fn rebuild(&self) -> Result<(), LogError> {
        let store = self.store()?;
        Feed::check(&self.log).await?;
        Ok(store.clear_reports(store.report_cursor().await?.generation, VERSION).await?)
    }

    /// Counts all that is committed now, and returns the size of the log with it. `None` if that fails or takes too
    /// long. The work goes on then.
    pub async fn catch_up(&self) -> Option<u64> {
        let reports = self.clone();
        let size = timeout(UPDATE_TIMEOUT, async {
            let updating = Arc::clone(&self.updating).lock_owned().await;
            let work = contain(async move {
                let _updating = updating;
                reports.log.catch_up().await.ok()?;
                let size = reports.log.status().size;
                while reports.update().await.ok()? == Updated::Overtaken {}
                Some(size)
            });
            tokio::spawn(work).await.ok()??
        });
        size.await.ok()?
    }

    /// What is counted now. `wanted` is the result of [`Reports::catch_up`].
    pub async fn snapshot(&self, wanted: Option<u64>) -> Result<Snapshot<'_>, StoreError> {
        let wanted = match wanted {
            Some(size) => size,
            None => self.log.log_store()?.state().await.map(|log| log.leaves + u64::from(log.has_queued))?,
        };
        Snapshot::of(self.store()?, wanted).await
    }

    async fn update(&self) -> Result<Updated, LogError> {
        let (store, (target, at)) = (self.store()?, self.log.dated_head());
        let note = |counted| self.freshness.lock().note(counted, (target.size, at));
        let mut cursor = store.report_cursor().await?;
        if cursor.version > VERSION {
            return Err(StoreError::NewerFormat { found: cursor.version, known: VERSION }.into());
        }
        if (cursor.version, cursor.head) == (VERSION, target) {
            note(cursor.head.size);
            return Ok(Updated::Done);
        }
        let Some(mut feed) = self.resume(&cursor).await? else {
            tracing::warn!("the reports are from another log or an older version, so they are built again");
            store.clear_reports(cursor.generation, VERSION).await?;
            return Ok(Updated::Overtaken);
        };
        note(cursor.head.size);
        while cursor.head.size < target.size {
            let (mut batch, end) = (Batch::default(), target.size.min(cursor.head.size + BATCH_ENTRIES));
            while feed.cursor().size < end {
                for entry in feed.read().await? {
                    count::entry(&mut batch, entry.index(), &entry.content);
                }
            }
            if !store.add_batch(&cursor, feed.cursor(), &batch).await? {
                return Ok(Updated::Overtaken);
            }
            cursor.head = feed.cursor();
            note(cursor.head.size);
        }
        Ok(Updated::Done)
    }

    /// `None` if the stored reports cannot be continued.
    async fn resume(&self, cursor: &Cursor) -> Result<Option<Feed>, LogError> {
        match Feed::open(Arc::clone(&self.log), Start::After(cursor.head)).await {
            Ok(feed) if cursor.version == VERSION => Ok(Some(feed)),
            // Nothing can be built from a forked log, so the old reports stay until it is repaired.
            Ok(_) | Err(LogError::CursorUnknown) => Feed::check(&self.log).await.map(|()| None),
            Err(error) => Err(error),
        }
    }
}
