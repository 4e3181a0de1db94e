//! Lets a long series of reads, such as an audit, go on after a restart of the database.
//!
//! The reads must never see less than they have seen before, or the audit would accuse an honest house of deleting
//! records. So each new connection must lead to a server that has all commits of the first one.

use std::time::Duration;

use parking_lot::Mutex;
use sqlx::{Row as _, query};

use super::options::ReadMode;
use super::pool::{Pool, PooledConnection, run_read};
use super::servers::Deadline;
use crate::store::interface::StoreError;
use crate::store::postgres::error::Failure;

const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// A standby starts to stream only after it has replayed all that it had before its restart.
const HISTORY: &str = concat!(
    "SELECT system_identifier, timeline, pg_last_wal_receive_lsn() IS NOT NULL FROM pg_control_system(), (",
    include_str!("sql/timeline.sql"),
    ") AS wal"
);

const REPLACED: &str =
    "another server has taken over, and may lack commits that this command has already read. Run the command again";
const BEHIND: &str = "the standby has not caught up since its restart";

/// What tells whether a server has all commits that it had before.
#[derive(Clone, Copy)]
struct History {
    system: i64,
    /// 0 for a standby.
    timeline: i64,
    is_streaming: bool,
}

/// Tells the user that a wait has begun.
pub(crate) type AnnounceWait = Box<dyn Fn() + Send + Sync>;

pub(crate) struct OutagePolicy {
    /// How long an outage may last.
    limit: Duration,
    announce: AnnounceWait,
    /// The end of the wait, during an outage. All reads share it, so that they do not wait one after the other.
    deadline: Mutex<Option<Deadline>>,
    first: History,
}

impl OutagePolicy {
    /// Returns `None` if the server does not tell its history, as some managed services do not.
    pub(super) async fn new(pool: &Pool, limit: Duration, announce: AnnounceWait) -> Option<OutagePolicy> {
        let mut borrowed = pool.borrow_connection(false).await.ok()?;
        let first = read_history(pool, &mut borrowed).await;
        pool.return_connection(borrowed, first.as_ref().err()).await;
        Some(OutagePolicy { limit, announce, deadline: Mutex::default(), first: first.ok()? })
    }

    /// Borrows a connection, and waits for the server if necessary.
    pub(super) async fn borrow_connection(&self, pool: &Pool, pings: bool) -> Result<PooledConnection, Failure> {
        loop {
            let failure = match self.borrow_checked_connection(pool, pings).await {
                Ok(borrowed) => {
                    *self.deadline.lock() = None;
                    return Ok(borrowed);
                }
                Err(failure) => failure,
            };

            if !may_pass(&failure) || self.deadline().has_passed() {
                return Err(failure);
            }
            pool.report_failed_read(&failure);
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Returns the end of the wait. The first call in an outage announces it.
    fn deadline(&self) -> Deadline {
        *self.deadline.lock().get_or_insert_with(|| {
            if !self.limit.is_zero() {
                (self.announce)();
            }
            Deadline::after(self.limit)
        })
    }

    async fn borrow_checked_connection(&self, pool: &Pool, pings: bool) -> Result<PooledConnection, Failure> {
        let mut borrowed = pool.borrow_connection(pings).await?;
        if !borrowed.reader.session.has_known_history {
            let now = read_history(pool, &mut borrowed).await?;
            if (now.system, now.timeline) != (self.first.system, self.first.timeline) {
                return Err(Failure::Rejected(StoreError::Unreachable(REPLACED.to_owned())));
            }
            if now.timeline == 0 && self.first.is_streaming && !now.is_streaming {
                return Err(Failure::NotExecuted(StoreError::Unreachable(BEHIND.to_owned())));
            }
            borrowed.reader.session.has_known_history = true;
        }
        Ok(borrowed)
    }
}

/// Whether a failure to get a connection may end by itself. A refused login does not.
const fn may_pass(failure: &Failure) -> bool {
    matches!(
        failure,
        Failure::Lost(_) | Failure::Unfit(_) | Failure::NotExecuted(StoreError::Unreachable(_) | StoreError::Busy)
    )
}

async fn read_history(pool: &Pool, borrowed: &mut PooledConnection) -> Result<History, Failure> {
    let rows = run_read(&pool.servers, &mut borrowed.reader.session, query(HISTORY), ReadMode::Catalog, false).await?;
    let row = rows.first().ok_or(sqlx::Error::RowNotFound)?;
    Ok(History { system: row.try_get(0)?, timeline: row.try_get(1)?, is_streaming: row.try_get(2)? })
}
