//! Jobs that change no table: maintenance, gauges and the check of keys.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::telemetry::{Gauges, has_metrics, set_gauges};

const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(30);
const GAUGE_INTERVAL: Duration = Duration::from_secs(15);

/// Maintains the store, also at the start: after a long stop, there is no partition for this month.
pub(super) async fn maintain_store(dealer: Arc<Dealer>) {
    loop {
        if let Err(error) = dealer.store().maintain().await {
            tracing::warn!(%error, "the maintenance of the store failed");
        }
        sleep(MAINTENANCE_INTERVAL).await;
    }
}

/// Measures the database and the cache. Ends at once if metrics are off.
pub(super) async fn measure(dealer: Arc<Dealer>) {
    while has_metrics() {
        // If the database does not answer, other code logs the error.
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

/// Logs an error for each missing key that open hands need. The service can run without it.
pub(super) async fn warn_about_missing_keys(dealer: Arc<Dealer>) {
    let needed = match dealer.store().keys_in_use().await {
        Ok(needed) => needed,
        Err(error) => return tracing::warn!(%error, "cannot check which keys the open hands need"),
    };
    for (key, hands) in needed.into_iter().filter(|(key, _)| !dealer.has_key(key)) {
        let key = hex::encode(key);
        tracing::error!(
            key,
            hands,
            "open hands need a key that this dealer does not have: add the key, or void the hands"
        );
    }
}
