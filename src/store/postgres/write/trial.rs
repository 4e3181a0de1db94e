//! Checks that the server accepts writes.

use std::sync::Arc;

use sqlx::{AssertSqlSafe, Connection as _};

use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::options::begin_sql;
use crate::store::postgres::link::pool::Pool;
use crate::store::writable::TRIAL_WRITE_BYTES;

/// The size of each row of a trial write. Larger rows would be compressed by Postgres.
const ROW_BYTES: i32 = 1_900;

/// Fails if the server is read-only or does not confirm commits. Takes no locks, unless the session reports that it is
/// read-only and a trial write is needed.
pub(super) async fn check_server_accepts_writes(pool: &Arc<Pool>) -> Result<(), StoreError> {
    pool.servers.wait_until_ready_to_commit().await.map_err(Failure::into_read_error)?;
    let sql = "SELECT current_setting('transaction_read_only')::boolean";
    if pool.read(|| sqlx::query_as::<_, (bool,)>(sql)).await? == [(true,)] {
        // The setting may be stale, because a session keeps the value that it started with. Try a write: if it fails,
        // the session is replaced by a new one that sees the current value.
        return run_trial_write(pool).await;
    }
    Ok(())
}

/// Inserts trial records and rolls them back. Despite the rollback, the insert needs disk space. The session is closed
/// if the write fails.
pub(super) async fn run_trial_write(pool: &Pool) -> Result<(), StoreError> {
    let mut borrowed = pool.borrow_pinged_connection().await.map_err(Failure::into_read_error)?;
    let settings = &pool.servers.settings;
    let session = &mut borrowed.session;
    // Do not count this as a commit: it ends in a rollback, which never waits for a standby.
    session.permit.is_committing = false;

    let written = pool.servers.with_timeout(session.server, settings.statement_timeout, async {
        let mut transaction = session.conn.begin_with(AssertSqlSafe(begin_sql(settings))).await?;
        let query = sqlx::query(include_str!("sql/trial.sql")).bind(TRIAL_WRITE_BYTES / ROW_BYTES).bind(ROW_BYTES);
        query.persistent(false).execute(&mut *transaction).await?;
        transaction.rollback().await
    });
    let written = written.await;

    if written.is_ok() {
        // The other sessions may have started while the role was read-only, and would stay read-only.
        pool.retire_connections();
    }
    pool.return_connection(borrowed, &written);
    written.map_err(Failure::into_read_error)
}

/// Makes a commit that stores nothing. Fails with `Busy` if a lock on a whole table is blocking actions.
pub(in crate::store::postgres) async fn probe_commit(pool: &Pool) -> Result<(), StoreError> {
    // Only a transaction that has written to the write-ahead log waits for the disk and the synchronous standby.
    const WITH_MESSAGE: &str =
        concat!(include_str!("sql/probe.sql"), "FROM pg_logical_emit_message(true, 'razz-dealer', '')");

    let rows: Vec<(bool,)> = match pool.write(sqlx::query_as(WITH_MESSAGE)).await {
        // Clocks must still run out if the role may not call that function.
        Err(StoreError::Unusable(why)) if why.contains("pg_logical_emit_message") => {
            pool.write(sqlx::query_as(include_str!("sql/probe.sql"))).await?
        }
        result => result?,
    };
    if rows == [(true,)] { Err(StoreError::Busy) } else { Ok(()) }
}
