//! Marks lines with their priority if they go to systemd's journal, which otherwise files all of them as `info`.

use std::borrow::Cow;
use std::io;
use std::sync::LazyLock;

use tracing::Level;

use crate::os;

static IS_STDERR_JOURNAL: LazyLock<bool> = LazyLock::new(|| os::is_journal(&io::stderr()));
static IS_STDOUT_JOURNAL: LazyLock<bool> = LazyLock::new(|| os::is_journal(&io::stdout()));

/// Returns the text to write to standard error.
pub(super) fn mark_for_stderr(level: Level, text: &str) -> Cow<'_, str> {
    if *IS_STDERR_JOURNAL { add_priority(level, text).into() } else { text.into() }
}

/// Returns the text to write to standard output.
pub(crate) fn mark_for_stdout(level: Level, text: &str) -> Cow<'_, str> {
    if *IS_STDOUT_JOURNAL { add_priority(level, text).into() } else { text.into() }
}

/// The journal makes an entry of each line, so each needs the prefix. The numbers are those of syslog.
fn add_priority(level: Level, text: &str) -> String {
    let prefix = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    text.split_inclusive('\n').flat_map(|line| [prefix, line]).collect()
}
