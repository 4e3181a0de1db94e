//! Writes the heartbeats of tournament clocks, and repairs tables' copies of a clock that an outage or crash left
//! stale.
//!
//! Heartbeats run in a separate loop that never waits for a permit or a table, so heavy load is not mistaken for an
//! outage.

use std::time::Duration;

use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::dealer::command::is_overdue;
use crate::dealer::error::{DealerError, isolated};
use crate::dealer::state::State;
use crate::store::StoreError;
use crate::store::tournaments::StoredClock;

const INTERVAL: Duration = Duration::from_secs(2);

/// No heartbeat is written if another dealer wrote one within this many microseconds.
const FRESH: i64 = 500_000;

/// The number of rounds between checks of whether a tournament still needs heartbeats.
const REVIEW_ROUNDS: usize = 15;

impl Dealer {
    /// Runs one round of the heartbeat and repair loops. Intended for simulations that schedule the jobs themselves.
    #[doc(hidden)]
    pub async fn maintain_clocks(&self) -> Result<(), DealerError> {
        beat(&self.state).await?;
        for stored in self.state.clocks.all() {
            Box::pin(repair(self, &stored, true)).await?;
        }
        Ok(())
    }

    /// Loads the active tournament clocks, retrying until it succeeds. Without them, a response could show a level that
    /// an outage has postponed.
    pub(crate) async fn load_clocks(&self) {
        while let Err(error) = self.state.read_active_clocks().await {
            tracing::warn!(%error, "cannot read the tournament clocks");
            sleep(INTERVAL).await;
        }
    }
}

/// Periodically writes a heartbeat for the active tournament clocks. Never returns.
pub(super) async fn keep_beating(dealer: &Dealer) {
    loop {
        if let Err(error) = beat(&dealer.state).await {
            tracing::warn!(%error, "cannot write the heartbeat of the tournament clocks");
        }
        sleep(INTERVAL).await;
    }
}

async fn beat(state: &State) -> Result<(), StoreError> {
    state.read_active_clocks().await?;
    let clocks = state.clocks.all();
    let now = clocks.first().and_then(|stored| stored.read_at).unwrap_or_else(|| state.now());
    if clocks.iter().any(|stored| stored.clock.gap(now) > FRESH) {
        state.clock_store()?.beat_clocks(now).await?;
        state.read_active_clocks().await?;
    }
    Ok(())
}

/// Periodically repairs stale copies of tournament clocks. Never returns.
pub(super) async fn keep_repairing(dealer: &Dealer) {
    dealer.load_clocks().await;
    for round in (0..REVIEW_ROUNDS).cycle() {
        for (index, stored) in dealer.state.clocks.all().into_iter().enumerate() {
            let reviews = index % REVIEW_ROUNDS == round;
            let Err(error) = isolated(Box::pin(repair(dealer, &stored, reviews))).await else { continue };
            tracing::warn!(currency = %stored.key.currency, %error, "a table's tournament clock may be out of date");
            if error.is_outage() {
                break;
            }
        }
        sleep(INTERVAL).await;
    }
}

async fn repair(dealer: &Dealer, stored: &StoredClock, reviews: bool) -> Result<(), DealerError> {
    if !stored.is_copied || is_overdue(stored.clock, dealer.state.now()) {
        dealer.spread_clock(&stored.key).await?;
    }
    if reviews && stored.clock.alive_at.is_some() {
        dealer.review_heartbeats(&stored.key).await?;
    }
    Ok(())
}
