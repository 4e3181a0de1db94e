//! Writes the heartbeats of tournament clocks. Also repairs a table's copy of its clock if an outage or a crash left
//! the copy stale.
//!
//! Heartbeats run in a separate loop that never waits for a permit or a table, so heavy load is not mistaken for an
//! outage.

use std::time::Duration;

use futures_util::TryFutureExt;
use tokio::time::sleep;

use crate::dealer::Dealer;
use crate::dealer::command::is_heartbeat_overdue;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::State;
use crate::engine::PlayStatus;
use crate::store::StoreError;
use crate::store::tournaments::StoredClock;

const INTERVAL: Duration = Duration::from_secs(2);

/// No heartbeat is written if another dealer wrote one within this many microseconds.
const MIN_HEARTBEAT_GAP: i64 = 500_000;

/// How often the repair loop checks whether a tournament still needs heartbeats, in rounds of that loop.
const REVIEW_ROUNDS: usize = 15;

#[doc(hidden)]
impl Dealer {
    /// Runs one round of the heartbeat and repair loops. Intended for simulations that schedule the jobs themselves.
    pub async fn maintain_clocks(&self) -> Result<(), DealerError> {
        self.poll_interruptions().await?;
        finish_stop(self, &mut PlayStatus::default()).await?;

        record_heartbeat(&self.state).await?;
        for stored in self.state.clocks.all() {
            Box::pin(repair_clock(self, &stored, true)).await?;
        }
        Ok(())
    }

    /// Loads the active tournament clocks and whether play is stopped, and retries on failure. Without them, a response
    /// could omit a stop, or show a level that has not begun yet because of an outage.
    pub(crate) async fn load_clocks_and_play_status(&self) {
        let state = &self.state;
        while let Err(error) = state.read_active_clocks().and_then(|()| state.read_interruptions(state.now())).await {
            tracing::warn!(%error, "cannot read the tournament clocks, or whether play is stopped");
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
        state.admit_commit(None).await?;
        state.store.parts().clocks.record_heartbeats(now).await?;
        state.read_active_clocks().await?;
    }
    Ok(())
}

/// Periodically repairs stale copies of tournament clocks. Never returns.
pub(super) async fn run_clock_repairs(dealer: &Dealer) {
    dealer.load_clocks_and_play_status().await;
    let mut finished_stop = PlayStatus::default();

    for round in (0..REVIEW_ROUNDS).cycle() {
        if let Err(error) = catch_panic(Box::pin(finish_stop(dealer, &mut finished_stop))).await {
            tracing::warn!(%error, "cannot apply the stop of play to the tournament clocks yet");
        }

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

/// Applies a new stop of play or a lapse to all clocks. No call applies a lapse, and the dealer that stored a stop may
/// have crashed since.
async fn finish_stop(dealer: &Dealer, finished: &mut PlayStatus) -> Result<(), DealerError> {
    let play = dealer.state.interruptions().combined();
    if play.is_stopped() && play != *finished {
        dealer.apply_stop_to_clocks().await?;
        *finished = play;
    }
    Ok(())
}

async fn repair_clock(dealer: &Dealer, stored: &StoredClock, should_review: bool) -> Result<(), DealerError> {
    let now = dealer.state.now();
    let follows_play = stored.clock.follow_play(dealer.state.interruptions().combined(), now) == stored.clock;
    if !stored.is_copied || !follows_play || is_heartbeat_overdue(stored.clock, now) {
        dealer.copy_clock_to_tables(&stored.key).await?;
    }
    if should_review && stored.clock.alive_at.is_some() {
        dealer.stop_unneeded_heartbeats(&stored.key).await?;
    }
    Ok(())
}
