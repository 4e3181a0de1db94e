//! Handles the signals that stop a command: SIGINT (Ctrl-C), SIGTERM and SIGHUP (a closed terminal).

use std::io::IsTerminal;
use std::sync::Arc;
use std::time::Duration;
use std::{process, thread};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGXFSZ};
use signal_hook::iterator::Signals;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

/// How long a command may take to clean up after a signal.
const CLEAN_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs a command until it finishes or a signal arrives. A signal drops the command's future, which removes its
/// temporary files. The process then exits with the conventional code: 129 for SIGHUP, 130 for SIGINT, 143 for SIGTERM.
///
/// # Errors
/// If the command fails, or the signal handlers cannot be installed.
pub async fn run_until_signal(command: impl Future<Output = anyhow::Result<u8>>) -> anyhow::Result<u8> {
    let mut signals = Signals::new([SIGINT, SIGTERM].into_iter().chain((!is_hangup_ignored()).then_some(SIGHUP)))?;
    // Handle SIGXFSZ, so that a write past the file size limit returns an error instead of killing the process.
    signal_hook::flag::register(SIGXFSZ, Arc::default())?;
    let (sender, signalled) = oneshot::channel();
    // Wait for signals on a dedicated thread, because the other threads may be blocked, for example writing to a full
    // pipe.
    thread::spawn(move || {
        let Some(signal) = signals.forever().next() else { return };
        let code = 128 + signal;
        if sender.send(code).is_ok() {
            thread::sleep(CLEAN_UP_TIMEOUT);
            process::exit(code);
        }
    });
    tokio::select! {
        ended = command => ended,
        // `select!` drops the command before this branch runs.
        Ok(code) = signalled => process::exit(code),
    }
}

/// Returns whether the process was started with SIGHUP ignored, as by `nohup`. Only Linux reports this. On other
/// systems, returns `true` if standard error is not a terminal, because `nohup` redirects it.
fn is_hangup_ignored() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| u128::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    mask.map_or_else(|| !std::io::stderr().is_terminal(), |mask| mask & (1 << (SIGHUP - 1)) != 0)
}

/// Returns a future that completes when the process receives SIGINT or SIGTERM.
pub(super) fn stop_signal() -> std::io::Result<impl Future<Output = ()> + Send + 'static> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}

/// Returns a future that completes on SIGHUP, or never if the process was started with SIGHUP ignored.
pub(super) fn hangup_signal() -> std::io::Result<impl Future<Output = ()>> {
    let hangup = (!is_hangup_ignored()).then(|| signal(SignalKind::hangup())).transpose()?;
    Ok(async move {
        match hangup {
            Some(mut hangup) => _ = hangup.recv().await,
            None => std::future::pending().await,
        }
    })
}
