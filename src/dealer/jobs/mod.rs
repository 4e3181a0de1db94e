//! The dealer's background jobs. [`Dealer::run`] starts all of them except `presence`, which is driven by the players'
//! streams.

mod clock;
mod follow;
mod keys;
mod maintenance;
mod presence;
mod takeover;
mod tasks;
mod tournaments;

use std::pin::Pin;
use std::sync::Arc;

use tokio::task::JoinSet;

pub(super) use presence::PlayerStreams;
pub use presence::Presence;
pub use takeover::{IdleHands, Round};

use super::Dealer;

impl Dealer {
    /// Runs all background jobs until this future is dropped. The clock job stops as soon as `closing` completes,
    /// because players can no longer connect at that point and must not be timed out.
    ///
    /// # Panics
    /// If a job panics, or if a job that should run forever returns. A panic while processing a single table is only
    /// treated as an error for that table.
    pub(crate) async fn run(self: Arc<Dealer>, closing: impl Future<Output = ()> + Send + 'static) {
        let (clock, log) = (panic_on_exit("clock", Arc::clone(&self).run_clock()), Arc::clone(&self.log));
        // The jobs are boxed because tokio's task code is compiled once for each future type.
        let jobs: [Pin<Box<dyn Future<Output = ()> + Send>>; _] = [
            Box::pin(async move {
                tokio::select! {
                    biased;
                    () = closing => {}
                    () = clock => {}
                }
            }),
            Box::pin(panic_on_exit("watchers", Arc::clone(&self).feed_watchers())),
            Box::pin(panic_on_exit("takeover", takeover::run(Arc::clone(&self)))),
            Box::pin(panic_on_exit("maintenance", maintenance::maintain_store(Arc::clone(&self)))),
            Box::pin(panic_on_exit("log", async move { log.run().await })),
            Box::pin(panic_on_exit("reports", self.reports.clone().run())),
            Box::pin(maintenance::update_gauges(Arc::clone(&self))),
            Box::pin(keys::log_missing_keys(self)),
        ];
        JoinSet::from_iter(jobs).join_all().await;
    }

    /// Runs only the job that updates the reports. Never returns.
    pub(crate) async fn update_reports(&self) {
        Box::pin(self.reports.clone().run()).await;
    }
}

/// Runs a job that should never return, and panics if it does.
async fn panic_on_exit(name: &str, job: impl Future<Output = ()>) {
    job.await;
    panic!("background job `{name}` exited unexpectedly");
}
