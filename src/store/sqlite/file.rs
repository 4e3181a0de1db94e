//! Creates, identifies and migrates the database file.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use sqlx::SqliteConnection;
use sqlx::migrate::{MigrateError, Migrator};

use super::error::to_store_error;
use crate::os;
use crate::store::interface::StoreError;
use crate::store::shared::migrations;

/// "Razz" in ASCII. The first migration writes it into the file's header.
const APPLICATION_ID: i64 = 0x5261_7A7A;

/// The byte range of the application ID in the header.
const APPLICATION_ID_RANGE: std::ops::Range<usize> = 68..72;

/// The page size of a new file.
const PAGE_BYTES: u64 = 4096;
/// Every valid page size is a multiple of this.
const MIN_PAGE_BYTES: u64 = 512;

/// The suffix of the write-ahead log.
pub(super) const WAL: &str = "-wal";
/// The suffix of the write-ahead log's index, which all connections share.
pub(super) const SHM: &str = "-shm";
/// The suffix of the writer's lock file.
pub(super) const LOCK: &str = "-lock";
/// The suffix of the rollback journal, which is used until the file has a write-ahead log.
pub(crate) const JOURNAL: &str = "-journal";
/// The suffixes of all auxiliary files that can appear next to a database.
pub(crate) const SUFFIXES: [&str; 4] = [WAL, SHM, LOCK, JOURNAL];

/// The oldest schema that a read-only store can use without migrating. Later schemas add nothing that readers need.
const MIN_READABLE_SCHEMA: i64 = 11;

/// Whether a supported schema must be migrated before it can be read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Schema {
    /// The schema can be read without a migration.
    Current,
    Older,
}

/// Makes a path absolute, because SQLite treats some relative paths as special names rather than files.
pub(super) fn absolute_path(path: &Path) -> Result<PathBuf, StoreError> {
    os::sqlite_path(path).map_err(|error| io_error(path, &error))
}

/// Creates the file with owner-only permissions if it does not exist. Returns its absolute path.
pub(super) fn create_file_if_missing(path: &Path) -> Result<PathBuf, StoreError> {
    let path = absolute_path(path)?;
    check_not_truncated(&path)?;
    match os::create_file(&path, os::PRIVATE_MODE) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => Err(io_error(&path, &error)),
        _ => Ok(path),
    }
}

/// Returns the path of the auxiliary file with one of the [`SUFFIXES`]. If `path` is a symbolic link, the file is next
/// to its target.
pub(crate) fn auxiliary_path(path: &Path, suffix: &str) -> PathBuf {
    let mut name = dunce::canonicalize(path).unwrap_or_else(|_| path.to_owned()).into_os_string();
    name.push(suffix);
    name.into()
}

pub(super) fn has_wal(path: &Path) -> bool {
    std::fs::metadata(auxiliary_path(path, WAL)).is_ok_and(|log| log.len() > 0)
}

/// Whether a process has the file open under this name, or crashed without closing it.
pub(super) fn may_be_open(path: &Path) -> bool {
    auxiliary_path(path, SHM).exists()
}

/// Rejects a write-protected database. SQLite would open it read-only, and leave auxiliary files behind.
pub(super) fn check_not_read_only(path: &Path) -> Result<(), StoreError> {
    let files = ["", WAL, SHM].map(|suffix| auxiliary_path(path, suffix));
    let protected =
        files.iter().map(PathBuf::as_path).chain(files[0].parent()).find(|path| os::is_write_protected(path));
    protected.map_or(Ok(()), |path| Err(read_only_error(path)))
}

/// Returns the error for a read-only file or folder that must be writable.
pub(crate) fn read_only_error(path: &Path) -> StoreError {
    let path = path.display();
    StoreError::Unreachable(format!(
        "{path} is read-only, but this command writes: allow writes, or use a writable copy"
    ))
}

/// Rejects a file that is not a complete database of this service, before SQLite can modify it.
pub(super) fn validate_database_file(path: &Path) -> Result<(), StoreError> {
    if is_blank(path) {
        return Err(StoreError::Unrecognised("it is not a database of this service: it is empty".to_owned()));
    }
    if !may_be_razz_database(path)? {
        return Err(StoreError::ForeignDatabase);
    }
    check_not_truncated(path)
}

/// Whether the file exists but is too small to hold any table. A new database has one page in this file and the rest in
/// its write-ahead log, so a copy made without the write-ahead log can also look blank.
pub(crate) fn is_blank(path: &Path) -> bool {
    let Ok(file) = std::fs::metadata(path) else { return false };
    file.is_file() && (file.len() < PAGE_BYTES || (file.len() == PAGE_BYTES && !has_wal(path)))
}

/// Rejects a truncated file in the two cases that SQLite would hide. SQLite deletes the write-ahead log of an empty
/// file, and pads a partial page with zeros.
pub(super) fn check_not_truncated(path: &Path) -> Result<(), StoreError> {
    let bytes = std::fs::metadata(path).map_or(0, |file| file.len());
    let damaged = |what: &str| StoreError::Corrupt(format!("{what}; restore the database from a backup"));
    if has_wal(path) {
        // Allow a partial last page. A WAL checkpoint on a full disk can leave one, but the write-ahead log then has
        // the complete page.
        if bytes < PAGE_BYTES {
            return Err(damaged("the file is missing or empty, but its -wal file is not"));
        }
    } else if !bytes.is_multiple_of(MIN_PAGE_BYTES) && may_be_razz_database(path)? {
        return Err(damaged("the end of the file is cut off"));
    }
    Ok(())
}

/// Whether the file could be a database of this service. [`detect_schema`] does the definitive check.
fn may_be_razz_database(path: &Path) -> Result<bool, StoreError> {
    // Skip reading the header in two cases. If there is a write-ahead log, the header may exist only there. If the file
    // may be open, closing our descriptor would release all of this process's SQLite locks on it.
    if path.exists() && (has_wal(path) || may_be_open(path)) {
        return Ok(true);
    }
    let mut header = Vec::new();
    let read = File::open(path).and_then(|file| file.take(APPLICATION_ID_RANGE.end as u64).read_to_end(&mut header));
    read.map_err(|error| io_error(path, &error))?;
    let id = header.get(APPLICATION_ID_RANGE).and_then(|id| id.try_into().ok()).map(i32::from_be_bytes);
    Ok(id.map(i64::from) == Some(APPLICATION_ID))
}

/// Validates and classifies the schema, without writing anything.
pub(super) async fn detect_schema(conn: &mut SqliteConnection) -> Result<Schema, StoreError> {
    inspect_schema(conn).await.map(|(schema, _)| schema)
}

/// Like [`detect_schema`], but also returns the migrator for this file.
async fn inspect_schema(conn: &mut SqliteConnection) -> Result<(Schema, Migrator), StoreError> {
    let sql = "SELECT application_id, EXISTS ( \
                   SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name <> '_sqlx_migrations' \
               ) FROM pragma_application_id";
    let (id, has_tables): (i64, bool) = sqlx::query_as(sql).fetch_one(&mut *conn).await.map_err(to_store_error)?;
    if !has_tables {
        return Ok((Schema::Older, migrations::sqlite_migrator(&[])));
    }
    if id != APPLICATION_ID {
        return Err(StoreError::ForeignDatabase);
    }

    let checksums = sqlx::query_as(migrations::SELECT_CHECKSUMS).fetch_all(&mut *conn).await.map_err(to_store_error)?;
    migrations::reject_pre_release_schema(&checksums)?;
    let migrator = migrations::sqlite_migrator(&checksums);

    let sql = "SELECT version, checksum FROM _sqlx_migrations ORDER BY version DESC";
    let applied: Vec<(i64, Vec<u8>)> = sqlx::query_as(sql).fetch_all(conn).await.map_err(to_store_error)?;
    for (version, checksum) in &applied {
        let Some(known) = migrator.iter().find(|known| known.version == *version) else {
            return Err(StoreError::NewerFormat { found: *version, known: migrations::newest_version(&migrator) });
        };
        if *known.checksum != **checksum {
            return Err(StoreError::Unrecognised(MigrateError::VersionMismatch(*version).to_string()));
        }
    }

    let is_readable = applied.first().is_some_and(|(version, _)| *version >= MIN_READABLE_SCHEMA);
    Ok((if is_readable { Schema::Current } else { Schema::Older }, migrator))
}

/// Brings the schema up to date.
pub(super) async fn migrate(conn: &mut SqliteConnection) -> Result<(), StoreError> {
    let (_, migrator) = inspect_schema(conn).await?;
    match migrator.run_direct(None, conn, false).await {
        Ok(()) => Ok(()),
        Err(MigrateError::Execute(error) | MigrateError::ExecuteMigration(error, _)) => Err(to_store_error(error)),
        Err(error) => Err(StoreError::Unrecognised(error.to_string())),
    }
}

pub(super) fn io_error(path: &Path, error: &io::Error) -> StoreError {
    StoreError::Unreachable(format!("{}: {error}", path.display()))
}
