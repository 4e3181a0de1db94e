//! The listeners of `serve` and its console. They answer from before the database is opened until the dealer stops.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{BoxFuture, MaybeDone, maybe_done};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::console::{self, BoundConsole};
use super::{connections, process};
use crate::cli::args::bind_listener;
use crate::cli::signals::stop_signal;
use crate::config::ServeConfig;
use crate::console::LateKeys;
use crate::grpc::{Callers, Incoming, Server};
use crate::os;
use crate::tlog::hold::Hold;

/// A start that takes longer than this is logged, with the address at which probes are answered.
const SLOW_START: Duration = Duration::from_secs(1);
/// How long a dealer that exits because of a hold lets its clients read their refusals.
const TIME_FOR_REFUSALS: Duration = Duration::from_secs(1);

/// Binds the listeners of the service and its console.
pub(super) async fn bind(
    config: &ServeConfig,
    callers: Callers,
) -> anyhow::Result<(Incoming, SocketAddr, Option<BoundConsole>)> {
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

/// Serves the console, if any, until `stop` completes. The dealer stops only afterwards, so that it can respond to the
/// console's last calls, and the console never sends a token to a port that the dealer has released.
pub(super) async fn serve_console_until(console: Option<BoundConsole>, keys: LateKeys, stop: impl Future<Output = ()>) {
    match console {
        Some(console) => Box::pin(console.serve(keys, None, stop)).await,
        None => stop.await,
    }
}

/// The stop signal has arrived, and the listeners have closed.
pub(super) struct Stopped;

/// Sets what the listeners answer, and tells the log and systemd about it.
pub(super) struct Announcer {
    pub server: Server,
    pub console_keys: LateKeys,
    address: SocketAddr,
    console_url: Option<String>,
    is_stopping: watch::Sender<bool>,
}

impl Announcer {
    pub fn announce_serving(&self, database: &str) {
        let console = self.console_url.as_deref();
        tracing::info!(address = %self.address, database, console, version = env!("CARGO_PKG_VERSION"), "serving");
        process::report_started();
    }

    /// Refuses all calls, and ends all streams.
    pub async fn announce_hold(&self, hold: &Hold) {
        self.server.hold(hold.to_string()).await;
        tracing::error!(address = %self.address, cause = hold.label(), error = hold.to_string(), "held");
        process::report_started();
    }

    /// Returns a future that completes when the shutdown begins.
    pub fn stopping(&self) -> impl Future<Output = ()> + Send + use<> {
        let mut is_stopping = self.is_stopping.subscribe();
        async move { _ = is_stopping.wait_for(|is_stopping| *is_stopping).await }
    }
}

/// The listeners accept connections only during [`Listeners::serve_during`].
pub(super) struct Listeners {
    serving: MaybeDone<BoxFuture<'static, ()>>,
    is_stopping: watch::Sender<bool>,
}

impl Listeners {
    /// Binds the listeners, and arranges that the stop signal first closes the console, and then the gRPC server.
    pub async fn bind(config: &ServeConfig, callers: Callers) -> anyhow::Result<(Listeners, Announcer)> {
        let (incoming, address, console) = bind(config, callers).await?;
        let announcer = Announcer {
            server: Server::new(&incoming).await?,
            console_keys: LateKeys::default(),
            address,
            console_url: console.as_ref().map(|console| console.url.clone()),
            is_stopping: watch::Sender::new(false),
        };

        // Install the signal handlers before the address is logged. A script may stop the service as soon as it reads
        // that line.
        let (signal, is_stopping, stopping) = (stop_signal()?, announcer.is_stopping.clone(), announcer.stopping());
        let stop_console = async move {
            tokio::select! {
                () = signal => is_stopping.send_modify(|is_stopping| *is_stopping = true),
                () = stopping => {}
            }
        };
        let stop_grpc = serve_console_until(console, Arc::clone(&announcer.console_keys), stop_console).boxed();

        let server = announcer.server.clone();
        let serving = async move {
            tokio::select! {
                () = server.listen(incoming, stop_grpc) => {}
                () = log_slow_start(&server, address) => {}
            }
        };
        Ok((Listeners { serving: maybe_done(serving.boxed()), is_stopping: announcer.is_stopping.clone() }, announcer))
    }

    /// Serves connections while `work` runs. If the listeners close first, `work` is dropped.
    pub async fn serve_during<T>(&mut self, work: impl Future<Output = T>) -> Result<T, Stopped> {
        tokio::select! {
            biased;
            () = &mut self.serving => Err(Stopped),
            output = Box::pin(work) => Ok(output),
        }
    }

    /// Whether the stop signal has arrived.
    pub fn is_stopping(&self) -> bool {
        *self.is_stopping.borrow()
    }

    /// Closes the listeners of a held dealer.
    pub async fn close(&mut self) {
        self.is_stopping.send_replace(true);
        _ = timeout(TIME_FOR_REFUSALS, &mut self.serving).await;
    }
}

/// Never returns.
async fn log_slow_start(server: &Server, address: SocketAddr) {
    sleep(SLOW_START).await;
    if server.is_starting() {
        // Scripts take the first address in the log as the sign that the dealer serves.
        tracing::info!(port = address.port(), "starting");
    }
    std::future::pending::<()>().await;
}
