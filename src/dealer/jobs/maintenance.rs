//! Background jobs that do not change any table: store maintenance and metrics gauges.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::telemetry::{Gauges, LogGauges, has_metrics, set_gauges, set_log_source};
use crate::tlog::Status;

const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(30);
const GAUGE_INTERVAL: Duration = Duration::from_secs(15);

/// Runs store maintenance periodically. The first run is immediate, because after a long shutdown the current month has
/// no partition.
pub(super) async fn maintain_store(dealer: Arc<Dealer>) {
    loop {
        if let Err(error) = dealer.store().maintain().await {
            tracing::warn!(%error, "database maintenance failed");
        }
        sleep(MAINTENANCE_INTERVAL).await;
    }
}

/// Updates the gauges for the database, the cache and the log. Returns immediately if metrics are disabled.
pub(super) async fn update_gauges(dealer: Arc<Dealer>) {
    let weak = Arc::downgrade(&dealer);
    set_log_source(move || {
        let dealer = weak.upgrade()?;
        let Status { size, signed_size, lag, is_forked, keys } = dealer.log().status();
        Some(LogGauges { size, signed_size, lag, is_forked, keys: keys as u64, report_lag: dealer.reports.lag() })
    });
    while has_metrics() {
        // Database errors are ignored here, because they are logged elsewhere.
        let in_play = dealer.store().in_play().await.ok();
        let cache = dealer.cache_size();
        set_gauges(Gauges {
            in_play: in_play.map(|in_play| (in_play.hands, in_play.chips)),
            cache_bytes: cache.bytes as u64,
            cache_tables: cache.tables as u64,
        });
        sleep(GAUGE_INTERVAL).await;
    }
}
