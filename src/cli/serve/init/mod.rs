//! `razz-dealer init`: sets up a folder and a database for `serve`.
//!
//! Every step is atomic and is skipped if already done, so a second run completes an interrupted one. The order
//! matters: the keys are on disk before the database depends on them, and the configuration file is written last, which
//! marks the folder as complete.

mod database;
mod folder;
mod options;

use std::path::{PathBuf, is_separator};

use anyhow::{Context, ensure};

use self::database::{Database, DatabaseState};
use self::folder::{DECK_KEY, Folder, LOG_KEY, TOKEN, TOKEN_KEY, TOKEN_KEYS, VERIFIER_KEY};
use self::options::Options;
use super::checks;
use crate::cli::args::room_config::CONFIG;
use crate::cli::exit::CLEAN;
use crate::cli::output::warn;
use crate::config::DatabaseUrl;
use crate::os::files::PRIVATE_MODE;
use crate::text::escape_for_terminal;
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
