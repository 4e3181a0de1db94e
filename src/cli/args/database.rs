//! Opens or migrates the database that a command uses, and guards against replacing a lost one with an empty one.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use tracing::Level;
use tracing::subscriber::NoSubscriber;

use crate::config::{DatabaseUrl, PostgresConfig, PostgresUrl};
use crate::os::files;
use crate::store::audit::schema::require_complete_schema;
use crate::store::postgres::{
    Migrated, PostgresSettings, PostgresStore, UpgradeOutcome, upgrade_database_schema as upgrade_schema, url_warnings,
};
use crate::store::sqlite::{SqliteStore, has_foreign_wal};
use crate::store::{Store, StoreError, Writable, sqlite};
use crate::telemetry::write_to_stderr;

/// How a command accesses the database. The variants describe the effect on SQLite, which allows only one writer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::cli) enum Mode {
    /// Read-only access, which works while a dealer is running.
    Read,
    /// Write access, which is refused while a dealer is running.
    Write,
    /// Read-only access while a dealer is running, and write access otherwise. [`Store::is_shared`] returns true if the
    /// access is read-only.
    WriteIfUnlocked,
    /// Write access that also creates the file if it is missing.
    Create,
}

/// Opens the database at `url` in the given mode.
pub(in crate::cli) async fn open(
    url: &DatabaseUrl,
    config: &PostgresConfig,
    mode: Mode,
) -> anyhow::Result<Arc<dyn Store>> {
    let context = || format!("database {url}");
    warn_about_url(url);
    Ok(match url {
        DatabaseUrl::Sqlite(path) => Arc::new(Box::pin(open_sqlite(path, mode)).await.with_context(context)?),
        DatabaseUrl::Postgres(url) => {
            let settings = postgres_settings(url, config);
            let store = match mode {
                Mode::Read => Box::pin(PostgresStore::open_reader(settings)).await,
                _ => Box::pin(PostgresStore::open(settings)).await,
            };
            Arc::new(store.with_context(context)?)
        }
    })
}

/// Opens a database for reading. If a Postgres server goes down later, the reads call `announce`, and wait for up to
/// `limit`.
pub(in crate::cli) async fn open_for_long_read(
    url: &DatabaseUrl,
    config: &PostgresConfig,
    limit: Duration,
    announce: impl Fn() + Send + Sync + 'static,
) -> anyhow::Result<Arc<dyn Store>> {
    let DatabaseUrl::Postgres(server) = url else { return open(url, config, Mode::Read).await };
    warn_about_url(url);
    let store = Box::pin(PostgresStore::open_reader(postgres_settings(server, config))).await;
    let store = store.with_context(|| format!("database {url}"))?;
    Box::pin(store.wait_through_outages(limit, announce)).await;
    Ok(Arc::new(store))
}

async fn open_sqlite(path: &Path, mode: Mode) -> anyhow::Result<SqliteStore> {
    if mode != Mode::Create {
        check_readable(path)?;
    }
    Ok(match mode {
        Mode::Read => SqliteStore::open_reader(path).await?,
        Mode::Write => SqliteStore::open_existing(path).await?,
        Mode::WriteIfUnlocked => match SqliteStore::open_existing(path).await {
            Err(StoreError::Held) => SqliteStore::open_reader(path).await?,
            opened => opened?,
        },
        Mode::Create => SqliteStore::open(path).await?,
    })
}

/// Checks that the file is readable, so that a missing or unreadable file counts as bad input rather than an outage.
/// Call this only before opening the database, because closing a file releases this process's SQLite locks on it.
pub(in crate::cli) fn check_readable(path: &Path) -> io::Result<()> {
    File::open(path).and_then(|mut file| file.read(&mut [0]))?;
    check_no_foreign_wal(path)
}

/// Like [`check_readable`], this may be called only before opening the database.
fn check_no_foreign_wal(path: &Path) -> io::Result<()> {
    if !has_foreign_wal(path) {
        return Ok(());
    }
    Err(io::Error::other(
        "the file is a backup, but the -wal file beside it has the latest commits of the database that it replaces. \
         Move the -wal and -shm files to that database, and rename them to match it",
    ))
}

/// Fails if a unique key is missing. Without one, a retried payment is booked twice, or two dealers both commit the
/// same turn.
pub(in crate::cli) async fn require_unique_keys(store: &dyn Store) -> anyhow::Result<()> {
    let schema = store.parts().schema;
    let missing = schema.missing_keys().await.context("cannot check the unique keys")?;
    Ok(require_complete_schema(&[], &missing)?)
}

/// Reports any warnings about the URL: as log lines in `serve`, or on standard error in other commands.
pub(in crate::cli) fn warn_about_url(url: &DatabaseUrl) {
    let ignored = match url {
        DatabaseUrl::Postgres(url) => Some(url_warnings(&PostgresSettings::of(&url.servers, url.needs_primary))),
        DatabaseUrl::Sqlite(_) => None,
    };
    let has_log = tracing::dispatcher::get_default(|log| !log.is::<NoSubscriber>());
    for warning in ignored.into_iter().flatten().chain(url.file_name_warning()) {
        if has_log {
            tracing::warn!("{warning}");
        } else {
            write_to_stderr(Level::WARN, &format!("razz-dealer: warning: {warning}\n"));
        }
    }
}

/// Builds the Postgres store's settings from the URL and the options.
pub(in crate::cli) fn postgres_settings(url: &PostgresUrl, config: &PostgresConfig) -> PostgresSettings {
    PostgresSettings {
        connections: config.database_connections,
        writers: config.database_writers,
        acquire_timeout: Duration::from_millis(config.database_wait_ms.into()),
        statement_timeout: Duration::from_millis(config.database_timeout_ms.into()),
        pooler: config.database_pooler,
        ..PostgresSettings::of(&url.servers, url.needs_primary)
    }
}

/// Migrates the schema. `url` must use the role that owns it.
pub(in crate::cli) async fn migrate_schema(url: &DatabaseUrl) -> anyhow::Result<Migrated> {
    upgrade(url, false).await.map(|upgraded| upgraded.schema)
}

/// Migrates the schema, using the role that owns it. If `finish` is set, older dealers are also locked out.
pub(in crate::cli) async fn upgrade(url: &DatabaseUrl, finish: bool) -> anyhow::Result<UpgradeOutcome> {
    let DatabaseUrl::Postgres(owner) = url else {
        anyhow::bail!(
            "{url}: only a Postgres database (postgres://...) needs to be migrated. An SQLite database is migrated \
             automatically whenever it is opened for writing"
        );
    };
    warn_about_url(url);
    upgrade_schema(&PostgresSettings::of(&owner.servers, owner.needs_primary), finish)
        .await
        .with_context(|| format!("database {url}"))
}

// Opens a database that may be new, and guards against replacing a lost database with an empty one.
//
// A key file does not prove that a database existed, because the key can be created before the first start. Start-up
// therefore writes a marker file next to an SQLite database once its schema is in place.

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
    check_no_foreign_wal(path).with_context(|| format!("database {url}"))?;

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
pub(in crate::cli) async fn open_unless_lost(
    url: &DatabaseUrl,
    config: &PostgresConfig,
) -> anyhow::Result<(Arc<dyn Store>, Option<Arc<dyn Writable>>)> {
    let context = || format!("database {url}");
    warn_about_url(url);

    let path = match url {
        DatabaseUrl::Sqlite(path) => path,
        DatabaseUrl::Postgres(url) => {
            let settings = postgres_settings(url, config);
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
