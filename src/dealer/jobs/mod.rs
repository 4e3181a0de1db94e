//! What the dealer does without a request. [`Dealer::run`] starts all of it, except `presence`, which follows the
//! streams of players.

mod clock;
mod follow;
mod keys;
mod presence;
mod takeover;
mod tasks;
mod tournaments;
mod upkeep;

use std::pin::Pin;
use std::sync::Arc;

use tokio::task::JoinSet;

pub(super) use presence::PlayerStreams;
pub use presence::Presence;
pub use takeover::{IdleHands, Round};

use super::Dealer;

impl Dealer {
    /// Runs all background jobs until this future is dropped. The clock stops earlier, when `closing` ends: players
    /// cannot connect any more then, so nobody may be timed out.
    ///
    /// # Panics
    /// If a job panics, or if one ends that must not. A panic in the work for a single table is only an error there.
    pub(crate) async fn run(self: Arc<Dealer>, closing: impl Future<Output = ()> + Send + 'static) {
        let (clock, log) = (endless("clock", Arc::clone(&self).run_clock()), Arc::clone(&self.log));
        // Boxed, because tokio's code for a task is compiled again for each type of future.
        let jobs: [Pin<Box<dyn Future<Output = ()> + Send>>; _] = [
            Box::pin(async move {
                tokio::select! {
                    biased;
                    () = closing => {}
                    () = clock => {}
                }
            }),
            Box::pin(endless("watchers", Arc::clone(&self).feed_watchers())),
            Box::pin(endless("takeover", takeover::run(Arc::clone(&self)))),
            Box::pin(endless("maintenance", upkeep::maintain_store(Arc::clone(&self)))),
            Box::pin(endless("log", async move { log.run().await })),
            Box::pin(endless("reports", self.reports.clone().run())),
            Box::pin(upkeep::measure(Arc::clone(&self))),
            Box::pin(keys::report_missing(self)),
        ];
        JoinSet::from_iter(jobs).join_all().await;
    }

    /// Only the job of the reports. It never ends.
    pub(crate) async fn update_reports(&self) {
        Box::pin(self.reports.clone().run()).await;
    }
}

/// Runs a job that must never end.
async fn endless(name: &str, job: impl Future<Output = ()>) {
    job.await;
    panic!("the job `{name}` has ended");
}
