//! `razz-dealer tlog start`: signs the first checkpoint of a log.

use std::sync::Arc;

use anyhow::Context;

use crate::cli::args::database;
use crate::cli::args::log_keys::{self, DefaultKeyFiles, LogHistory};
use crate::cli::args::witness::{NO_DECK_KEYS, WitnessOptions};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn};
use crate::config::{DatabaseUrl, LogKeysConfig, PostgresConfig, WitnessConfig};
use crate::evidence::Signer;
use crate::record::Micros;
use crate::store::Store;
use crate::text::escape_for_terminal;
use crate::tlog::{self, Log, LogError};
use crate::world::World;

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
    /// Stop all dealers and copy the database first. Requires the role that owns the schema and, unless the database is
    /// held, a key with a new name.
    #[arg(long)]
    repair: bool,
    /// Sign only if the database has neither records nor a log. Otherwise change nothing, and still exit with 0. Only
    /// with this option is the command safe in a script that runs unattended.
    #[arg(long, conflicts_with = "repair")]
    if_unused: bool,
    #[command(flatten)]
    witness: WitnessConfig,
    /// Postgres connection options.
    #[command(flatten)]
    postgres: PostgresConfig,
}

pub(super) async fn run(args: &StartArgs) -> anyhow::Result<u8> {
    let url = DatabaseUrl::parse(&args.database)?;
    let roots = log_keys::load_keys(&url, &args.keys)?;
    anyhow::ensure!(
        !roots.is_empty(),
        "there is no key to sign with: create one with `razz-dealer tlog new-key`, and add --tlog-key-file"
    );
    let signing = log_keys::select_signing_keys(&roots, &log_keys::list_key_files(Some(&url), &args.keys))?;

    let is_new = matches!(&url, DatabaseUrl::Sqlite(path) if !path.exists());
    // This command does not know the deck keys, so assume that some are configured.
    let has_configured_keys = true;
    database::check_database_not_lost(&url, has_configured_keys)?;
    let (store, _) = database::open_unless_lost(&url, &args.postgres).await?;
    if is_new {
        warn(&format!("warning: {url} did not exist, so an empty database was created"));
    }

    let outcome = start_if_allowed(args, &url, &store, &roots, &signing).await;
    store.close().await;

    match outcome {
        Ok(Outcome::Signed(keys)) => update_default_key_files(args, &url, &keys).map(|()| CLEAN),
        Ok(Outcome::Skipped) => Ok(CLEAN),
        Err(error @ LogError::Forked(_)) => {
            warn(&format!("database {url}: {error}"));
            warn(
                "find out why with `razz-dealer reconcile`. To continue, add --repair and, unless the database is \
                 held, use a key with a new name",
            );
            Ok(FINDING)
        }
        // Extract the `StoreError`, because it determines the exit code, and `LogError::Store` would hide it from the
        // error chain.
        Err(LogError::Store(error)) => Err(error).context(format!("database {url}")),
        Err(error) => Err(error).context(format!("database {url}")),
    }
}

enum Outcome {
    /// These keys have signed the stored checkpoint.
    Signed(Vec<Signer>),
    Skipped,
}

/// Signs only with `signing`. The other `roots` were replaced by a rotation, and may have signed an older backup.
async fn start_if_allowed(
    args: &StartArgs,
    url: &DatabaseUrl,
    store: &Arc<dyn Store>,
    roots: &[Signer],
    signing: &[Signer],
) -> Result<Outcome, LogError> {
    let history = LogHistory::read(&**store).await?;
    let witness = WitnessOptions { url, keys: &NO_DECK_KEYS, log_keys: &args.keys, witness: &args.witness };
    let hold = witness.build_guard(store).inspect().await?;

    if args.if_unused && (hold.is_some() || !database::is_unused(&**store).await?) {
        if !history.is_signed_by(roots) {
            warn(&format!(
                "database {url} is already in use, so its log was not signed. Check it with `razz-dealer reconcile`, \
                 and then run `razz-dealer tlog start` yourself"
            ));
        }
        return Ok(Outcome::Skipped);
    }

    let keys = match &hold {
        None => history.current_keys(signing),
        Some(hold) if history.is_signed_by(roots) && !args.repair => {
            say!("{url}: this key has signed the stored checkpoint, so nothing was changed.");
            warn(&hold.to_string());
            return Ok(Outcome::Skipped);
        }
        // Any earlier name may have signed entries that this database has lost, even if no checkpoint shows that.
        Some(_) => tlog::keys_for_release(signing, Micros(World::system().now())),
    };

    let origin = keys.first().map_or("", |key| key.verifier().name());
    let log = Log::new(Arc::clone(store), keys.clone());
    if !start_log(&log, args.repair).await? {
        say!("{url}: the log {origin} was already started");
        return Ok(Outcome::Signed(keys));
    }

    say!("{url}: the log {origin} is started. Dealers with its key sign all further checkpoints.");
    if let Some(replaced) = history.checkpoint() {
        print_replacement_advice(replaced.origin());
    }
    match hold {
        Some(hold) => warn(&hold.to_string()),
        None if history.checkpoint().is_some() => say!(
            "If the database has lost records, as in a restore, start no dealer. Run `razz-dealer recover --hold`, and \
             follow docs/operate/restore.md."
        ),
        None => {}
    }
    Ok(Outcome::Signed(keys))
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
    say!("It replaces the log {old}. Give the key file to all dealers, and tell the watchers.");
    say!("`razz-dealer tlog verifier-key` prints the new verifier key, if you give it the same database and key.");
    say!("Older evidence needs the verifier key of {old}: keep it published, also in each console.");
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
