//! Process-wide settings and checks that are applied at start-up.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::net::SocketAddr;

use anyhow::ensure;

use crate::cli::exit::UNAVAILABLE;
use crate::cli::signals;
use crate::client::Pool;
use crate::config::ServeConfig;
use crate::network::loopback::is_loopback_address;
use crate::world::panics;
use crate::{grpc, os, telemetry};

/// The number of file descriptors reserved for things other than client connections: the database file and its
/// write-ahead log, the standard streams, and the runtime.
const RESERVED_FILES: u64 = 64;
/// The sockets reserved for a console's connections to its dealer. The count is doubled, because an old connection may
/// still be closing when its replacement opens.
pub(super) const CONSOLE_POOL_FILES: u64 = 2 * Pool::MAX_CONNECTIONS as u64;

/// Installs a hook that logs every panic. Unless the panic will be caught, as in a call, the process exits so that its
/// supervisor restarts it. No data is lost, because every acknowledged command is already in the database.
pub(super) fn exit_on_panic() {
    std::panic::set_hook(Box::new(|info| {
        let panic = info.payload_as_str().unwrap_or_default();
        let location = info.location().map(ToString::to_string);
        let backtrace = Some(Backtrace::capture()).filter(|trace| trace.status() == BacktraceStatus::Captured);
        let backtrace = backtrace.map(|trace| trace.to_string());

        if panics::will_be_caught() {
            tracing::error!(panic, location, backtrace, "a single call or task panicked; the dealer keeps running");
            return;
        }

        tracing::error!(panic, location, backtrace, "a background task panicked, so the dealer is exiting");
        if !tracing::enabled!(tracing::Level::ERROR) {
            telemetry::write_to_stderr(tracing::Level::ERROR, &format!("razz-dealer: {info}\n"));
        }
        telemetry::flush_stderr();
        std::process::exit(UNAVAILABLE.into());
    }));
}

pub(super) fn ignore_hangup() -> std::io::Result<()> {
    signals::ignore_hangup_in_service(|line| tracing::warn!("{line}"))
}

/// Tells systemd that the start is over. It must not wait for readiness, because a dealer on a standby is never ready.
pub(super) fn report_started() {
    if let Err(error) = os::report_started() {
        tracing::warn!(%error, "cannot tell systemd that the start has succeeded");
    }
}

pub(super) fn has_authentication(config: &ServeConfig) -> bool {
    config.identity.token_keys.is_some() || config.tls.client_ca.is_some()
}

/// Checks that `--trust-callers` is not combined with authentication.
///
/// # Errors
/// If `--trust-callers` is set together with `--token-keys` or `--client-ca`.
pub(super) fn check_auth_option_conflict(config: &ServeConfig) -> anyhow::Result<()> {
    let is_both = has_authentication(config) && config.trust_callers;
    ensure!(!is_both, "--trust-callers conflicts with --token-keys and --client-ca: remove --trust-callers");
    Ok(())
}

/// Checks the listen address. Without authentication it must be a loopback address, unless `--trust-callers` is set.
///
/// # Errors
/// If unauthenticated callers could connect from other machines, and the operator has not allowed that.
pub(super) fn check_listen_address(config: &ServeConfig) -> anyhow::Result<()> {
    let listen = config.listen;
    ensure!(
        has_authentication(config) || config.trust_callers || is_loopback_address(listen),
        "--listen {listen}: other machines may reach this address, and there is no access control. Add --token-keys, \
         or listen on 127.0.0.1. If only your own platform can reach the address, you can add --trust-callers instead"
    );
    Ok(())
}

/// Checks a listener that takes tokens and has no TLS.
///
/// # Errors
/// If other machines can reach `address`, and the operator has not allowed that.
pub(super) fn check_plain_listener(option: &str, address: SocketAddr, allows_plain_http: bool) -> anyhow::Result<()> {
    ensure!(
        allows_plain_http || is_loopback_address(address),
        "{option} {address}: without TLS, others on the network could read tokens and cards. Add --tls-certificate and \
         --tls-key. On a private network, such as behind a proxy with TLS, you can set RAZZ_PLAIN_HTTP=1 or add \
         --plain-http instead"
    );
    Ok(())
}

/// Logs a warning if `--trust-callers` exposes the service to other machines.
pub(super) fn warn_about_access(config: &ServeConfig) {
    let listen = config.listen;
    if config.trust_callers && !is_loopback_address(listen) {
        tracing::warn!(%listen, "there is no access control: anyone who can connect to this address can do anything");
    }
}

/// Returns the dealer's connection limit. The console, if enabled, has a separate limit of the same size.
pub(super) fn max_connections(config: &ServeConfig) -> anyhow::Result<u32> {
    let database = config.postgres.database_connections + config.postgres.database_writers;
    let (pool, listeners) = if config.console.is_some() { (CONSOLE_POOL_FILES, 2) } else { (0, 1) };
    cap_to_open_file_limit(config.max_connections, u64::from(database) + pool, listeners)
}

/// Raises the open file limit as far as the system allows, and returns the connection limit for each listener. The
/// result is `configured`, reduced if necessary to stay within the open file limit.
///
/// # Errors
/// If the open file limit leaves no room for a connection.
pub(super) fn cap_to_open_file_limit(configured: u32, reserved: u64, listeners: u64) -> anyhow::Result<u32> {
    let Some(files) = os::raise_open_file_limit() else { return Ok(configured) };
    let room = grpc::max_connections_for(files.saturating_sub(RESERVED_FILES + reserved) / listeners);
    ensure!(room > 0, "the limit of {files} open files is too low for any connection: raise it (ulimit -n)");
    let room = u32::try_from(room).unwrap_or(u32::MAX);
    if room < configured {
        tracing::warn!(
            configured,
            room,
            "the limit of open files (ulimit -n) allows fewer connections than configured"
        );
    }
    Ok(configured.min(room))
}
