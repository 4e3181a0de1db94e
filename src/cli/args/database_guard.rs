//! Opens a database that may be new, and guards against replacing a lost database with an empty one.
//!
//! A key file does not prove that a database existed, because the key can be created before the first start. Start-up
//! therefore writes a marker file next to an SQLite database once its schema is in place.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, bail};

use super::database;
use crate::config::{DatabaseUrl, PostgresConfig};
use crate::os::files;
use crate::store::postgres::PostgresStore;
use crate::store::sqlite::{self, SqliteStore};
use crate::store::{Store, StoreError, Writable};

const MARKER_SUFFIX: &str = ".created";
const MARKER_TEXT: &str =
    "While this file exists, razz-dealer does not replace the database beside it by an empty one.\n";

fn append_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut path = path.as_os_str().to_owned();
    path.push(suffix);
    path.into()
}

/// Fails if an SQLite database appears to be lost. A missing or blank file counts as lost if both its marker file and a
/// deck key exist. For a blank file, the key file next to it is enough.
pub(in crate::cli) fn check_database_not_lost(url: &DatabaseUrl, has_configured_keys: bool) -> anyhow::Result<()> {
    let DatabaseUrl::Sqlite(path) = url else { return Ok(()) };
    database::check_no_foreign_wal(path).with_context(|| format!("database {url}"))?;

    let has_key_file = url.key_path().is_some_and(|key| key.exists());
    let marker = append_suffix(path, MARKER_SUFFIX);
    // If the key has been deleted too, assume that the operator wants to start afresh.
    let was_created = marker.exists() && (has_key_file || has_configured_keys);

    let (state, delete) = match (path.exists(), was_created) {
        (false, true) => ("missing", marker.display().to_string()),
        (true, true) if sqlite::is_blank(path) => ("empty", format!("{} and {}", path.display(), marker.display())),
        (true, false) if has_key_file && sqlite::is_blank(path) => ("empty", path.display().to_string()),
        _ => return Ok(()),
    };
    let reason = if was_created { "a dealer has used it before" } else { "its key file exists" };
    bail!(
        "database {url}: the file is {state}, but {reason}. Restore it from a backup, with its -wal file if it had \
         one. To start a new room without any chips or hands, use another folder, or delete {delete}, the log key and \
         its .witness file"
    )
}

/// Whether the database has neither records nor a log. Someone with access to the database could have erased the log
/// but kept the records.
pub(in crate::cli) async fn is_unused(store: &dyn Store) -> Result<bool, StoreError> {
    if !store.parts().log.read_log_state().await?.is_empty() {
        return Ok(false);
    }
    Ok(store.tables(None, 1).await?.is_empty() && store.wallets(None, 1).await?.is_empty())
}

/// Opens the database, creating a missing SQLite file. Also returns the write probe of a store without a heartbeat.
pub(in crate::cli) async fn open(
    url: &DatabaseUrl,
    config: &PostgresConfig,
) -> anyhow::Result<(Arc<dyn Store>, Option<Arc<dyn Writable>>)> {
    let context = || format!("database {url}");
    database::warn_about_url(url);

    let path = match url {
        DatabaseUrl::Sqlite(path) => path,
        DatabaseUrl::Postgres(url) => {
            let settings = database::postgres_settings(url, config);
            let store = Arc::new(PostgresStore::open(settings).await.with_context(context)?);
            return Ok((store, None));
        }
    };

    if !path.exists() && url.key_path().is_some_and(|key| key.exists()) {
        tracing::warn!(
            database = %path.display(),
            "creating an empty database, because there is a key file but no database. If this is not the first start, \
             stop the dealer and restore the database from a backup"
        );
    }
    let store = Arc::new(SqliteStore::open(path).await.with_context(context)?);

    let marker = append_suffix(path, MARKER_SUFFIX);
    if !marker.exists()
        && let Err(error) = files::replace(&marker, MARKER_TEXT.as_bytes())
    {
        tracing::warn!(%error, marker = %marker.display(), "cannot write the database's marker file");
    }
    Ok((store.clone(), Some(store)))
}
