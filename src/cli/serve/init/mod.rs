//! `razz-dealer init`: sets up a folder and a database for `serve`.
//!
//! Every step is atomic and is skipped if already done, so a second run completes an interrupted one. The order
//! matters: the keys are on disk before the database depends on them, and the configuration file is written last, which
//! marks the folder as complete.

mod folder;

use std::path::{PathBuf, is_separator};
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use folder::Options;
use url::Url;

use self::folder::{DECK_KEY, Folder, LOG_KEY, TOKEN, TOKEN_KEY, TOKEN_KEYS, VERIFIER_KEY};
use super::checks;
use crate::cli::args::database;
use crate::cli::args::database::Mode;
use crate::cli::args::log_keys::LogHistory;
use crate::cli::args::room_config::CONFIG;
use crate::cli::exit::CLEAN;
use crate::cli::output::{warn, with_warnings_printed};
use crate::cli::serve::checks::ValidatedConfig;
use crate::config::{DatabaseUrl, PostgresConfig, PostgresUrl, ServeConfig};
use crate::evidence::Signer;
use crate::os::files::PRIVATE_MODE;
use crate::store::postgres::{PostgresStore, check_database_is_suitable};
use crate::store::{Store, StoreError, sqlite};
use crate::text::escape_for_terminal;
use crate::tlog::Log;
use crate::{keyfile, os};

pub(in crate::cli) const HELP: &str = "\
This command accepts the options of `serve`, and writes them to DIR/razz.toml with access control enabled. It never
overwrites a file, and refuses a database that is in use. If it fails, run it again. If the folder is already set up,
nothing is changed.";

/// The environment variables that affect where and how a Postgres URL connects.
const POSTGRES_VARIABLES: &str = "PGHOST PGHOSTADDR PGPORT PGDATABASE PGUSER PGPASSWORD PGPASSFILE PGSSLMODE \
                                  PGSSLROOTCERT PGSSLCERT PGSSLKEY PGSSLCRL PGCHANNELBINDING PGREQUIREAUTH";

#[derive(Debug, clap::Args)]
pub(in crate::cli) struct InitArgs {
    /// The folder for the configuration file and the keys. It is created if it does not exist.
    #[arg(value_name = "DIR")]
    folder: PathBuf,

    /// The name of the signed log, such as poker.example/razz/1. The default is a random name.
    #[arg(long, value_name = "NAME")]
    tlog_name: Option<String>,

    /// The lifetime of the first token, in days. With --token-keys, no token or token key is created.
    #[arg(long, value_name = "N", default_value_t = 30, value_parser = clap::value_parser!(i64).range(1..=3650))]
    token_days: i64,

    /// Always rejected. This hidden option overrides the global `--config`, to keep it out of the help.
    #[arg(long, hide = true)]
    config: Option<PathBuf>,

    #[command(flatten)]
    options: Options,
}

pub(in crate::cli) async fn run(args: &InitArgs) -> anyhow::Result<u8> {
    ensure!(args.config.is_none(), "init writes DIR/{CONFIG} and reads no configuration file: remove --config");
    // Reject a URL given as the folder, because later messages quote the folder and a URL can contain a password.
    ensure!(
        !os::without_drive(&args.folder.to_string_lossy()).contains(":/"),
        "the argument must be a folder, not a URL: use `razz-dealer init DIR --database URL`"
    );

    let mut options = args.options.with_absolute_paths()?;
    let owner = options.remove("owner-database");

    let folder = Folder::lock(&args.folder).with_context(|| format!("folder {}", args.folder.display()))?;
    if folder.has_file(CONFIG) {
        options
            .compare_with_file(&folder)
            .with_context(|| format!("{} already exists", folder.display_path(CONFIG)))?;
        say!("{} already exists. Nothing was changed, and the database was not checked.", folder.display_path(CONFIG));
    } else {
        set_up_room(args, &folder, options, owner.as_deref()).await?;
    }

    if std::env::var_os("RAZZ_OWNER_DATABASE").is_some() {
        say!("\nUnset RAZZ_OWNER_DATABASE now: the dealer must not know the owner's URL.");
    }
    say!("\nStart the dealer:\n  razz-dealer serve --config {}", os::shell_quote_if_needed(&folder.path(CONFIG)));
    Ok(CLEAN)
}

async fn set_up_room(
    args: &InitArgs,
    folder: &Folder,
    mut options: Options,
    owner: Option<&str>,
) -> anyhow::Result<()> {
    let issues_tokens = !options.has("token-keys");
    options.add_folder_defaults(folder)?;
    let config = options.to_config()?;

    let database = Database::new(&config, owner)?;
    let state = database.inspect_state(&keyfile::log::load(&folder.path(LOG_KEY))?.unwrap_or_default()).await?;
    if state != DatabaseState::Started {
        folder.create_keys(args.tlog_name.as_deref())?;
        if issues_tokens {
            folder.create_token_key()?;
        }
    }

    ensure!(
        !issues_tokens || folder.has_file(TOKEN_KEYS),
        "{} is missing: restore it, or create it with `razz-dealer tokens new-key`",
        folder.display_path(TOKEN_KEYS)
    );
    let checked = checks::validate_config(&config)?;
    database.set_up(state, &checked).await?;
    folder.publish_verifier_key(&checked.log_keys)?;

    // The token key may have been moved to another machine since an earlier run.
    let has_token_key = issues_tokens && folder.has_file(TOKEN_KEY);
    let expiry = if has_token_key { Some(folder.create_token(&config.identity, args.token_days)?) } else { None };

    // The file is private, because the database URL in it can contain a password.
    folder.create_file_if_missing(CONFIG, PRIVATE_MODE, &options.to_toml())?;
    print_summary(folder, &database.url, expiry.as_deref());
    Ok(())
}

fn print_summary(folder: &Folder, database: &DatabaseUrl, token_expiry: Option<&str>) {
    let variables: Vec<&str> = POSTGRES_VARIABLES.split(' ').filter(|name| std::env::var_os(name).is_some()).collect();
    if matches!(database, DatabaseUrl::Postgres(_)) && !variables.is_empty() {
        let names = variables.join(", ");
        warn(&format!("warning: {CONFIG} does not include {names}: set them for the dealer too, or extend its URL"));
    }

    say!("The database {} is ready, and its signed log is started.", escape_for_terminal(&database.to_string()));

    say!("\nFiles in {}:", folder.display_path("").trim_end_matches(is_separator));
    let describe = |name: &str, text: &str| say!("  {name:17}{text}");
    describe(CONFIG, "The options of `serve`, with access control on.");
    describe(DECK_KEY, "Encrypts the decks. It cannot be replaced: without it, no stored deck can be opened.");
    describe(LOG_KEY, "Signs the log.");
    describe(VERIFIER_KEY, "The verifier key. Publish it for players and auditors.");
    if let Some(expiry) = token_expiry {
        describe(TOKEN_KEY, "Issues tokens for any role. Move it to another machine: the dealer does not need it.");
        describe(TOKEN_KEYS, "Its public key, with which the dealer checks tokens.");
        describe(TOKEN, &format!("A token with the roles platform and cashier. It expires at {expiry}."));
    }

    say!("\nBack up these files now, above all {DECK_KEY} and {LOG_KEY}, separately from the database.");
}

// The database steps of `init`. A database that is in use is never changed, not even its schema.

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
enum DatabaseState {
    NoSchema,
    Empty,
    /// The log has been started and signed with the key in the folder.
    Started,
}

struct Database<'a> {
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
    async fn inspect_state(&self, keys: &[Signer]) -> anyhow::Result<DatabaseState> {
        database::check_database_not_lost(&self.url, true)?;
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
            DatabaseUrl::Sqlite(_) => database::open_unless_lost(&self.url, self.postgres_config).await?.0,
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
    ensure!(database::is_unused(store).await?, IN_USE);
    Ok(DatabaseState::Empty)
}
