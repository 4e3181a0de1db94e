//! Opens one read transaction, without checking the schema or changing any of the database's files.

use std::path::Path;

use sqlx::{ConnectOptions as _, Connection as _, SqliteConnection};

use super::connection::reader_options;
use super::error::to_store_error;
use super::file;
use super::read_only::{self, FileStats, PrivateCopy};
use crate::os;
use crate::store::interface::StoreError;

/// Large sorts spill to a file. The query starts the transaction, and makes SQLite open all of its files.
const BEGIN: &str = "PRAGMA temp_store = FILE; BEGIN; SELECT count(*) FROM sqlite_schema";

pub(in crate::store) struct Snapshot {
    pub conn: SqliteConnection,
    /// The state of the files at the start. Set only if the connection takes no locks.
    files: Option<Box<FileStats>>,
    /// The copy that is read instead of the database, if the system cannot delete it while it is open.
    _copy: Option<PrivateCopy>,
}

impl Snapshot {
    /// Accepts any SQLite file, because one that was salvaged from a damaged file may lack the application ID.
    pub async fn begin(path: &Path) -> Result<Snapshot, StoreError> {
        let path = file::absolute_path(path)?;
        file::check_not_truncated(&path)?;
        read_only::check_no_hidden_writer(&path).await?;

        let (copy, (options, files)) = if read_only::needs_copy(&path) {
            let copy = PrivateCopy::create(&path).await?.ok_or(StoreError::Held)?;
            let options = reader_options(&copy.path());
            (Some(copy), (options, None))
        } else {
            (None, read_only::connect_options(&reader_options(&path)))
        };

        let mut conn = options.connect().await.map_err(to_store_error)?;
        sqlx::raw_sql(BEGIN).execute(&mut conn).await.map_err(to_store_error)?;
        Ok(Snapshot { conn, files, _copy: copy.filter(|_| !os::CAN_DELETE_OPEN_FILES) })
    }

    /// Ends the transaction. Fails with `Held` if another process has changed the files, so that no read is valid.
    pub async fn finish(self) -> Result<(), StoreError> {
        self.conn.close().await.map_err(to_store_error)?;
        if self.files.is_some_and(|files| files.has_changed()) { Err(StoreError::Held) } else { Ok(()) }
    }
}

pub(in crate::store) fn read_error(error: sqlx::Error) -> StoreError {
    to_store_error(error)
}
