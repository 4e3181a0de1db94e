//! Settings and checks of the process at its start.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::Write;
use std::net::SocketAddr;

use anyhow::{Context, ensure};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::cli::exit::UNAVAILABLE;
use crate::client::Pool;
use crate::config::ServeConfig;
use crate::grpc;
use crate::world::panics;

/// The number of open files that are not client connections: the database file and its log, the standard streams, and
/// the files of the runtime.
const OTHER_FILES: u64 = 64;
/// The sockets from a console to its dealer. An old connection may still close while its successor is open.
pub(super) const POOL_FILES: u64 = 2 * Pool::MAX_CONNECTIONS as u64;

/// Keeps keys out of core dumps, and hides them from other processes of the same user.
///
/// # Errors
/// If the system refuses it.
pub(in crate::cli) fn forbid_core_dumps() -> anyhow::Result<()> {
    let none = Rlimit { current: Some(0), maximum: Some(0) };
    setrlimit(Resource::Core, none).context("core dumps cannot be switched off, and they would contain keys")?;
    // If the system sends core dumps to a program, it ignores the limit and checks only this.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)
        .context("core dumps cannot be switched off, and they would contain keys")?;
    Ok(())
}

/// With a limit on the size of files, a write beyond it must fail as on a full disk. By default, it kills the process.
pub(super) fn survive_file_size_limit() -> std::io::Result<()> {
    signal_hook::flag::register(signal_hook::consts::SIGXFSZ, std::sync::Arc::default()).map(drop)
}

/// Logs every panic. One that is not contained ends the process, so that its supervisor starts a new one. Nothing is
/// lost: every acknowledged command is in the database.
pub(super) fn exit_on_panic() {
    std::panic::set_hook(Box::new(|info| {
        let (panic, location) = (info.payload_as_str().unwrap_or_default(), info.location().map(ToString::to_string));
        let backtrace = Some(Backtrace::capture()).filter(|trace| trace.status() == BacktraceStatus::Captured);
        let backtrace = backtrace.map(|trace| trace.to_string());
        if panics::is_contained() {
            tracing::error!(panic, location, backtrace, "a panic has failed one call or table; the dealer goes on");
            return;
        }
        tracing::error!(panic, location, backtrace, "a background task has panicked, so the dealer ends");
        if !tracing::enabled!(tracing::Level::ERROR) {
            // `eprintln!` would panic if nobody reads.
            _ = writeln!(std::io::stderr(), "razz-dealer: {info}");
        }
        std::process::exit(UNAVAILABLE.into());
    }));
}

fn checks_callers(config: &ServeConfig) -> bool {
    config.identity.token_keys.is_some() || config.tls.client_ca.is_some()
}

/// # Errors
/// If callers are both checked and trusted.
pub(super) fn check_trust(config: &ServeConfig) -> anyhow::Result<()> {
    let is_both = checks_callers(config) && config.trust_callers;
    ensure!(!is_both, "--token-keys and --client-ca check all callers: remove --trust-callers");
    Ok(())
}

/// Checks the address to listen on. If the service does not check who calls, only this machine may connect, unless the
/// operator allows others.
///
/// # Errors
/// If unknown callers could connect from other machines, and the operator has not allowed it.
pub(super) fn check_listen(config: &ServeConfig) -> anyhow::Result<()> {
    let listen = config.listen;
    ensure!(
        checks_callers(config) || config.trust_callers || is_local(listen),
        "--listen {listen}: other machines may reach this address, and there is no access control without \
         --token-keys. Add it, or listen on 127.0.0.1, or add --trust-callers if only your own platform can reach it"
    );
    Ok(())
}

/// Reminds the operator of `--trust-callers`.
pub(super) fn warn_about_access(config: &ServeConfig) {
    let listen = config.listen;
    if config.trust_callers && !is_local(listen) {
        tracing::warn!(%listen, "there is no access control: anyone who can connect to this address can do anything");
    }
}

/// Whether only this machine can reach the address.
pub(super) fn is_local(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

/// The limit of connections for the dealer. Its console has the same limit again.
pub(super) fn max_connections(config: &ServeConfig) -> anyhow::Result<u32> {
    let database = config.postgres.database_connections + config.postgres.database_writers;
    let (pool, listeners) = if config.console.is_some() { (POOL_FILES, 2) } else { (0, 1) };
    fit_open_files(config.max_connections, u64::from(database) + pool, listeners)
}

/// Raises the limit of open files as far as the system allows. Returns the limit of connections for each listener: the
/// configured number, or less if there would be too many open files.
///
/// # Errors
/// If the limit leaves no room for a connection.
pub(super) fn fit_open_files(configured: u32, reserved: u64, listeners: u64) -> anyhow::Result<u32> {
    let limit = getrlimit(Resource::Nofile);
    // Some systems refuse the maximum that they report. Then the old limit stays.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
    let Some(files) = getrlimit(Resource::Nofile).current else { return Ok(configured) };
    let room = grpc::max_connections_for(files.saturating_sub(OTHER_FILES + reserved) / listeners);
    ensure!(room > 0, "the limit of {files} open files is too low for any connection: raise it (ulimit -n)");
    let room = u32::try_from(room).unwrap_or(u32::MAX);
    if room < configured {
        tracing::warn!(
            configured,
            room,
            "the limit of open files allows fewer connections than configured (ulimit -n)"
        );
    }
    Ok(configured.min(room))
}
