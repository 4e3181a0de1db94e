//! Checks that the server takes writes.

use std::sync::Arc;

use sqlx::{AssertSqlSafe, Connection as _};

use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::options::begin;
use crate::store::postgres::link::pool::Pool;
use crate::store::writable::TRIAL_BYTES;

/// A longer row would be compressed.
const ROW_BYTES: i32 = 1_900;

/// Fails if the server is read-only, or confirms no commits. This takes no lock.
pub(super) async fn check_state(pool: &Arc<Pool>) -> Result<(), StoreError> {
    pool.servers.ready_to_commit().await.map_err(Failure::of_read)?;
    let sql = "SELECT current_setting('transaction_read_only')::boolean";
    if pool.read(|| sqlx::query_as::<_, (bool,)>(sql)).await? == [(true,)] {
        // A session keeps this setting from its start, so only a new one sees that it has changed.
        return write(pool).await;
    }
    Ok(())
}

/// Adds records and rolls them back. They need room on the disk all the same. A session that fails is closed.
pub(super) async fn write(pool: &Pool) -> Result<(), StoreError> {
    let mut borrowed = pool.borrow_checked().await.map_err(Failure::of_read)?;
    let (settings, session) = (&pool.servers.settings, &mut borrowed.session);
    // A rollback waits for no standby.
    session.permit.is_committing = false;
    let written = pool.servers.with_timeout(session.server, settings.statement_timeout, async {
        let mut transaction = session.conn.begin_with(AssertSqlSafe(begin(settings))).await?;
        let query = sqlx::query(include_str!("sql/trial.sql")).bind(TRIAL_BYTES / ROW_BYTES).bind(ROW_BYTES);
        query.persistent(false).execute(&mut *transaction).await?;
        transaction.rollback().await
    });
    let written = written.await;
    if written.is_ok() {
        // The other sessions may have begun while the role was read-only, and would stay so.
        pool.drop_idle();
    }
    pool.give_back(borrowed, &written);
    written.map_err(Failure::of_read)
}
