//! The process's limits, signals and console.

#![expect(clippy::unnecessary_wraps, reason = "the signatures are those of `unix`")]

use std::io::{self, IsTerminal};
use std::os::windows::io::AsHandle;

use jiff::tz::TimeZone;
use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};
use winapi_util::{HandleRef, console};

use crate::os::{Signal, user_name};

pub const MISSING_PROTECTIONS: Option<&str> = Some(
    "use Linux for production. On Windows, crash dumps and your other programs can read the keys from the dealer's \
     memory, and SQLite's -wal file has the permissions of its folder",
);
pub const END_OF_INPUT_KEYS: &str = "Ctrl-Z and Enter";

const ENABLE_ECHO_INPUT: u32 = 4;
const ENABLE_VIRTUAL_TERMINAL_PROCESSING: u32 = 4;

/// Does nothing, because crash dumps are a setting of the machine. [`MISSING_PROTECTIONS`] warns about that.
pub fn disable_core_dumps() -> io::Result<()> {
    Ok(())
}

pub fn raise_open_file_limit() -> Option<u64> {
    None
}

/// Windows has no such limit.
pub fn handle_file_size_limit() -> io::Result<()> {
    Ok(())
}

pub fn login_name() -> String {
    user_name().unwrap_or_default()
}

pub fn time_zone_setting() -> String {
    TimeZone::system().iana_name().unwrap_or("the setting of Windows").to_owned()
}

pub enum SignalListener {
    Interrupt(CtrlC),
    Terminate(CtrlBreak),
    Hangup(CtrlClose),
    Never,
}

impl SignalListener {
    pub fn new(signal: Signal) -> io::Result<SignalListener> {
        Ok(match signal {
            Signal::Interrupt => SignalListener::Interrupt(ctrl_c()?),
            Signal::Terminate => SignalListener::Terminate(ctrl_break()?),
            Signal::Hangup => SignalListener::Hangup(ctrl_close()?),
            Signal::Resize | Signal::Suspend => SignalListener::Never,
        })
    }

    pub async fn receive(&mut self) {
        match self {
            SignalListener::Interrupt(signal) => _ = signal.recv().await,
            SignalListener::Terminate(signal) => _ = signal.recv().await,
            SignalListener::Hangup(signal) => _ = signal.recv().await,
            SignalListener::Never => std::future::pending().await,
        }
    }
}

pub fn handle_exit_signals() -> io::Result<impl FnOnce() -> Option<i32> + Send> {
    let (mut hangup, mut interrupt, mut terminate) = (ctrl_close()?, ctrl_c()?, ctrl_break()?);
    let first = async move {
        tokio::select! {
            _ = hangup.recv() => Some(1),
            _ = interrupt.recv() => Some(2),
            _ = terminate.recv() => Some(15),
        }
    };

    // Windows delivers these signals on a thread of its own, so no worker of the runtime is needed.
    let runtime = tokio::runtime::Handle::current();
    Ok(move || runtime.block_on(first))
}

pub fn suspend_process() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

pub fn enable_ansi(stream: &(impl IsTerminal + AsHandle)) -> bool {
    let Ok(output) = stream.as_handle().try_clone_to_owned().map(std::fs::File::from) else { return false };
    match console::mode(&output) {
        Ok(mode) => console::set_mode(&output, mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING).is_ok(),
        // The terminal of Git Bash is not a console, and always supports the sequences.
        Err(_) => stream.is_terminal(),
    }
}

pub fn terminal_size() -> Option<(usize, usize)> {
    let window = console::screen_buffer_info(HandleRef::stdout()).ok()?.window_rect();
    usize::try_from(window.right - window.left + 1).ok().zip(usize::try_from(window.bottom - window.top + 1).ok())
}

pub struct InputSettings(u32);

impl InputSettings {
    pub fn read() -> Option<InputSettings> {
        console::mode(HandleRef::stdin()).ok().map(InputSettings)
    }

    pub fn disable_echo(&self) -> io::Result<()> {
        console::set_mode(HandleRef::stdin(), self.0 & !ENABLE_ECHO_INPUT)
    }

    pub fn restore(&self) -> io::Result<()> {
        console::set_mode(HandleRef::stdin(), self.0)
    }
}
