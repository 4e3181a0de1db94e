//! Handles the signals that stop a command: SIGINT (Ctrl-C), SIGTERM and SIGHUP (a closed terminal).

use std::time::Duration;
use std::{process, thread};

use tokio::sync::oneshot;

use crate::os::{self, Signal, SignalListener};

/// How long a command may take to clean up after a signal.
const CLEAN_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs a command until it finishes or a signal arrives. A signal drops the command's future, which removes its
/// temporary files. The process then exits with the conventional code: 129 for SIGHUP, 130 for SIGINT, 143 for SIGTERM.
///
/// # Errors
/// If the command fails, or the signal handlers cannot be installed.
pub async fn run_until_signal(command: impl Future<Output = anyhow::Result<u8>>) -> anyhow::Result<u8> {
    let wait_for_signal = os::handle_exit_signals()?;
    os::handle_file_size_limit()?;

    let (sender, signalled) = oneshot::channel();
    // Wait for signals on a dedicated thread, because the other threads may be blocked, for example writing to a full
    // pipe.
    thread::spawn(move || {
        let Some(signal) = wait_for_signal() else { return };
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

/// Under systemd, makes SIGHUP only call `log`. Operators send it to reload a service, and systemd takes a death by it
/// for a clean end. Elsewhere it means a closed terminal, and still ends the process.
pub(super) fn ignore_hangup_in_service(log: fn(&str)) -> std::io::Result<()> {
    if os::is_service() {
        let mut hangup = SignalListener::new(Signal::Hangup)?;
        tokio::spawn(async move {
            loop {
                hangup.receive().await;
                log("SIGHUP is ignored: restart this service to apply new settings");
            }
        });
    }
    Ok(())
}

/// Returns a future that completes when the process receives SIGINT or SIGTERM.
pub(super) fn stop_signal() -> std::io::Result<impl Future<Output = ()> + Send + 'static> {
    let mut interrupt = SignalListener::new(Signal::Interrupt)?;
    let mut terminate = SignalListener::new(Signal::Terminate)?;
    Ok(async move {
        tokio::select! {
            () = interrupt.receive() => {}
            () = terminate.receive() => {}
        }
    })
}
