//! Waits for other sessions' transactions, and warns when a wait takes long.

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::pool::Pool;
use crate::store::interface::StoreError;
use crate::world::Stopwatch;

/// How long a command waits before it logs the reason for the wait.
const NOTICE_AFTER: Duration = Duration::from_secs(2);

/// The minimum and maximum time between polls. Most transactions take a few milliseconds.
const POLL_INTERVAL: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(200));

/// Runs `work`, and logs `notice` as a warning if it takes longer than `NOTICE_AFTER`.
pub(crate) async fn warn_if_slow<T>(notice: &str, work: impl Future<Output = T>) -> T {
    let mut work = pin!(work);
    if let Ok(result) = timeout(NOTICE_AFTER, &mut work).await {
        return result;
    }
    tracing::warn!("{notice}");
    work.await
}

/// Waits for all transactions that may currently be writing to the SQL table `table`. Any later writer sees what was
/// committed before this call, because a statement locks the table before taking its snapshot.
///
/// On a standby, waits for the deals and hand ends whose start has been replayed.
pub(crate) async fn wait_for_writers(pool: &Arc<Pool>, table: &'static str) -> Result<(), StoreError> {
    let waiting = Stopwatch::start();
    let mut pending = current_writers(pool, table).await?;
    let mut has_warned = false;
    while let Some((_, hint)) = pending.first() {
        if waiting.elapsed() > NOTICE_AFTER && !std::mem::replace(&mut has_warned, true) {
            tracing::warn!("waiting for a transaction that writes to the table `{table}`: {hint}");
        }
        sleep((waiting.elapsed() / 10).clamp(POLL_INTERVAL.0, POLL_INTERVAL.1)).await;
        let now = current_writers(pool, table).await?;
        pending.retain(|transaction| now.contains(transaction));
    }
    Ok(())
}

async fn current_writers(pool: &Arc<Pool>, table: &'static str) -> Result<BTreeSet<(String, String)>, StoreError> {
    Ok(pool.read(|| sqlx::query_as(include_str!("sql/writers.sql")).bind(table)).await?.into_iter().collect())
}
