//! Shows the progress of a long task on standard error: as a bar on a terminal, and as an occasional line in a
//! service's log. Anywhere else it is left out, because cron mails all output.

use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;

use indicatif::{HumanDuration, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use parking_lot::Mutex;
use tokio::task::JoinSet;

use crate::cli::output::warn;
use crate::os;

/// The delay before the first progress line. The delay doubles after each line, up to `MAX_INTERVAL`, so that a long
/// run does not flood a log.
const FIRST_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_mins(1);

#[derive(Clone)]
pub(super) struct ProgressMeter {
    bar: ProgressBar,
    /// The time left, as estimated at the last progress. The bar's own estimate grows without limit during a pause.
    left: Arc<Mutex<Duration>>,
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
        let style = ProgressStyle::with_template(&format!("{{bar:40}} {{pos}} {total}, {{elapsed}}{{left}}"));
        let left = Arc::<Mutex<Duration>>::default();
        let shown = Arc::clone(&left);
        let write_time_left = move |state: &ProgressState, line: &mut dyn Write| {
            _ = line.write_str(&describe_time_left(state.pos(), state.len().unwrap_or(0), *shown.lock()));
        };
        let style = style.unwrap_or_else(|_| ProgressStyle::default_bar()).with_key("left", write_time_left);
        ProgressMeter { bar: bar.with_style(style), left, verb, total }
    }

    pub fn set_progress(&self, done: u64, total: u64) {
        self.bar.set_length(total);
        self.bar.set_position(done);
        let left = self.bar.eta();
        *self.left.lock() = left;
    }

    /// Prints a warning above the bar.
    pub fn warn(&self, text: &str) {
        self.bar.suspend(|| warn(text));
    }

    /// Awaits `work`, and shows its progress in the meantime. That is a task of its own, because `work` may block.
    pub async fn show_during<T>(&self, work: impl Future<Output = T>) -> T {
        let mut display = JoinSet::new();
        display.spawn(self.clone().show_forever());
        let done = work.await;
        display.shutdown().await;
        self.bar.finish_and_clear();
        done
    }

    async fn show_forever(self) {
        let mut interval = FIRST_INTERVAL;
        loop {
            tokio::time::sleep(interval).await;
            if self.bar.is_hidden() && is_stderr_a_service_log() {
                let (done, length) = (self.bar.position(), self.bar.length().unwrap_or(0));
                let total = self.total.replace("{len}", &length.to_string());
                let left = describe_time_left(done, length, *self.left.lock());
                warn(&format!("{} {done} {total}{left}", self.verb));
                interval = MAX_INTERVAL.min(2 * interval);
            } else {
                self.bar.tick();
            }
        }
    }
}

/// Returns the words that end a line of progress, or nothing if there is no estimate.
fn describe_time_left(done: u64, total: u64, estimate: Duration) -> String {
    if (1..total).contains(&done) { format!(", about {} left", HumanDuration(estimate)) } else { String::new() }
}

/// Whether standard error goes to systemd's journal, or to the log of a pod in Kubernetes.
fn is_stderr_a_service_log() -> bool {
    os::is_journal(&std::io::stderr()) || std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}
