//! Prepares the signed log when `serve` starts, and flushes it at shutdown. A missing or wrong log key never keeps the
//! dealer from serving.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};

use crate::cli::args::log_keys::{self, DefaultKeyFiles, LogHistory};
use crate::cli::args::verifier_keys;
use crate::cli::output::format_error_chain;
use crate::config::DatabaseUrl;
use crate::evidence::{Signer, Verifier};
use crate::keyfile;
use crate::os::shell_quote_if_needed;
use crate::store::Store;
use crate::tlog::{Log, LogError};
use crate::world::World;

/// How long shutdown waits for the final hashing and signing of the log.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// A dealer's keys for the signed log.
pub(super) struct LogKeys {
    pub signers: Vec<Signer>,
    /// The keys that verify the house's evidence.
    pub house_keys: Vec<Verifier>,
}

/// Returns the keys that continue the stored log. Call this only when the room is not held, because the end of a hold
/// changes the log's name. Writes each verifier key to a log line, or else the reason why there are no keys.
///
/// # Errors
/// If the database cannot be read, because the keys in the file may be those of a log that has ended.
pub(super) async fn prepare_keys(
    url: &DatabaseUrl,
    configured: Vec<Signer>,
    old_verifier_keys: Vec<Verifier>,
    store: &Arc<dyn Store>,
    world: &World,
) -> anyhow::Result<LogKeys> {
    let history = LogHistory::read(&**store).await.context("cannot read the name of the signed log")?;
    let roots = prepare_roots(url, configured, &history, store, world).await;

    let signers = history.current_keys(&roots);
    for key in &signers {
        tracing::info!(verifier_key = %key.verifier(), "loaded the log key");
    }
    let old = [history.all_verifiers(&roots), old_verifier_keys].concat();
    Ok(LogKeys { house_keys: trusted_verifier_keys(url, &signers, old), signers })
}

/// Returns the configured keys, or else the keys next to an SQLite database. Neither includes a key that a rotation has
/// replaced, so such a key is trusted only while the operator publishes its verifier key.
async fn prepare_roots(
    url: &DatabaseUrl,
    mut keys: Vec<Signer>,
    history: &LogHistory,
    store: &Arc<dyn Store>,
    world: &World,
) -> Vec<Signer> {
    let has_configured_keys = !keys.is_empty();
    // Only an SQLite database has default key files.
    match DefaultKeyFiles::for_database(url) {
        Some(default_files) if has_configured_keys => {
            // Publish the keys only if one of them signed the checkpoint, so that a wrong key never becomes trusted.
            if history.is_signed_by(&keys) {
                publish_verifier_keys(&default_files, &history.current_keys(&keys));
            }
        }
        Some(default_files) => match set_up_default_key(&default_files, history, store, world).await {
            Ok(default_keys) => keys = default_keys,
            Err(error) => {
                tracing::error!(
                    "this dealer does not sign the log, but play continues: {}",
                    format_error_chain(&error)
                );
            }
        },
        None if has_configured_keys => {}
        None => tracing::warn!(
            "this dealer has no log key, so it leaves the log unsigned, and hands get no evidence. To sign it, run \
             `razz-dealer tlog new-key` and `razz-dealer tlog start` once, and give every dealer --tlog-key-file"
        ),
    }
    keys
}

/// Loads or creates the default key, and starts the log if the key has never signed. Only the process that has the
/// database open calls this function. Starting the log does not wait until all entries are hashed, so a long history
/// does not delay start-up.
async fn set_up_default_key(
    default: &DefaultKeyFiles,
    history: &LogHistory,
    store: &Arc<dyn Store>,
    world: &World,
) -> anyhow::Result<Vec<Signer>> {
    let keys = default.load().context("cannot load the log key (restore the key file, then restart)")?;
    let mut keys = log_keys::select_signing_keys(&keys, std::slice::from_ref(&default.secret))?;
    if keys.is_empty() {
        keys.push(create_default_key(default, store, world).await?);
    }

    if default.may_start_log(&keys) {
        let log = Log::new(Arc::clone(store), history.current_keys(&keys));
        log.sign_first_checkpoint()
            .await
            .context("the log cannot be started; the dealer will retry when it next starts")?;
        default.mark_log_started()?;
        tracing::info!(key_file = %default.secret.display(), "started the signed log with a new key: back it up");
    }

    publish_verifier_keys(default, &history.current_keys(&keys));
    Ok(keys)
}

fn publish_verifier_keys(default: &DefaultKeyFiles, keys: &[Signer]) {
    if let Err(error) = default.publish_verifier_keys(keys) {
        tracing::warn!("the verifier key cannot be written: {}", format_error_chain(&error));
    }
}

/// Returns the keys that verify the house's evidence: those of `signers`, those in `old`, and those published next to
/// an SQLite database. Writes the old keys to a log line. No key is read from the database, because anyone who controls
/// the database could add one.
fn trusted_verifier_keys(url: &DatabaseUrl, signers: &[Signer], old: Vec<Verifier>) -> Vec<Verifier> {
    let published = DefaultKeyFiles::for_database(url)
        .map_or(Ok(Vec::new()), |default| default.load_published_keys())
        .unwrap_or_else(|error| {
            tracing::warn!("the old verifier keys cannot be read: {}", format_error_chain(&error));
            Vec::new()
        });
    let keys = verifier_keys::deduplicate(signers.iter().map(Signer::verifier).cloned().chain(old).chain(published));
    for key in keys.iter().skip(signers.len()) {
        tracing::info!(old_verifier_key = %key, "an old verifier key is still accepted for evidence");
    }
    keys
}

/// Creates a signing key for the log. Fails if another key has already signed this database's log, because only an
/// operator may decide to start a new log.
async fn create_default_key(
    default: &DefaultKeyFiles,
    store: &Arc<dyn Store>,
    world: &World,
) -> anyhow::Result<Signer> {
    match Log::new(Arc::clone(store), Vec::new()).checkpoint(0).await {
        Err(LogError::NotSigned) => {}
        Err(error) => return Err(error.into()),
        Ok(latest) => bail!(
            "the database has a checkpoint of the log {origin}, but the key file {path} is missing. Restore the \
             file from a backup, or pass its location with --tlog-key-file. If the key is lost, replace it: stop the \
             dealer, then run `razz-dealer tlog new-key {quoted} --name NEW_NAME` and `razz-dealer tlog start`. \
             Afterwards, notify the log watchers",
            origin = latest.checkpoint.origin(),
            path = default.secret.display(),
            quoted = shell_quote_if_needed(&default.secret),
        ),
    }

    let key = keyfile::log::generate(&keyfile::log::random_name(world)?, world)?;
    let advice = "cannot create a log key: make the database's folder writable, or pass --tlog-key-file";
    default.create(&key).context(advice)?;
    Ok(key)
}

/// Hashes and signs the last log entries before shutdown. They would otherwise stay unsigned until a dealer runs again.
pub(super) async fn flush_on_shutdown(log: &Log) {
    let why = match tokio::time::timeout(FLUSH_TIMEOUT, log.catch_up()).await {
        Ok(Ok(())) => return,
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("the final update took more than {} seconds", FLUSH_TIMEOUT.as_secs()),
    };
    tracing::warn!("the last log entries were not signed before shutdown; the next dealer will sign them: {why}");
}
