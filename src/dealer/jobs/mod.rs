//! What the dealer does without a request. [`Dealer::run`] starts all of it, except `presence`, which follows the
//! streams of players.

mod clock;
mod keys;
mod presence;
mod takeover;
mod tasks;
mod upkeep;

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
        let mut jobs = JoinSet::new();
        let clock = endless("clock", Arc::clone(&self).run_clock());
        jobs.spawn(async move {
            tokio::select! {
                biased;
                () = closing => {}
                () = clock => {}
            }
        });
        jobs.spawn(endless("watchers", Arc::clone(&self).feed_watchers()));
        jobs.spawn(endless("takeover", takeover::run(Arc::clone(&self))));
        jobs.spawn(endless("maintenance", upkeep::maintain_store(Arc::clone(&self))));
        let log = Arc::clone(&self.log);
        jobs.spawn(endless("log", async move { log.run().await }));
        jobs.spawn(endless("reports", self.reports.clone().run()));
        jobs.spawn(upkeep::measure(Arc::clone(&self)));
        jobs.spawn(keys::report_missing(self));
        jobs.join_all().await;
    }
}

/// Runs a job that must never end.
async fn endless(name: &str, job: impl Future<Output = ()>) {
    job.await;
    panic!("the job `{name}` has ended");
}
