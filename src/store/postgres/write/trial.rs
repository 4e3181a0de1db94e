//! Checks that the server accepts writes.

use std::sync::Arc;

use sqlx::{AssertSqlSafe, Connection as _};

use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::options::begin;
use crate::store::postgres::link::pool::Pool;
use crate::store::writable::TRIAL_WRITE_BYTES;

/// The size of a trial row. Postgres would compress a larger one.
const ROW_BYTES: i32 = 1_900;

/// Fails if the server is read-only or does not confirm commits. The check takes no locks.
pub(super) async fn check_server_state(pool: &Arc<Pool>) -> Result<(), StoreError> {
    pool.servers.wait_until_ready_to_commit().await.map_err(Failure::into_read_error)?;
    let sql = "SELECT current_setting('transaction_read_only')::boolean";
    if pool.read(|| sqlx::query_as::<_, (bool,)>(sql)).await? == [(true,)] {
        // A session keeps this setting from when it started, so try a write. If that fails, the session is replaced by
        // a new one that sees the current setting.
        return try_write(pool).await;
    }
    Ok(())
}

/// Inserts trial records and rolls them back, which still needs disk space. The session is closed if this fails.
pub(super) async fn try_write(pool: &Pool) -> Result<(), StoreError> {
    let mut borrowed = pool.borrow_checked().await.map_err(Failure::into_read_error)?;
    let settings = &pool.servers.settings;
    let session = &mut borrowed.session;
    // A rollback does not wait for a standby, so the session cannot be left waiting.
    session.permit.is_committing = false;
    let written = pool.servers.with_timeout(session.server, settings.statement_timeout, async {
        let mut transaction = session.conn.begin_with(AssertSqlSafe(begin(settings))).await?;
        let query = sqlx::query(include_str!("sql/trial.sql")).bind(TRIAL_WRITE_BYTES / ROW_BYTES).bind(ROW_BYTES);
        query.persistent(false).execute(&mut *transaction).await?;
        transaction.rollback().await
    });
    let written = written.await;
    if written.is_ok() {
        // Drop the idle sessions. They may have started while the role was read-only, and would stay read-only.
        pool.drop_idle();
    }
    pool.give_back(borrowed, &written);
    written.map_err(Failure::into_read_error)
}
