//! Shows the progress of a long task on standard error: as a bar on a terminal, and as an occasional line in a
//! service's log. Anywhere else it is left out, because cron mails all output.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::cli::output::warn;
use crate::os;

/// The delay before the first progress line. The delay doubles after each line, up to `MAX_INTERVAL`, so that a long
/// run does not flood a log.
const FIRST_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_mins(1);

pub(super) struct ProgressMeter {
    bar: ProgressBar,
    /// What is done to the items, such as "checked".
    verb: &'static str,
    /// What follows the number of items that are done, with `{len}` for the total.
    total: &'static str,
}

impl ProgressMeter {
    /// Creates the meter of an audit.
    pub fn new() -> ProgressMeter {
        ProgressMeter::with_words("checked", "of about {len} records")
    }

    pub fn with_words(verb: &'static str, total: &'static str) -> ProgressMeter {
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
        let style = ProgressStyle::with_template(&format!("{{bar:40}} {{pos}} {total}, {{elapsed}}"));
        ProgressMeter { bar: bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar())), verb, total }
    }

    pub fn set_progress(&self, done: u64, total: u64) {
        self.bar.set_length(total);
        self.bar.set_position(done);
    }

    /// Prints a warning above the bar.
    pub fn warn(&self, text: &str) {
        self.bar.suspend(|| warn(text));
    }

    /// Awaits `work`, and shows its progress in the meantime.
    pub async fn show_during<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        let mut interval = FIRST_INTERVAL;
        loop {
            match tokio::time::timeout(interval, &mut work).await {
                Ok(done) => {
                    self.bar.finish_and_clear();
                    return done;
                }
                Err(_) if self.bar.is_hidden() && is_stderr_a_service_log() => {
                    let total = self.total.replace("{len}", &self.bar.length().unwrap_or(0).to_string());
                    warn(&format!("{} {} {total}", self.verb, self.bar.position()));
                    interval = MAX_INTERVAL.min(2 * interval);
                }
                Err(_) => self.bar.tick(),
            }
        }
    }
}

/// Whether standard error goes to systemd's journal, or to the log of a pod in Kubernetes.
fn is_stderr_a_service_log() -> bool {
    os::is_journal(&std::io::stderr()) || std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}
