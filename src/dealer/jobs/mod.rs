//! The dealer's background jobs. [`Dealer::run_jobs`] starts all of them except `presence`, which is driven by the
//! players' streams.

mod clock;
mod follow;
mod keys;
mod presence;
mod takeover;
mod tournaments;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

pub(super) use presence::PlayerStreams;
pub use presence::Presence;
pub use takeover::IdleHands;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::Dealer;
use crate::engine::Currency;
use crate::store::StoreError;
use crate::telemetry::{Gauges, LogGauges, has_metrics, set_cash_in_play, set_gauges, set_log_source};
use crate::tlog::Status;
use crate::tlog::hold::{Guard, Hold};

impl Dealer {
    /// Runs all background jobs of `razz-dealer serve`, until this future is dropped. They time out players, deal and
    /// settle hands, take over tables after a restart, maintain the database, and update watchers, the log and reports.
    ///
    /// Call it once for each dealer, with or without [`grpc::serve`](crate::grpc::serve). Stop it before the server,
    /// so that nobody is timed out while they cannot connect.
    ///
    /// It returns only if the room is held, as after a restore of the database. Create a new dealer when the hold has
    /// ended.
    ///
    /// # Panics
    /// If a job panics, which stops the other jobs too. The exception is a panic while processing a single table, which
    /// becomes an error for that table.
    pub async fn run_jobs(self: Arc<Dealer>) {
        let jobs = Box::pin(Arc::clone(&self).run_jobs_and_stop_clock(std::future::pending()));
        if let Err(hold) = Box::pin(self.run_unless_held(jobs)).await {
            tracing::error!(cause = hold.label(), error = hold.to_string(), "held");
        }
    }

    /// Makes an embedded dealer obey the hold. `work` begins once the database has been accepted, and is dropped when
    /// the room is held.
    pub(crate) async fn run_unless_held<T>(&self, work: impl Future<Output = T>) -> Result<T, Hold> {
        let guard = self.set_guard(Arc::new(Guard::new(Arc::clone(&self.state.store), None, None)));
        let work_until_held = async {
            let work = async {
                while guard.admit().await.is_err() {
                    sleep(ADMISSION_INTERVAL).await;
                }
                work.await
            };
            tokio::select! {
                biased;
                _ = guard.wait_for_hold() => std::future::pending().await,
                output = work => output,
            }
        };

        // The guard returns only when it has stored a loss that it has proved.
        tokio::select! {
            hold = guard.run() => Err(hold),
            output = work_until_held => Ok(output),
        }
    }

    /// Like [`Dealer::run_jobs`], but the clock job stops as soon as `closing` completes, while the others go on.
    pub(crate) async fn run_jobs_and_stop_clock(self: Arc<Dealer>, closing: impl Future<Output = ()> + Send + 'static) {
        let clock = panic_on_exit("clock", Arc::clone(&self).run_clock());
        let log = Arc::clone(&self.log);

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
            Box::pin(panic_on_exit("maintenance", maintain_store(Arc::clone(&self)))),
            Box::pin(panic_on_exit("log", async move { log.run().await })),
            Box::pin(panic_on_exit("reports", self.reports.clone().run_update_loop())),
            Box::pin(update_gauges(Arc::clone(&self))),
            Box::pin(keys::log_missing_keys(self)),
        ];

        JoinSet::from_iter(jobs).join_all().await;
    }

    /// Runs only the job that updates the reports. Never returns.
    pub(crate) async fn update_reports(&self) {
        Box::pin(self.reports.clone().run_update_loop()).await;
    }
}

/// Runs a job that should never return, and panics if it does.
async fn panic_on_exit(name: &str, job: impl Future<Output = ()>) {
    job.await;
    panic!("background job `{name}` exited unexpectedly");
}

const ADMISSION_INTERVAL: Duration = Duration::from_millis(100);
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(30);
const GAUGE_INTERVAL: Duration = Duration::from_secs(15);

/// Runs store maintenance periodically. The first run is immediate, because after a long shutdown the database may lack
/// a partition for the current month.
async fn maintain_store(dealer: Arc<Dealer>) {
    loop {
        if let Err(error) = dealer.store().maintain().await {
            tracing::warn!(%error, "database maintenance failed");
        }
        sleep(MAINTENANCE_INTERVAL).await;
    }
}

/// Updates the gauges for the database, the cache and the log. Returns immediately if metrics are disabled.
async fn update_gauges(dealer: Arc<Dealer>) {
    let weak = Arc::downgrade(&dealer);
    set_log_source(move || {
        let dealer = weak.upgrade()?;
        let Status { size, signed_size, lag, is_forked, keys } = dealer.log().status();
        Some(LogGauges { size, signed_size, lag, is_forked, keys: keys as u64, report_lag: dealer.reports.lag() })
    });

    while has_metrics() {
        // Database errors are ignored here, because they are logged elsewhere.
        let in_play = dealer.store().in_play().await.ok();
        set_cash_in_play(read_cash_in_play(&dealer).await.ok().as_deref(), Currency::DEFAULT_LABEL);
        let cache = dealer.cache_size();
        set_gauges(Gauges {
            in_play: in_play.map(|in_play| (in_play.hands, in_play.chips)),
            seats: in_play.map(|in_play| in_play.seats),
            cache_bytes: cache.bytes as u64,
            cache_tables: cache.tables as u64,
        });
        sleep(GAUGE_INTERVAL).await;
    }
}

/// Returns the label and the chips in play of each cash currency that has an open hand or is declared. The declared
/// ones come first, because the number of labels is limited.
async fn read_cash_in_play(dealer: &Dealer) -> Result<Vec<(String, u64)>, StoreError> {
    let store = dealer.store().parts().currencies;
    let in_play = BTreeMap::from_iter(store.chips_in_play().await?);
    let wanted = in_play.keys().filter_map(|name| Currency::new(name)).chain(dealer.catalogue.declared().clone());

    let mut cash = dealer.catalogue.list(store, wanted.collect()).await?;
    cash.retain(|found| !found.is_tournament);
    cash.sort_by_key(|found| !found.is_declared);
    let names = cash.iter().map(|found| found.currency.as_str());
    Ok(names.map(|name| (Currency::label(name).to_owned(), in_play.get(name).copied().unwrap_or_default())).collect())
}
