//! The signals that end a command: Ctrl-C (SIGINT), SIGTERM, and a closed terminal (SIGHUP).

use std::time::Duration;
use std::{process, thread};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

/// How long a command may take to clean up.
const CLEAN_UP: Duration = Duration::from_secs(1);

/// Runs a command until it ends or a signal arrives. A signal drops the command, which removes its temporary files.
/// Then the process ends with the usual exit code: 129 for SIGHUP, 130 for SIGINT, 143 for SIGTERM.
///
/// # Errors
/// The error of the command, or of the operating system if signals cannot be received.
pub async fn run_until_signal(command: impl Future<Output = anyhow::Result<u8>>) -> anyhow::Result<u8> {
    let mut signals = Signals::new([SIGHUP, SIGINT, SIGTERM])?;
    let (sender, signalled) = oneshot::channel();
    // A thread of its own waits for signals. The other threads may be blocked, for example when nobody reads the
    // output.
    thread::spawn(move || {
        let Some(signal) = signals.forever().next() else { return };
        let code = 128 + signal;
        if sender.send(code).is_ok() {
            thread::sleep(CLEAN_UP);
            process::exit(code);
        }
    });
    tokio::select! {
        ended = command => ended,
        // The command is dropped before this line runs.
        Ok(code) = signalled => process::exit(code),
    }
}

/// Ends when the process gets SIGINT or SIGTERM.
pub(super) fn stop_signal() -> std::io::Result<impl Future<Output = ()> + Send + 'static> {
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
        }
    })
}
