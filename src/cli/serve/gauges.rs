//! Regularly measures the database and the cache for metrics.

use std::sync::Arc;
use std::time::Duration;

use crate::dealer::Dealer;
use crate::telemetry::{Gauges, has_metrics, set_gauges};

/// The time between two measurements.
const ROUND: Duration = Duration::from_secs(15);

/// Measures until the task is stopped. Ends at once if metrics are switched off.
pub(in crate::cli) async fn measure(dealer: Arc<Dealer>) {
    while has_metrics() {
        // If the database does not answer, other code logs the error.
        let in_play = dealer.store().in_play().await.ok();
        let cache = dealer.cache_size();
        set_gauges(Gauges {
            in_play: in_play.map(|in_play| (in_play.hands, in_play.chips)),
            cache_bytes: cache.bytes as u64,
            cache_tables: cache.tables as u64,
        });
        tokio::time::sleep(ROUND).await;
    }
}
