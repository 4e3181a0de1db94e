//! Detects the outages of a shared database that only other dealers would notice (R40).
//!
//! The dealer that holds a turn's timer may write nothing during that turn, while another dealer fails the player's
//! call. Reads do not reveal this, because they work on a server that is read-only or has lost its synchronous standby.
//! So a dealer makes empty commits while it holds a turn's timer, and one more before it ends a turn.

use parking_lot::Mutex;

use super::State;
use super::table::CachedTable;
use crate::record::Micros;
use crate::store::StoreError;

/// A probe that takes longer than this many microseconds counts as an outage. With one probe a second, that detects
/// every stall of two seconds, which is how long an action waits in the store's queue before it fails.
const MAX_PROBE_TIME: i64 = 1_000_000;

#[derive(Default)]
pub(super) struct CommitWatch {
    /// When the latest successful probe began. The lock is held during a probe, so that many time-outs share one.
    confirmed_at: tokio::sync::Mutex<Option<Micros>>,
    gap: Mutex<Gap>,
}

/// The polls that made no probe, because this dealer held no turn's timer.
#[derive(Default)]
struct Gap {
    /// The time of the previous poll, if it made no probe.
    skipped_at: Option<Micros>,
    /// The time of the latest poll after which the next one made no probe either. A single such poll does not count,
    /// because a timer is out of the queue while it fires.
    unwatched_at: Option<Micros>,
}

impl State {
    /// Probes the database if this dealer holds the timer of a turn.
    pub async fn poll_commits(&self) -> Result<(), StoreError> {
        if self.store.parts().commit_probe.is_none() {
            return Ok(());
        }

        let now = self.now();
        let holds_turn = self.timers.any(|table| self.cache.peek(table).is_none_or(|cached| cached.is_clock_running()));
        if !holds_turn {
            let mut gap = self.commit_watch.gap.lock();
            gap.unwatched_at = gap.skipped_at.replace(now).or(gap.unwatched_at);
            return Ok(());
        }

        self.commit_watch.gap.lock().skipped_at = None;
        self.confirm_commits_since(now).await
    }

    /// Checks that the database still confirmed commits at the turn's deadline. If it did not, a timely action may be
    /// waiting at another dealer.
    pub async fn confirm_commits_at_deadline(&self, table: &CachedTable) -> Result<(), StoreError> {
        let Some(clock) = table.turn_clock(self.now()) else { return Ok(()) };
        self.confirm_commits_since(clock.deadline).await
    }

    /// Whether this dealer has probed the database throughout the current turn. It may not have, if it got the timer
    /// by changing the table during the turn.
    pub fn has_watched_turn(&self, table: &CachedTable) -> bool {
        let unwatched_at = self.commit_watch.gap.lock().unwatched_at;
        let (Some(hand), Some(unwatched_at)) = (table.latest_hand(), unwatched_at) else { return true };
        // A time in the future means that the clock was set back.
        unwatched_at <= hand.moved_at || unwatched_at > self.now()
    }

    /// Makes a probe, unless a successful one began at `since` or later. Records an outage if it fails or is slow.
    async fn confirm_commits_since(&self, since: Micros) -> Result<(), StoreError> {
        let Some(probe) = self.store.parts().commit_probe else { return Ok(()) };
        let mut confirmed_at = self.commit_watch.confirmed_at.lock().await;
        let began = self.now();
        if confirmed_at.is_some_and(|at| (since..=began).contains(&at)) {
            return Ok(());
        }

        let result = probe.probe_commit().await;

        let now = self.now();
        if result.is_err() || now.0.saturating_sub(began.0) > MAX_PROBE_TIME {
            self.outages.record_outage(now);
        }
        *confirmed_at = result.is_ok().then_some(began);
        result
    }
}
