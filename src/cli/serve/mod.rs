//! `razz-dealer serve`: runs the service. `razz-dealer console` runs only its console, and `razz-dealer sandbox` a
//! temporary service for tests. `razz-dealer init` sets up what `serve` needs.

pub(super) mod checks;
mod connections;
pub(super) mod console;
mod forgotten_config;
pub(super) mod init;
mod log;
pub(super) mod process;
pub(super) mod sandbox;
mod webhooks;

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Context;
use tokio::sync::oneshot;

use super::args::listen::bind_listener;
use super::args::{database, database_guard, deck_keys};
use super::exit::{CLEAN, UNAVAILABLE};
use super::signals::stop_signal;
use crate::config::{DatabaseUrl, ServeConfig};
use crate::dealer::{Dealer, Decks, Limits};
use crate::evidence::Verifier;
use crate::fairness::SealingKeys;
use crate::grpc::{self, Callers, Incoming};
use crate::os;
use crate::store::Store;
use crate::store::schema::require_complete_schema;
use crate::telemetry::{self, Telemetry};
use crate::world::World;
use checks::ValidatedConfig;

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

    let world = World::system();
    let (incoming, address, console) = bind_listeners(config, callers).await?;

    if config.migrate && matches!(url, DatabaseUrl::Postgres(_)) {
        let migrated = database::migrate_schema(&owner).await?;
        tracing::info!(from = migrated.from, to = migrated.to, "the schema is up to date");
    }
    let (store, writable) = database_guard::open(&url, &config.postgres).await?;
    let checks = async {
        require_unique_keys(&*store).await.with_context(|| format!("database {url}"))?;
        prepare_deck_keys(&url, keys, &*store, &world).await
    };
    let keys = match checks.await {
        Ok(keys) => keys,
        Err(error) => {
            store.close().await;
            return Err(error);
        }
    };

    let limits = Limits {
        cache_bytes: config.cache_mib as usize * 1024 * 1024,
        commands: config.max_commands,
        reads: connections::max_concurrent_reads(config),
    };
    let log_keys = log::prepare_signing_keys(&url, log_keys, &store, &world).await;
    let house_keys = log::trusted_verifier_keys(&url, &log_keys, old_verifier_keys);
    let dealer = Dealer::with_limits(Arc::clone(&store), world, keys, Decks::OsEntropy, limits);
    let dealer = Arc::new(dealer.with_log_keys(log_keys));
    let webhooks = webhooks::start(&config.webhooks, receivers, dealer.log()).await?;

    // Install the signal handlers before the address is logged. A script may stop the service as soon as it reads that
    // line.
    let signal = stop_signal()?;
    // Log the absolute path, so that it is clear which file is in use.
    let database = match &url {
        DatabaseUrl::Sqlite(path) => std::path::absolute(path)?.display().to_string(),
        DatabaseUrl::Postgres(_) => url.to_string(),
    };
    let console_url = console.as_ref().map(|console| console.url.as_str());
    tracing::info!(%address, database, console = console_url, version = env!("CARGO_PKG_VERSION"), "serving");
    process::report_started();

    let shutdown = prepare_console_and_shutdown(signal, console, house_keys);
    let background_jobs = Arc::clone(&dealer).run_jobs_and_stop_clock(async move { _ = shutdown.stop_clock.await });
    tokio::select! {
        served = grpc::serve_calls(incoming, Arc::clone(&dealer), writable, shutdown.stop_grpc) => served?,
        // The jobs run until they are dropped, which happens here when the gRPC server has stopped.
        () = background_jobs => {}
    }

    tokio::join!(log::flush_on_shutdown(dealer.log()), webhooks.stop());
    store.close().await;

    if !shutdown.was_requested.load(Ordering::Relaxed) {
        tracing::error!("a server task stopped unexpectedly, so the dealer is exiting");
        return Ok(UNAVAILABLE);
    }
    tracing::info!("stopped");
    Ok(CLEAN)
}

/// Fails if a unique key is missing. Without one, a retried payment is booked twice, or two dealers both commit the
/// same turn.
async fn require_unique_keys(store: &dyn Store) -> anyhow::Result<()> {
    let Some(schema) = store.parts().schema else { return Ok(()) };
    let missing = schema.missing_keys().await.context("cannot check the unique keys")?;
    Ok(require_complete_schema(&[], &missing)?)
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

/// Binds the listeners of the service and its console.
async fn bind_listeners(
    config: &ServeConfig,
    callers: Callers,
) -> anyhow::Result<(Incoming, SocketAddr, Option<console::BoundConsole>)> {
    process::warn_about_access(config);
    os::handle_file_size_limit()?;
    let max_connections = process::max_connections(config)?;
    let listener = bind_listener(config.listen, "address", "--listen").await?;
    let address = listener.local_addr()?;
    let incoming = Incoming::new(listener, connections::settings(config, max_connections))?;
    let incoming = incoming.with_callers(callers).with_http_json(config.http_json);
    let console = console::bind(config, address, max_connections).await?;
    Ok((incoming, address, console))
}

/// Tells each part of the service when to stop.
struct Shutdown {
    /// Whether the signal has arrived.
    was_requested: Arc<AtomicBool>,
    /// Completes when the signal arrives.
    stop_clock: oneshot::Receiver<()>,
    /// Completes when the console has stopped. Polling this future runs the console and waits for the signal.
    stop_grpc: Pin<Box<dyn Future<Output = ()> + Send>>,
}

/// Arranges that `signal` first stops the clock job, so that no player is timed out, then the console, and then the
/// gRPC server.
fn prepare_console_and_shutdown(
    signal: impl Future<Output = ()> + Send + 'static,
    console: Option<console::BoundConsole>,
    keys: Vec<Verifier>,
) -> Shutdown {
    let was_requested = Arc::new(AtomicBool::new(false));
    let (clock_sender, stop_clock) = oneshot::channel();
    let stop_console = {
        let was_requested = Arc::clone(&was_requested);
        async move {
            signal.await;
            was_requested.store(true, Ordering::Relaxed);
            _ = clock_sender.send(());
        }
    };
    let stop_grpc = Box::pin(serve_console_until(console, keys, stop_console));
    Shutdown { was_requested, stop_clock, stop_grpc }
}

/// Serves the console, if any, until `stop` completes. The dealer stops only afterwards, so that it can respond to the
/// console's last calls, and the console never sends a token to a port that the dealer has released.
async fn serve_console_until(
    console: Option<console::BoundConsole>,
    keys: Vec<Verifier>,
    stop: impl Future<Output = ()>,
) {
    match console {
        Some(console) => Box::pin(console.serve(keys, None, stop)).await,
        None => stop.await,
    }
}
