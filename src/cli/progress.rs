//! Shows the progress of a check on standard error: as a bar on a terminal, and as an occasional line in a service's
//! log. Anywhere else it is left out, because cron mails all output.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::cli::output::warn;
use crate::os;

/// The delay before the first progress line. The delay doubles after each line, up to `MAX_INTERVAL`, so that a long
/// run does not flood a log.
const FIRST_INTERVAL: Duration = Duration::from_secs(2);
const MAX_INTERVAL: Duration = Duration::from_mins(1);

pub(super) struct ProgressMeter(ProgressBar);

impl ProgressMeter {
    pub fn new() -> ProgressMeter {
        let bar = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
        let style = ProgressStyle::with_template("{bar:40} {pos} of about {len} records, {elapsed}");
        ProgressMeter(bar.with_style(style.unwrap_or_else(|_| ProgressStyle::default_bar())))
    }

    pub fn set_progress(&self, records: u64, total: u64) {
        self.0.set_length(total);
        self.0.set_position(records);
    }

    /// Awaits `work`, and shows its progress in the meantime.
    pub async fn show_during<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        let mut interval = FIRST_INTERVAL;
        loop {
            match tokio::time::timeout(interval, &mut work).await {
                Ok(done) => {
                    self.0.finish_and_clear();
                    return done;
                }
                Err(_) if self.0.is_hidden() && is_stderr_a_service_log() => {
                    warn(&format!("checked {} of about {} records", self.0.position(), self.0.length().unwrap_or(0)));
                    interval = MAX_INTERVAL.min(2 * interval);
                }
                Err(_) => self.0.tick(),
            }
        }
    }
}

/// Whether standard error goes to systemd's journal, or to the log of a pod in Kubernetes.
fn is_stderr_a_service_log() -> bool {
    os::is_journal(&std::io::stderr()) || std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
}
