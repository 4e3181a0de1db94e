//! Writes the heartbeats of tournament clocks. Also repairs a table's copy of its clock if an outage or a crash left
//! the copy stale.
//!
//! Heartbeats run in a separate loop that never waits for a permit or a table, so heavy load is not mistaken for an
//! outage.

use std::time::Duration;

use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::dealer::command::is_heartbeat_overdue;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::State;
use crate::store::StoreError;
use crate::store::tournaments::StoredClock;

const INTERVAL: Duration = Duration::from_secs(2);

/// No heartbeat is written if another dealer wrote one within this many microseconds.
const MIN_HEARTBEAT_GAP: i64 = 500_000;

/// How often the repair loop checks whether a tournament still needs heartbeats, in rounds of that loop.
const REVIEW_ROUNDS: usize = 15;

impl Dealer {
    /// Runs one round of the heartbeat and repair loops. Intended for simulations that schedule the jobs themselves.
    #[doc(hidden)]
    pub async fn maintain_clocks(&self) -> Result<(), DealerError> {
        record_heartbeat(&self.state).await?;
        for stored in self.state.clocks.all() {
            Box::pin(repair_clock(self, &stored, true)).await?;
        }
        Ok(())
    }

    /// Loads the active tournament clocks, and retries on failure. Without the clocks, a response could show a level
    /// that has not begun yet because of an outage.
    pub(crate) async fn load_clocks(&self) {
        while let Err(error) = self.state.read_active_clocks().await {
            tracing::warn!(%error, "cannot read the tournament clocks");
            sleep(INTERVAL).await;
        }
    }
}

/// Periodically writes a heartbeat for the active tournament clocks. Never returns.
pub(super) async fn run_heartbeats(dealer: &Dealer) {
    loop {
        if let Err(error) = record_heartbeat(&dealer.state).await {
            tracing::warn!(%error, "cannot write the heartbeat of the tournament clocks");
        }
        sleep(INTERVAL).await;
    }
}

async fn record_heartbeat(state: &State) -> Result<(), StoreError> {
    state.read_active_clocks().await?;
    let clocks = state.clocks.all();
    let now = clocks.first().and_then(|stored| stored.read_at).unwrap_or_else(|| state.now());
    if clocks.iter().any(|stored| stored.clock.time_since_heartbeat(now) > MIN_HEARTBEAT_GAP) {
        state.clock_store()?.record_heartbeats(now).await?;
        state.read_active_clocks().await?;
    }
    Ok(())
}

/// Periodically repairs stale copies of tournament clocks. Never returns.
pub(super) async fn run_clock_repairs(dealer: &Dealer) {
    dealer.load_clocks().await;
    for round in (0..REVIEW_ROUNDS).cycle() {
        for (index, stored) in dealer.state.clocks.all().into_iter().enumerate() {
            let should_review = index % REVIEW_ROUNDS == round;
            let Err(error) = catch_panic(Box::pin(repair_clock(dealer, &stored, should_review))).await else {
                continue;
            };
            tracing::warn!(currency = %stored.key.currency, %error, "a table's tournament clock may be out of date");
            if error.is_outage() {
                break;
            }
        }
        sleep(INTERVAL).await;
    }
}

async fn repair_clock(dealer: &Dealer, stored: &StoredClock, should_review: bool) -> Result<(), DealerError> {
    if !stored.is_copied || is_heartbeat_overdue(stored.clock, dealer.state.now()) {
        dealer.copy_clock_to_tables(&stored.key).await?;
    }
    if should_review && stored.clock.alive_at.is_some() {
        dealer.stop_unneeded_heartbeats(&stored.key).await?;
    }
    Ok(())
}
