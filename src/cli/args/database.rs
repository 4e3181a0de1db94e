//! Opens the database of a command.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use tracing::subscriber::NoSubscriber;

use crate::config::{DatabaseUrl, PostgresConfig, PostgresUrl};
use crate::store::postgres::{
    Migrated, PostgresSettings, PostgresStore, Upgraded, upgrade as upgrade_schema, url_warnings,
};
use crate::store::sqlite::SqliteStore;
use crate::store::{Store, StoreError};

/// What a command does with a database. This matters for SQLite, which has one writer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::cli) enum Mode {
    /// It only reads, so it works beside a dealer.
    Read,
    /// It writes, so it is refused beside a dealer.
    Write,
    /// It only reads beside a dealer, and may write otherwise. [`Store::is_shared`] tells which.
    WriteIfAlone,
    /// It writes, and creates a missing file.
    Create,
}

/// Opens a database.
pub(in crate::cli) async fn open(
    url: &DatabaseUrl,
    config: &PostgresConfig,
    mode: Mode,
) -> anyhow::Result<Arc<dyn Store>> {
    let context = || format!("database {url}");
    warn_about(url);
    Ok(match url {
        DatabaseUrl::Sqlite(path) => Arc::new(Box::pin(open_file(path, mode)).await.with_context(context)?),
        DatabaseUrl::Postgres(url) => {
            let store = PostgresStore::open(settings(url, config)).await.with_context(context)?;
            Arc::new(if mode == Mode::Read { store.without_game() } else { store })
        }
    })
}

async fn open_file(path: &Path, mode: Mode) -> anyhow::Result<SqliteStore> {
    if mode != Mode::Create {
        check_readable(path)?;
    }
    Ok(match mode {
        Mode::Read => SqliteStore::open_reader(path).await?,
        Mode::Write => SqliteStore::open_existing(path).await?,
        Mode::WriteIfAlone => match SqliteStore::open_existing(path).await {
            Err(StoreError::Held) => SqliteStore::open_reader(path).await?,
            opened => opened?,
        },
        Mode::Create => SqliteStore::open(path).await?,
    })
}

/// A missing or unreadable file is a wrong input, not an outage. Call it only before the database is opened: closing a
/// file ends the locks that SQLite has on it in this process.
pub(in crate::cli) fn check_readable(path: &Path) -> io::Result<()> {
    File::open(path).and_then(|mut file| file.read(&mut [0])).map(drop)
}

/// Reports what is odd about a URL: in the log of `serve`, or on the standard error of another command.
pub(in crate::cli) fn warn_about(url: &DatabaseUrl) {
    let ignored = match url {
        DatabaseUrl::Postgres(url) => Some(url_warnings(&PostgresSettings::of(&url.servers, url.needs_primary))),
        DatabaseUrl::Sqlite(_) => None,
    };
    let has_log = tracing::dispatcher::get_default(|log| !log.is::<NoSubscriber>());
    for warning in ignored.into_iter().flatten().chain(url.name_warning()) {
        if has_log {
            tracing::warn!("{warning}");
        } else {
            eprintln!("razz-dealer: warning: {warning}");
        }
    }
}

/// The settings of a Postgres database.
pub(in crate::cli) fn settings(url: &PostgresUrl, config: &PostgresConfig) -> PostgresSettings {
    PostgresSettings {
        connections: config.database_connections,
        writers: config.database_writers,
        acquire_timeout: Duration::from_millis(config.database_wait_ms.into()),
        statement_timeout: Duration::from_millis(config.database_timeout_ms.into()),
        pooler: config.database_pooler,
        ..PostgresSettings::of(&url.servers, url.needs_primary)
    }
}

/// Updates the schema, as its owner.
pub(in crate::cli) async fn bring_up_to_date(url: &DatabaseUrl) -> anyhow::Result<Migrated> {
    upgrade(url, false).await.map(|upgraded| upgraded.schema)
}

/// The same. With `finish`, older dealers are shut out.
pub(in crate::cli) async fn upgrade(url: &DatabaseUrl, finish: bool) -> anyhow::Result<Upgraded> {
    let DatabaseUrl::Postgres(owner) = url else {
        anyhow::bail!(
            "{url}: an SQLite database is updated whenever it is opened for writing; expected postgres://..."
        );
    };
    warn_about(url);
    upgrade_schema(&PostgresSettings::of(&owner.servers, owner.needs_primary), finish)
        .await
        .with_context(|| format!("database {url}"))
}
