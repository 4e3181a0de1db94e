//! An open connection, and the rule for closing one.

use std::time::Duration;

use sqlx::{Connection as _, PgConnection};
use tokio::time::timeout;

use super::budget::SessionPermit;
use super::primary::Primary;
use super::status_queries;
use crate::store::postgres::error::Failure;
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::capture_warning;
use crate::world::Stopwatch;

/// An open connection, with its server and its session permit.
pub(crate) struct Session {
    pub conn: PgConnection,
    pub server: Primary,
    pub permit: SessionPermit,
    /// The server's process for this session. It has no meaning behind a pooler.
    pub(super) pid: i32,
    /// Whether [`super::options::disconnect_check_sql`] has run on this session.
    pub checks_client: bool,
    /// Whether [`super::pool::OutagePolicy`] has accepted this session's server.
    pub(super) has_known_history: bool,
    /// How often all sessions had been replaced when this one was opened.
    pub(super) generation: u64,
    /// How many of its statements have failed in a way that others may too.
    pub(super) failures: u8,
    /// The time since the last of those failures.
    pub(super) since_failure: Stopwatch,
}

impl Session {
    /// Extends the SQL that begins a transaction. Behind a pooler, which can send each transaction elsewhere, it then
    /// fails unless it reaches this session's server and database.
    pub fn check_identity_after(&self, begin: String, settings: &PostgresSettings) -> String {
        if !settings.pooler {
            return begin;
        }
        format!("{begin}; {}", status_queries::identity_check_sql(self.server.identity, settings))
    }

    pub async fn ping(&mut self, limit: Duration) -> Result<(), Failure> {
        timeout(limit, self.conn.ping()).await.map_err(|_| Failure::silent())?.map_err(Failure::from)
    }
}

/// What to do with a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Disposal {
    Keep,
    /// End the failed transaction, and then keep the connection.
    RollBack,
    Close,
}

/// Decides whether to close a connection, for the pool, the writers, the heartbeat and the listener. `failure` is that
/// of its last statement or ping. A connection *is replaced* if another server is in use, if it dates from a fault,
/// or if its statements keep failing while logins work.
///
/// Any other connection is kept, because the server may refuse a new one. That happens whenever a password is rotated
/// or the server is full, and is harmless as long as the dealer closes nothing.
pub(crate) const fn decide_disposal(failure: Option<&Failure>, is_replaced: bool) -> Disposal {
    match failure {
        _ if is_replaced => Disposal::Close,
        None => Disposal::Keep,
        Some(Failure::Lost(_) | Failure::UnusableSession(_)) => Disposal::Close,
        Some(
            Failure::Rejected(_) | Failure::Raced(_) | Failure::Locked | Failure::NotExecuted(_) | Failure::Refused(..),
        ) => Disposal::RollBack,
    }
}

impl Disposal {
    /// Rolls back if necessary, and returns whether the connection may be used again. If not, the caller drops it.
    pub async fn keeps(self, conn: &mut PgConnection, limit: Duration) -> bool {
        match self {
            Disposal::Keep => true,
            // Box this rare future, so that it does not increase the size of every statement's future.
            Disposal::RollBack => matches!(Box::pin(timeout(limit, capture_warning(roll_back(conn)))).await, Ok(Ok(_))),
            Disposal::Close => false,
        }
    }
}

/// Ends a failed transaction at once, which releases its locks and its session in a pooler.
///
/// sqlx has queued the rollback of a dropped transaction, and sends it before the next statement. But it knows nothing
/// of a transaction whose first message failed. Only in that case does the `SELECT` fail.
async fn roll_back(conn: &mut PgConnection) -> Result<(), sqlx::Error> {
    if sqlx::raw_sql("SELECT").execute(&mut *conn).await.is_err() {
        sqlx::raw_sql("ROLLBACK").execute(conn).await?;
    }
    Ok(())
}
