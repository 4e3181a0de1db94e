//! `razz-dealer serve`: runs the service. `razz-dealer console` runs only its console, and `razz-dealer sandbox` a
//! temporary service for tests. `razz-dealer init` sets up what `serve` needs.

pub(super) mod checks;
mod connections;
pub(super) mod console;
pub(super) mod init;
mod listeners;
mod log;
pub(super) mod process;
pub(super) mod sandbox;
mod webhooks;

use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use checks::ValidatedConfig;
use futures_util::FutureExt;
use futures_util::future::{MaybeDone, OptionFuture, maybe_done};
use listeners::{Announcer, Listeners, Stopped};
use tokio::time::sleep;

use super::args::database;
use super::args::witness::WitnessOptions;
use super::exit::{CLEAN, UNAVAILABLE};
use crate::cli::args::deck_keys;
use crate::cli::exit::is_permanent;
use crate::config::{DatabaseUrl, ServeConfig};
use crate::dealer::{Dealer, Decks, Limits};
use crate::fairness::SealingKeys;
use crate::os;
use crate::os::shell_quote_if_needed;
use crate::restore::WitnessFile;
use crate::store::{Store, Writable};
use crate::telemetry::{self, Telemetry};
use crate::tlog::hold::{Guard, Hold};
use crate::webhooks::{Receiver, Webhooks};
use crate::world::World;

fn telemetry_settings(config: &ServeConfig) -> telemetry::Settings {
    telemetry::Settings {
        log: config.log.clone(),
        log_json: config.log_json,
        otlp_endpoint: config.otlp_endpoint.clone().filter(|endpoint| !endpoint.trim().is_empty()),
        metrics_listen: config.metrics_listen,
    }
}

pub(super) async fn run(config: &ServeConfig) -> anyhow::Result<u8> {
    let settings = telemetry_settings(config);
    let checked = checks::validate_config(config)?;
    telemetry::queue_stderr()?;
    let telemetry = Telemetry::start(&settings, &World::system()).await?;
    process::exit_on_panic();
    process::ignore_hangup()?;
    let result = serve(config, checked).await;
    if let Err(error) = &result
        && telemetry.is_sent()
    {
        // Log the error so that it reaches the OTLP collector. `main` prints it to standard error in any case.
        tracing::error!("{error:#}");
    }
    telemetry.end().await;
    result
}

async fn serve(config: &ServeConfig, checked: ValidatedConfig) -> anyhow::Result<u8> {
    let ValidatedConfig { database: url, owner, keys, log_keys, old_verifier_keys, callers, receivers } = checked;
    if let Some(warning) = os::MISSING_PROTECTIONS {
        tracing::warn!("{warning}");
    }

    let (mut listeners, announcer) = Listeners::bind(config, callers).await?;
    let Ok(opened) = listeners.serve_during(open_database(config, &url, &owner)).await else {
        return Ok(log_exit(Exit::Stopped, &listeners));
    };
    let (store, writable) = opened?;

    let options =
        WitnessOptions { url: &url, keys: &config.keys, log_keys: &config.log_keys, witness: &config.witness };
    let guard = Arc::new(options.build_guard(&store));
    let build_dealer = async {
        let witness_file = options.require_file()?;
        let world = World::system();
        database::require_unique_keys(&*store).await.with_context(|| format!("database {url}"))?;
        let keys = prepare_deck_keys(&url, keys, &*store, &world).await?;
        wait_while_held(&url, &*store, &guard, &announcer).await.with_context(|| format!("database {url}"))?;

        // The end of a hold changes the log keys, and preparing them may sign.
        let log_keys = log::prepare_keys(&url, log_keys, old_verifier_keys, &store, &world).await?;
        _ = announcer.console_keys.set(log_keys.house_keys);
        let dealer = Dealer::with_limits(Arc::clone(&store), world, keys, Decks::OsEntropy, limits(config));
        let dealer = Arc::new(dealer.with_log_keys(log_keys.signers).with_cash_currencies(config.cash_currencies()));
        dealer.set_guard(Arc::clone(&guard));
        // A first start has created its keys only now.
        anyhow::Ok((dealer, witness_file.map(|file| (file, options.read_key_name()))))
    };

    let exit = match listeners.serve_during(build_dealer).await {
        Ok(Ok((dealer, witness))) => {
            let room = Room { url, dealer, writable, guard, witness };
            Box::pin(room.run(config, receivers, &mut listeners, &announcer)).await
        }
        Ok(Err(error)) => Err(error),
        Err(Stopped) => Ok(Exit::Stopped),
    };
    store.close().await;
    Ok(log_exit(exit?, &listeners))
}

/// Why `serve` ends.
#[derive(Clone, Copy)]
enum Exit {
    /// The listeners have closed, or a job has ended.
    Stopped,
    Held,
}

/// Logs why `serve` ends, and returns its exit code.
fn log_exit(exit: Exit, listeners: &Listeners) -> u8 {
    match exit {
        Exit::Stopped if listeners.is_stopping() => {
            tracing::info!("stopped");
            return CLEAN;
        }
        Exit::Stopped => tracing::error!("a server task stopped unexpectedly, so the dealer is exiting"),
        Exit::Held => tracing::warn!("the dealer is exiting because of the hold, so that a restart empties its caches"),
    }
    UNAVAILABLE
}

/// A dealer whose database has passed the checks at the start.
struct Room {
    url: DatabaseUrl,
    dealer: Arc<Dealer>,
    writable: Option<Arc<dyn Writable>>,
    guard: Arc<Guard>,
    /// The witness file, and the name of the key that it belongs to.
    witness: Option<(WitnessFile, String)>,
}

impl Room {
    /// Serves until the stop signal or a hold.
    async fn run(
        &self,
        config: &ServeConfig,
        receivers: Vec<Receiver>,
        listeners: &mut Listeners,
        announcer: &Announcer,
    ) -> anyhow::Result<Exit> {
        let mut may_exit = pin!(maybe_done(self.guard.run().map(drop)));
        let mut webhooks = None;
        let play = async {
            webhooks = Some(webhooks::start(&config.webhooks, receivers, self.dealer.log()).await?);
            self.play(announcer).await
        };
        let play_until_held = async {
            tokio::select! {
                biased;
                hold = self.guard.wait_for_hold() => Ok(Some(hold)),
                () = may_exit.as_mut() => Ok(Some(self.guard.wait_for_hold().await)),
                ended = play => ended.map(|()| None),
            }
        };

        let Some(hold) = listeners.serve_during(play_until_held).await.unwrap_or(Ok(None))? else {
            // Nothing polls the guard any more, so it must not keep a connection that the last steps need.
            may_exit.set(MaybeDone::Gone);
            let stop_webhooks = OptionFuture::from(webhooks.map(Webhooks::stop));
            tokio::join!(log::flush_on_shutdown(self.dealer.log()), stop_webhooks);
            if let Some((file, key)) = &self.witness {
                file.save_final(&self.guard, key).await;
            }
            return Ok(Exit::Stopped);
        };

        // The jobs have been dropped. Deliveries are cut off too, and nothing more is signed.
        drop(webhooks);
        announcer.announce_hold(&hold).await;
        if listeners.serve_during(may_exit).await.is_err() {
            return Ok(Exit::Stopped);
        }
        listeners.close().await;
        Ok(Exit::Held)
    }

    /// Loads the dealer's state, and then serves calls and runs the jobs until this future is dropped.
    async fn play(&self, announcer: &Announcer) -> anyhow::Result<()> {
        // Log the absolute path, so that it is clear which file is in use.
        let database = match &self.url {
            DatabaseUrl::Sqlite(path) => std::path::absolute(path)?.display().to_string(),
            DatabaseUrl::Postgres(_) => self.url.to_string(),
        };
        let monitor = announcer.server.open(Arc::clone(&self.dealer), self.writable.clone()).await?;
        announcer.announce_serving(&database);

        let keep_saving_witness = async {
            match &self.witness {
                Some((file, key)) => file.keep_saving(&self.guard, key).await,
                None => pending().await,
            }
        };
        tokio::select! {
            () = monitor => {}
            // The clock job stops first, so that no player is timed out during the shutdown.
            () = Arc::clone(&self.dealer).run_jobs_and_stop_clock(announcer.stopping()) => {}
            () = keep_saving_witness => {}
        }
        Ok(())
    }
}

const HOLD_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Opens the database. `owner` is its URL for `--migrate`.
async fn open_database(
    config: &ServeConfig,
    url: &DatabaseUrl,
    owner: &DatabaseUrl,
) -> anyhow::Result<(Arc<dyn Store>, Option<Arc<dyn Writable>>)> {
    if config.migrate && matches!(url, DatabaseUrl::Postgres(_)) {
        let migrated = database::migrate_schema(owner).await?;
        tracing::info!(from = migrated.from, to = migrated.to, "the schema is up to date");
    }
    database::open_unless_lost(url, &config.postgres).await
}

/// Returns the configured deck keys, or else those next to an SQLite database. Fails if the current key was retired.
async fn prepare_deck_keys(
    url: &DatabaseUrl,
    configured: Option<SealingKeys>,
    store: &dyn Store,
    world: &World,
) -> anyhow::Result<SealingKeys> {
    let keys = match (configured, url.key_path()) {
        (None, Some(path)) => deck_keys::load_or_create_keys(&path, store, world).await?,
        (configured, _) => configured.context(deck_keys::NEEDS_KEY_FILE)?,
    };

    let current = keys.current().id();
    let is_retired = store.old_keys().await?.get(&current.0[..]) == Some(&true);
    anyhow::ensure!(
        !is_retired,
        "key {current} was retired and cannot encrypt new decks: put the new key first in --key-file"
    );
    Ok(keys)
}

/// Returns when the dealer may serve the database.
///
/// # Errors
/// If an SQLite database is held, because `recover` can open the file only after the dealer has exited. Also if the
/// check cannot succeed, as when a privilege is missing.
async fn wait_while_held(
    url: &DatabaseUrl,
    store: &dyn Store,
    guard: &Guard,
    announcer: &Announcer,
) -> anyhow::Result<()> {
    const CANNOT_CHECK: &str = "cannot check whether the room is held";
    let mut current_hold = None;
    let mut has_failed = false;

    loop {
        let checked = guard.check().await;
        let is_repeated = std::mem::replace(&mut has_failed, checked.is_err());
        match checked {
            Ok(None) => break,
            Ok(Some(Hold::Copy)) if let DatabaseUrl::Sqlite(path) = url => bail!(
                "the room is held, because this file is a copy. If it is a backup, see docs/operate/restore.md. If you \
                 have moved the room, and nobody has played or paid since the copy was made, run `razz-dealer recover \
                 --moved --database {}`",
                shell_quote_if_needed(path)
            ),
            Ok(Some(hold)) if matches!(url, DatabaseUrl::Sqlite(_)) => bail!("{hold}"),
            Ok(Some(hold)) if current_hold.as_ref() == Some(&hold) => {}
            Ok(Some(hold)) => announcer.announce_hold(current_hold.insert(hold)).await,
            // A held dealer outlasts any error, because an operator may be loading a backup or restoring the grants.
            Err(error) if is_permanent(&error) && current_hold.is_none() => return Err(error).context(CANNOT_CHECK),
            Err(_) if is_repeated => {}
            Err(error) => tracing::warn!(%error, "{CANNOT_CHECK}"),
        }
        sleep(HOLD_CHECK_INTERVAL).await;
    }

    if current_hold.is_some() {
        announcer.server.end_hold();
        tracing::info!("the hold has ended");
        // A backup that was loaded in the meantime may lack a key.
        database::require_unique_keys(store).await?;
    }
    Ok(())
}

fn limits(config: &ServeConfig) -> Limits {
    Limits {
        cache_bytes: config.cache_mib as usize * 1024 * 1024,
        commands: config.max_commands,
        reads: connections::max_concurrent_reads(config),
    }
}
