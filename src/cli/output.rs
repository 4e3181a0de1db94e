//! Prints the output, warnings and errors of commands.

use std::fmt;
use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::Once;
use std::sync::atomic::{AtomicBool, Ordering};

use tracing::Level;
use tracing::instrument::WithSubscriber;
use tracing_subscriber::fmt::format::debug_fn;

use super::exit::{RewordedError, exit_code};
use crate::client::status_message;
use crate::telemetry::{StderrLines, flush_stderr, write_to_stderr};
use crate::text::escape_line;

/// Whether a write to standard output has failed for a reason other than a closed pipe.
pub(super) static OUTPUT_FAILED: AtomicBool = AtomicBool::new(false);

/// Prints a line to standard output. A closed pipe, as with `| head`, is not an error, and the command continues. Any
/// other write failure, such as a full disk, makes the exit code 3.
pub(super) fn print(line: fmt::Arguments<'_>) {
    write(format_args!("{line}\n"));
}

/// Like [`print()`], but without a trailing newline. Returns whether the text was written.
pub(super) fn write(text: fmt::Arguments<'_>) -> bool {
    let Err(error) = std::io::stdout().write_fmt(text) else { return true };
    if error.kind() != ErrorKind::BrokenPipe && !OUTPUT_FAILED.swap(true, Ordering::Relaxed) {
        warn(&format!("the output cannot be written: {error}"));
    }
    false
}

/// Prints a line to standard error. The line is escaped, so it may contain untrusted text.
pub(super) fn warn(line: &str) {
    write_to_stderr(Level::WARN, &format!("razz-dealer: {}\n", escape_line(line)));
}

/// Like [`warn`], but only at a terminal. Use it for what a correct command would print too, because cron mails all
/// output.
pub(super) fn advise(line: &str) {
    if std::io::stderr().is_terminal() {
        warn(line);
    }
}

/// Warns of a sum that has reached the limit of the API, once for the whole command.
pub(super) fn warn_if_capped(is_capped: bool) {
    static WARNING: Once = Once::new();
    if is_capped {
        WARNING.call_once(|| warn("warning: a sum is capped at the limit of 64 bits, so the true sum may be larger"));
    }
}

/// Like [`warn`], but systemd's journal files the line as an error.
pub(super) fn alert(line: &str) {
    write_to_stderr(Level::ERROR, &format!("razz-dealer: {}\n", escape_line(line)));
}

/// Prints the error that has ended a command. After a server, this waits only briefly for a full pipe.
pub fn print_final_error(error: &anyhow::Error) {
    write_to_stderr(Level::ERROR, &format!("razz-dealer: {}\n", format_error_chain(error)));
    flush_stderr();
}

/// Formats an error and its causes for the user. For a gRPC status, only the message is shown.
pub fn format_error_chain(error: &anyhow::Error) -> String {
    let words = error.chain().map(|cause| match status_message(cause) {
        Some(description) => escape_line(&description).into_owned(),
        None if cause.is::<RewordedError>() => cause.to_string(),
        // Our own errors can span several lines. Indent the continuation lines, so that they do not look like separate
        // messages.
        None => cause.to_string().split('\n').map(escape_line).collect::<Vec<_>>().join("\n  "),
    });
    words.collect::<Vec<_>>().join(": ")
}

/// Replaces an error's message, but keeps its exit code. The caller must escape any untrusted text.
pub(super) fn replace_error_message(error: &anyhow::Error, message: String) -> anyhow::Error {
    RewordedError { message, code: exit_code(error) }.into()
}

/// Prints any warnings that `work` logs, such as why it is waiting. Without this, only `serve`, `console` and `sandbox`
/// print log lines.
pub(super) fn with_warnings_printed<T>(work: impl Future<Output = T>) -> impl Future<Output = T> {
    let fields = debug_fn(|line, field, value| match field.name() {
        "message" => write!(line, "razz-dealer: warning: {value:?}"),
        name => write!(line, " {name}={value:?}"),
    });
    let lines = tracing_subscriber::fmt().without_time().with_level(false).with_target(false).fmt_fields(fields);
    work.with_subscriber(lines.with_writer(StderrLines { is_json: false }).with_env_filter("razz_dealer=warn").finish())
}
