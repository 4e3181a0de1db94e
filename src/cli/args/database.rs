//! Opens or migrates the database that a command uses.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use tracing::Level;
use tracing::subscriber::NoSubscriber;

use crate::config::{DatabaseUrl, PostgresConfig, PostgresUrl};
use crate::store::audit::schema::require_complete_schema;
use crate::store::postgres::{
    Migrated, PostgresSettings, PostgresStore, UpgradeOutcome, upgrade_database_schema as upgrade_schema, url_warnings,
};
use crate::store::sqlite::{SqliteStore, has_foreign_wal};
use crate::store::{Store, StoreError};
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
pub(super) fn check_no_foreign_wal(path: &Path) -> io::Result<()> {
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
