//! The database file: how it is created, recognized and brought up to date.

use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use sqlx::SqliteConnection;
use sqlx::migrate::{MigrateError, Migrator};

use super::error::meaning;
use crate::store::{StoreError, migrations};

static MIGRATIONS: LazyLock<Migrator> = LazyLock::new(migrations::sqlite);

/// "Razz". The first migration writes it into the header of the file.
const APPLICATION_ID: i64 = 0x5261_7A7A;

/// Where the header has it.
const APPLICATION_ID_AT: std::ops::Range<usize> = 68..72;

/// Creates the file with rights for its owner only, if it does not exist. Returns its absolute path, because `SQLite`
/// takes some relative ones for something else than a file.
pub(super) fn create(path: &Path) -> Result<PathBuf, StoreError> {
    let path = std::path::absolute(path).map_err(|error| unreachable(path, &error))?;
    match OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(unreachable(&path, &error)),
        _ => Ok(path),
    }
}

/// Whether the file is a database of this service. After a crash, this may stand in the write-ahead log only.
pub(super) fn is_ours(path: &Path) -> Result<bool, StoreError> {
    let mut header = Vec::new();
    let read = File::open(path).and_then(|file| file.take(APPLICATION_ID_AT.end as u64).read_to_end(&mut header));
    read.map_err(|error| unreachable(path, &error))?;
    let mut log = path.as_os_str().to_owned();
    log.push("-wal");
    let has_log = std::fs::metadata(log).is_ok_and(|log| log.len() > 0);
    let id = header.get(APPLICATION_ID_AT).and_then(|id| id.try_into().ok()).map(i32::from_be_bytes);
    Ok(has_log || id.map(i64::from) == Some(APPLICATION_ID))
}

/// Brings the schema up to date.
pub(super) async fn migrate(conn: &mut SqliteConnection) -> Result<(), StoreError> {
    let sql = "SELECT application_id, EXISTS ( \
                   SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name <> '_sqlx_migrations' \
               ) FROM pragma_application_id";
    let (id, has_tables): (i64, bool) = sqlx::query_as(sql).fetch_one(&mut *conn).await.map_err(meaning)?;
    if has_tables && id != APPLICATION_ID {
        return Err(StoreError::Corrupt("it is a database of another program".to_owned()));
    }
    if has_tables {
        let checksums = sqlx::query_as(migrations::CHECKSUMS).fetch_all(&mut *conn).await.map_err(meaning)?;
        migrations::check_released(&checksums)?;
    }
    match MIGRATIONS.run_direct(None, conn, false).await {
        Ok(()) => Ok(()),
        Err(MigrateError::VersionMissing(_)) => {
            let newest = sqlx::query_scalar("SELECT max(version) FROM _sqlx_migrations");
            let found = newest.fetch_one(conn).await.map_err(meaning)?;
            Err(StoreError::NewerFormat { found, known: migrations::newest(&MIGRATIONS) })
        }
        Err(MigrateError::Execute(error) | MigrateError::ExecuteMigration(error, _)) => Err(meaning(error)),
        Err(error) => Err(StoreError::Corrupt(error.to_string())),
    }
}

fn unreachable(path: &Path, error: &io::Error) -> StoreError {
    StoreError::Unreachable(format!("{}: {error}", path.display()))
}
