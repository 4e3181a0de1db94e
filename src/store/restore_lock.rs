//! The lock that keeps two runs of `recover --resume` apart.

use sqlx::{PgConnection, raw_sql};

use super::interface::StoreError;
use super::postgres::{self, PostgresSettings};

/// Lets only one run at a time repeat a list in a database. The lock ends with its connection, so a killed run leaves
/// none. The default is for an SQLite file, whose writer already has such a lock.
#[derive(Default)]
pub(crate) struct RestoreLock(Option<PgConnection>);

#[derive(Debug, thiserror::Error)]
pub(crate) enum LockError {
    #[error(
        "another `razz-dealer recover --resume` is running, so nothing was changed. Wait for it, or end it. If its \
         machine is gone, end its session in Postgres, whose application_name is 'razz-dealer recover'"
    )]
    Taken(#[source] StoreError),
    #[error(
        "this run has lost its lock, so it has stopped, because another may have finished the restore. It is safe to \
         run it again"
    )]
    Lost(#[source] StoreError),
    #[error("cannot lock the database for the restore")]
    Unavailable(#[source] StoreError),
}

impl RestoreLock {
    /// A transaction's lock also works behind a pooler. The wait lets the session of a killed run end.
    const ACQUIRE: &str = "SET LOCAL application_name = 'razz-dealer recover'; SET LOCAL lock_timeout = '2s'; \
        SELECT pg_advisory_xact_lock(hashtext('razz_restore'))";

    pub async fn acquire(settings: &PostgresSettings) -> Result<RestoreLock, LockError> {
        let mut conn = Box::pin(postgres::snapshot::begin(settings)).await.map_err(LockError::Unavailable)?;
        match raw_sql(RestoreLock::ACQUIRE).execute(&mut conn).await {
            Ok(_) => Ok(RestoreLock(Some(conn))),
            Err(error) if postgres::snapshot::is_lock_timeout(&error) => Err(LockError::Taken(StoreError::Busy)),
            Err(error) => Err(LockError::Unavailable(postgres::snapshot::read_error(error))),
        }
    }

    /// Checks that the lock has been held without a break. A run that has stalled may have lost its connection.
    pub async fn check(&mut self) -> Result<(), LockError> {
        let Some(conn) = &mut self.0 else { return Ok(()) };
        let answered = raw_sql("SELECT 1").execute(conn).await;
        answered.map(drop).map_err(|error| LockError::Lost(StoreError::Unreachable(error.to_string())))
    }
}
