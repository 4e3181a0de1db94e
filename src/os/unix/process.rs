//! The process's limits, signals and terminal.

use std::io::{self, IsTerminal};
use std::sync::Arc;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcgetwinsize, tcsetattr};
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGTSTP, SIGWINCH, SIGXFSZ};
use signal_hook::iterator::Signals;
use tokio::signal::unix::{self, SignalKind};

use crate::os::Signal;

/// A warning about the protections that a dealer lacks on this system.
pub const MISSING_PROTECTIONS: Option<&str> = None;
/// The keys that end standard input in a terminal.
pub const END_OF_INPUT_KEYS: &str = "Ctrl-D";

/// Keeps keys out of core dumps. On Linux, also hides them from other processes of the same user.
pub fn disable_core_dumps() -> io::Result<()> {
    setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) })?;

    // If core dumps are piped to a program, Linux ignores the size limit and checks only the dumpable flag.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)?;
    Ok(())
}

/// Raises the limit on open files as far as the system allows, and returns it. Returns `None` if there is no limit.
pub fn raise_open_file_limit() -> Option<u64> {
    let limit = getrlimit(Resource::Nofile);
    // Ignore errors and keep the old limit, because some systems reject the maximum that they report.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
    getrlimit(Resource::Nofile).current
}

/// Makes a write past the file size limit return an error, instead of killing the process.
pub fn handle_file_size_limit() -> io::Result<()> {
    signal_hook::flag::register(SIGXFSZ, Arc::default()).map(drop)
}

/// Returns the login name of the current user, or the UID if no name is set, as is common in containers.
pub fn login_name() -> String {
    let from_env =
        ["USER", "LOGNAME"].into_iter().find_map(|name| std::env::var(name).ok().filter(|value| !value.is_empty()));
    from_env.unwrap_or_else(|| format!("uid {}", rustix::process::getuid().as_raw()))
}

/// Returns the name or the file of the system's time zone, in the form of the variable `TZ`.
pub fn time_zone_setting() -> String {
    "/etc/localtime".to_owned()
}

/// Receives one kind of signal.
pub struct SignalListener(Option<unix::Signal>);

impl SignalListener {
    pub fn new(signal: Signal) -> io::Result<SignalListener> {
        let number = match signal {
            Signal::Interrupt => SIGINT,
            Signal::Terminate => SIGTERM,
            Signal::Hangup if is_hangup_ignored() => return Ok(SignalListener(None)),
            Signal::Hangup => SIGHUP,
            Signal::Resize => SIGWINCH,
            Signal::Suspend => SIGTSTP,
        };
        Ok(SignalListener(Some(unix::signal(SignalKind::from_raw(number))?)))
    }

    pub async fn receive(&mut self) {
        match &mut self.0 {
            Some(signal) => _ = signal.recv().await,
            None => std::future::pending().await,
        }
    }
}

/// Handles `Interrupt`, `Terminate` and `Hangup`. The returned function blocks until one of them arrives, and returns
/// its Unix number. It works even if all threads of the runtime are blocked.
pub fn handle_exit_signals() -> io::Result<impl FnOnce() -> Option<i32> + Send> {
    let mut signals = Signals::new([SIGINT, SIGTERM].into_iter().chain((!is_hangup_ignored()).then_some(SIGHUP)))?;
    Ok(move || signals.forever().next())
}

/// Returns whether the process was started with SIGHUP ignored, as by `nohup`. Only Linux reports this. On other
/// systems, returns `true` if standard error is not a terminal, because `nohup` redirects it.
fn is_hangup_ignored() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| u128::from_str_radix(line.strip_prefix("SigIgn:")?.trim(), 16).ok());
    mask.map_or_else(|| !io::stderr().is_terminal(), |mask| mask & (1 << (SIGHUP - 1)) != 0)
}

/// Suspends the process as Ctrl-Z does, and returns when the process is resumed.
pub fn suspend_process() -> io::Result<()> {
    signal_hook::low_level::emulate_default_handler(SIGTSTP)
}

/// Prepares an output stream for ANSI escape sequences. Returns `false` if it is not a terminal that supports them.
pub fn enable_ansi(stream: &impl IsTerminal) -> bool {
    stream.is_terminal()
}

/// Returns the columns and rows of the terminal on standard output.
pub fn terminal_size() -> Option<(usize, usize)> {
    tcgetwinsize(io::stdout()).ok().map(|size| (size.ws_col.into(), size.ws_row.into()))
}

/// The original settings of the terminal on standard input.
pub struct InputSettings(Termios);

impl InputSettings {
    /// Returns `None` if standard input is not a terminal.
    pub fn read() -> Option<InputSettings> {
        tcgetattr(io::stdin()).ok().map(InputSettings)
    }

    /// Stops the terminal from showing typed characters.
    pub fn disable_echo(&self) -> io::Result<()> {
        let mut quiet = self.0.clone();
        quiet.local_modes.remove(LocalModes::ECHO);
        Ok(tcsetattr(io::stdin(), OptionalActions::Now, &quiet)?)
    }

    pub fn restore(&self) -> io::Result<()> {
        Ok(tcsetattr(io::stdin(), OptionalActions::Now, &self.0)?)
    }
}
