//! Checks that the database file accepts writes.

use std::sync::atomic::Ordering;

use async_trait::async_trait;
use sqlx::SqliteConnection;

use super::SqliteStore;
use super::connection::begin_write;
use super::error::to_store_error;
use crate::store::interface::writable::TRIAL_WRITE_BYTES;
use crate::store::interface::{StoreError, Writable};

#[async_trait]
impl Writable for SqliteStore {
    async fn check_writable(&self) -> Result<(), StoreError> {
        let mut connection = self.connection.lock().await;
        if let Err(error) = connection.check_file_not_replaced().await {
            // Each later command must then reconnect, and so fails with the same error.
            connection.disconnect().await;
            return Err(error);
        }
        let checked =
            probe_write_access(connection.get_or_reconnect().await?, self.has_failed.load(Ordering::Relaxed)).await;
        self.has_failed.store(checked.is_err(), Ordering::Relaxed);
        if checked.is_err() {
            // Reconnect, because a connection that was opened while the file was read-only stays read-only.
            connection.disconnect().await;
        }
        checked.map_err(to_store_error)
    }
}

async fn probe_write_access(conn: &mut SqliteConnection, needs_trial_write: bool) -> Result<(), sqlx::Error> {
    let mut transaction = begin_write(conn).await?;
    if !needs_trial_write {
        sqlx::query("DELETE FROM old_keys WHERE false").execute(&mut *transaction).await?;
        return transaction.rollback().await;
    }
    // Commit the trial write, because only a commit reaches the disk. Dropping the table frees its pages again.
    sqlx::query("CREATE TABLE trial_write (bytes BLOB)").execute(&mut *transaction).await?;
    sqlx::query("INSERT INTO trial_write VALUES (zeroblob(?))")
        .bind(TRIAL_WRITE_BYTES)
        .execute(&mut *transaction)
        .await?;
    sqlx::query("DROP TABLE trial_write").execute(&mut *transaction).await?;
    transaction.commit().await
}
