//! `razz-dealer tlog start`: signs the first checkpoint of a log.

use anyhow::Context;

use crate::cli::args::database_guard;
use crate::cli::args::log_keys::{self, DefaultKeyFiles};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, LogKeysConfig, PostgresConfig};
use crate::evidence::Signer;
use crate::text::escape_for_terminal;
use crate::tlog::{Log, LogError};

/// Options of `tlog start`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct StartArgs {
    /// The database URL, in the same format as for `serve`. The dealers' Postgres role is sufficient. An SQLite file is
    /// created if it does not exist.
    #[arg(long, env = "RAZZ_DATABASE", value_name = "URL", hide_env_values = true)]
    database: String,
    /// The log's signing key.
    #[command(flatten)]
    keys: LogKeysConfig,
    /// If the leaves do not match their stored hashes, rehash the leaves as they are and close any gaps between them.
    /// Stop all dealers and copy the database first. Requires a key with a new name, and the role that owns the schema.
    #[arg(long)]
    repair: bool,
    /// Postgres connection options.
    #[command(flatten)]
    postgres: PostgresConfig,
}

pub(super) async fn run(args: &StartArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let mut keys = log_keys::load_configured_keys(&args.keys)?;
    if keys.is_empty() {
        keys = log_keys::load_default_keys(&url)?;
    }
    let no_key = "there is no key to sign with: create one with `razz-dealer tlog new-key`, and add --tlog-key-file";
    let origin = keys.first().context(no_key)?.verifier().name().to_owned();

    let is_new = matches!(&url, DatabaseUrl::Sqlite(path) if !path.exists());
    // This command does not know the deck keys, so assume that some are configured.
    let has_configured_keys = true;
    database_guard::check_database_not_lost(&url, has_configured_keys)?;
    let (store, _) = database_guard::open(&url, &args.postgres).await?;
    if is_new {
        warn(&format!("warning: {url} did not exist, so an empty database was created"));
    }

    let log = Log::new(store.clone(), keys.clone());
    let old_checkpoint = log.checkpoint(0).await;
    let newly_started = start_log(&log, args.repair).await;
    store.close().await;

    match newly_started {
        Ok(true) => {
            say!("{url}: the log {origin} is started. Dealers with its key sign all further checkpoints.");
            if let Ok(replaced) = old_checkpoint {
                print_replacement_advice(replaced.checkpoint.origin());
            }
        }
        Ok(false) => say!("{url}: the log {origin} was already started"),
        Err(error @ LogError::Forked(_)) => {
            warn(&format!("database {url}: {error}"));
            warn("find out why with `razz-dealer reconcile`. To continue, use a key with a new name, and add --repair");
            return Ok(FINDING);
        }
        // Extract the `StoreError`, because it determines the exit code, and `LogError::Store` would hide it from the
        // error chain.
        Err(LogError::Store(error)) => return Err(error).context(format!("database {url}")),
        Err(error) => return Err(error).context(format!("database {url}")),
    }

    update_default_key_files(args, &url, &keys)?;
    Ok(CLEAN)
}

/// Signs the first checkpoint, and returns whether the log is newly started. With `repair`, resets a forked log.
async fn start_log(log: &Log, repair: bool) -> Result<bool, LogError> {
    match log.sign_first_checkpoint().await {
        Err(LogError::Forked(_)) if repair => {
            log.reset().await?;
            log.sign_first_checkpoint().await
        }
        result => result,
    }
}

fn print_replacement_advice(old_origin: &str) {
    let old = escape_for_terminal(old_origin);
    say!("It replaces the log {old}. Give the new key to all dealers, and tell the watchers.");
    say!("Older evidence needs the verifier key of {old}: keep it published, also in each console.");
    say!(
        "If the database has lost records, as in a restore, start no dealer unless you have run \
         `razz-dealer recover --stop-play --void-dealt-before now`."
    );
}

/// Marks the log as started and publishes its verifier keys, in the files beside an SQLite database.
fn update_default_key_files(args: &StartArgs, url: &DatabaseUrl, keys: &[Signer]) -> anyhow::Result<()> {
    let Some(key_files) = DefaultKeyFiles::for_database(url) else { return Ok(()) };
    key_files.mark_log_started()?;
    match key_files.publish_verifier_keys(keys) {
        // If the key was given with `--tlog-key-file`, this failure is only a warning, because that option must
        // also work with a read-only folder.
        Err(error) if args.keys.files().next().is_some() => {
            warn(&format!("warning: the verifier key cannot be written: {}", format_error_chain(&error)));
            Ok(())
        }
        published => published,
    }
}
