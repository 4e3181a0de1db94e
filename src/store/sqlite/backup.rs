//! Backs up a database, even while a dealer writes to it. The copy is not migrated, so this module reads only tables
//! and columns that exist in every schema version.

use std::path::Path;

use sqlx::{query, query_as};

use super::connection::Connection;
use super::error::to_store_error;
use super::file::{self, Schema};
use crate::store::interface::StoreError;

/// A summary of a backup's contents.
pub(crate) struct BackupSummary {
    pub schema: Schema,
    /// The IDs of the keys that encrypt decks, each with its number of decks.
    pub deck_keys: Vec<(Vec<u8>, u64)>,
    /// The latest checkpoint, if the log is signed.
    pub checkpoint: Option<String>,
}

/// Copies all committed data into the empty file `to`, and checks the copy's pages, indexes and constraints. The caller
/// must sync the file.
pub(crate) async fn back_up(from: &Path, to: &Path) -> Result<BackupSummary, StoreError> {
    file::validate_database_file(from)?;
    let (mut source, _, _copy) = Connection::open_reader(from).await?;
    let written = write_copy(&mut source, to).await;
    source.close().await;
    written?;
    let (mut target, schema, _) = Connection::open_reader(to).await?;
    let copied = inspect_copy(&mut target, schema).await;
    target.close().await;
    copied
}

/// Writes the copy, and starts over if a dealer opened the database while it was being read without locks.
async fn write_copy(source: &mut Connection, to: &Path) -> Result<(), StoreError> {
    loop {
        let written = try_write_copy(source, to).await;
        if !source.is_outdated() {
            return written;
        }
        std::fs::write(to, []).map_err(|error| file::io_error(to, &error))?;
    }
}

/// Writes the copy in one read transaction, so that it is a consistent snapshot. Concurrent commits are not blocked,
/// and do not restart the copy.
async fn try_write_copy(source: &mut Connection, to: &Path) -> Result<(), StoreError> {
    let to = file::absolute_path(to)?;
    let to = to.to_str().ok_or_else(|| StoreError::Unusable("the backup path is not valid UTF-8".to_owned()))?;
    let conn = source.get_or_reconnect().await?;
    // Turn off `query_only`, because it also forbids writing to the copy.
    query("PRAGMA query_only = OFF").execute(&mut *conn).await.map_err(to_store_error)?;
    query("VACUUM INTO ?").bind(to).execute(conn).await.map(drop).map_err(to_store_error)
}

async fn inspect_copy(target: &mut Connection, schema: Schema) -> Result<BackupSummary, StoreError> {
    let verdicts: Vec<(String,)> = target.fetch_rows(query_as("PRAGMA integrity_check(1)")).await?;
    if let Some((damage,)) = verdicts.into_iter().find(|(verdict,)| verdict != "ok") {
        return Err(StoreError::Corrupt(damage));
    }
    let deck_keys =
        target.fetch_rows(query_as("SELECT key_id, count(*) FROM hands GROUP BY key_id ORDER BY key_id")).await?;
    let logs: Vec<(i64,)> = target.fetch_rows(query_as("SELECT 1 FROM sqlite_schema WHERE name = 'tlog_head'")).await?;
    let head: Option<(Option<String>,)> = if logs.is_empty() {
        None
    } else {
        target.fetch_rows(query_as("SELECT checkpoint FROM tlog_head")).await?.pop()
    };
    Ok(BackupSummary { schema, deck_keys, checkpoint: head.and_then(|(checkpoint,)| checkpoint) })
}
