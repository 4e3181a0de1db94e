//! The database steps of `init`. A database that is in use is never changed, not even its schema.

use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use url::Url;

use crate::cli::args::database::{self, Mode};
use crate::cli::args::database_guard;
use crate::cli::args::log_history::LogHistory;
use crate::cli::output::{warn, with_warnings_printed};
use crate::cli::serve::checks::ValidatedConfig;
use crate::config::{DatabaseUrl, PostgresConfig, PostgresUrl, ServeConfig};
use crate::evidence::Signer;
use crate::store::postgres::{PostgresStore, check_database_is_suitable};
use crate::store::{Store, StoreError, sqlite};
use crate::tlog::Log;

const IN_USE: &str = "the database is already in use: it has records or a signed log, which new keys would not match. \
                      To add a dealer, copy the first dealer's folder, or restore it from a backup. For a new room, \
                      use an empty database";
const FROM_OLDER_RELEASE: &str = "the database was set up by an earlier release. Keep the first dealer's keys and \
                     options, or copy its folder, and upgrade with `razz-dealer migrate`";
const DATABASES_DIFFER: &str = "--database and --owner-database must name the same Postgres database";
const NO_SCHEMA: &str = "the schema was not created. First check that --owner-database has the owner's role, because \
                         the dealer's role should not create it";
const ROLE_IS_OWNER: &str = "warning: the dealer's role owns the schema, so anyone who compromises it can rewrite \
                             records and balances. A separate role can only add records: see --owner-database";
const ROLE_IS_NOT_CASHIER: &str =
    "warning: the dealer's role cannot deposit or withdraw chips. To allow that, run `GRANT razz_cashier TO ROLE`";

/// The database states that `init` accepts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DatabaseState {
    NoSchema,
    Empty,
    /// The log has been started and signed with the key in the folder.
    Started,
}

pub(super) struct Database<'a> {
    pub url: DatabaseUrl,
    owner: DatabaseUrl,
    postgres_config: &'a PostgresConfig,
}

impl<'a> Database<'a> {
    pub fn new(config: &'a ServeConfig, owner: Option<&str>) -> anyhow::Result<Database<'a>> {
        let url = DatabaseUrl::parse(&config.database)?;
        let owner = owner.map_or(Ok(url.clone()), DatabaseUrl::parse).context("--owner-database")?;
        let may_be_same = match (&url, &owner) {
            // Do not compare the database names if a pooler is used, because a pooler can expose the database under a
            // different name.
            (DatabaseUrl::Postgres(one), DatabaseUrl::Postgres(other)) => {
                config.postgres.database_pooler || database_name(one) == database_name(other)
            }
            _ => url == owner,
        };
        ensure!(may_be_same, DATABASES_DIFFER);
        Ok(Database { url, owner, postgres_config: &config.postgres })
    }

    /// Determines the database's state without modifying it. `keys` are the log keys from an earlier run, if any.
    pub async fn inspect_state(&self, keys: &[Signer]) -> anyhow::Result<DatabaseState> {
        database_guard::check_database_not_lost(&self.url, true)?;
        if let DatabaseUrl::Postgres(url) = &self.url {
            let checked = check_database_is_suitable(&database::postgres_settings(url, self.postgres_config)).await;
            checked.with_context(|| format!("database {}", self.url))?;
        }
        let state = self.inspect_state_at_url(&self.url, keys).await?;
        if state == DatabaseState::NoSchema && self.owner != self.url {
            self.inspect_state_at_url(&self.owner, keys).await?;
        }
        Ok(state)
    }

    async fn inspect_state_at_url(&self, url: &DatabaseUrl, keys: &[Signer]) -> anyhow::Result<DatabaseState> {
        if matches!(url, DatabaseUrl::Sqlite(path) if !path.exists() || sqlite::is_blank(path)) {
            return Ok(DatabaseState::NoSchema);
        }

        let store = match database::open(url, self.postgres_config, Mode::Read).await {
            Ok(store) => store,
            Err(error) => match error.downcast_ref() {
                Some(StoreError::NotMigrated { found: 0, .. }) => return Ok(DatabaseState::NoSchema),
                Some(StoreError::NotMigrated { .. }) => bail!("database {url}: {FROM_OLDER_RELEASE}"),
                Some(StoreError::ForeignDatabase) => {
                    bail!("database {url}: this file belongs to another program: name a file that does not exist yet")
                }
                _ => return Err(error),
            },
        };

        let state = detect_state(&*store, keys).await;
        store.close().await;
        state.with_context(|| format!("database {url}"))
    }

    /// Creates the schema if it is missing, starts the signed log, and checks the deck key. The log is started with the
    /// dealer's database role, to prove that this role can write.
    pub async fn set_up(&self, state: DatabaseState, checked: &ValidatedConfig) -> anyhow::Result<()> {
        let context = || format!("database {}", self.url);
        let store = match &self.url {
            DatabaseUrl::Sqlite(_) => database_guard::open(&self.url, self.postgres_config).await?.0,
            DatabaseUrl::Postgres(url) => {
                if state == DatabaseState::NoSchema {
                    let migrated = with_warnings_printed(database::migrate_schema(&self.owner)).await;
                    migrated.context(NO_SCHEMA)?;
                }
                self.open_postgres(url).await.with_context(context)?
            }
        };

        let started = async {
            start_log(&store, &checked.log_keys).await?;
            check_deck_key(&*store, checked).await
        };
        let started = started.await;
        store.close().await;
        started.with_context(context)
    }

    async fn open_postgres(&self, url: &PostgresUrl) -> anyhow::Result<Arc<dyn Store>> {
        let store = match PostgresStore::open(database::postgres_settings(url, self.postgres_config)).await {
            Err(StoreError::NotMigrated { .. }) => {
                bail!("the new schema is not visible through --database: {DATABASES_DIFFER}")
            }
            opened => opened?,
        };
        let (is_owner, is_cashier) = store.role_privileges().await?;
        if is_owner {
            warn(ROLE_IS_OWNER);
        }
        if !is_cashier {
            warn(ROLE_IS_NOT_CASHIER);
        }
        Ok(Arc::new(store))
    }
}

fn database_name(url: &PostgresUrl) -> Option<String> {
    Some(Url::parse(url.servers.first()?).ok()?.path().to_owned())
}

/// Starts the log if the database is empty. If two `init` runs with different folders race for one database, the loser
/// reports that the database is in use.
async fn start_log(store: &Arc<dyn Store>, keys: &[Signer]) -> anyhow::Result<()> {
    if detect_state(&**store, keys).await? == DatabaseState::Empty {
        Log::new(Arc::clone(store), keys.to_vec()).start_if_empty().await?;
    }
    ensure!(
        detect_state(&**store, keys).await? == DatabaseState::Started,
        "the log was not started: run this command again"
    );
    Ok(())
}

/// Checks that the folder has the key that encrypts the first stored deck. `init` finds stored decks only if the folder
/// was restored without its configuration file.
async fn check_deck_key(store: &dyn Store, checked: &ValidatedConfig) -> anyhow::Result<()> {
    let Some(first) = store.decks(None, 1).await?.pop() else { return Ok(()) };
    let has_key = checked.keys.iter().any(|keys| keys.ids().any(|id| id.to_vec() == first.deck.key_id));
    ensure!(
        has_key,
        "the database's first deck is encrypted with the key {}, which is missing: restore the right deck.key",
        hex::encode(&first.deck.key_id)
    );
    Ok(())
}

async fn detect_state(store: &dyn Store, keys: &[Signer]) -> anyhow::Result<DatabaseState> {
    if LogHistory::read(store).await?.is_signed_by(keys) {
        return Ok(DatabaseState::Started);
    }
    ensure!(database_guard::is_unused(store).await?, IN_USE);
    Ok(DatabaseState::Empty)
}
