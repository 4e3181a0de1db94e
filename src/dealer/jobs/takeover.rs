//! Finds tables that no dealer has a timer for, because of a crash or a pause. Their overdue hands are settled. If they
//! wait for a player, or for the next deal, this dealer takes over their clock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::clock::RECHECK;
use super::tasks::{Outcome, perform};
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, isolated};
use crate::dealer::state::{CachedTable, MAX_LAG, Queued, Task};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::Micros;
use crate::store::{OpenHand, wake_in_play_ms};
use crate::telemetry;

/// The time between two searches.
const INTERVAL: Duration = Duration::from_secs(2);

/// How many hands or tables are read at once.
const PAGE: u32 = 100;

/// The backoff after a failed settlement, in microseconds. It doubles from the first to the second value.
const MIN_BACKOFF: i64 = 10_000_000;
const MAX_BACKOFF: i64 = 3_600_000_000;

/// Searches again and again. Never ends.
pub(super) async fn run(dealer: Arc<Dealer>) {
    let mut idle = IdleHands::default();
    loop {
        tokio::time::sleep(INTERVAL).await;
        match dealer.settle_overdue(&mut idle).await {
            Ok(round) => {
                for (table, hand, error) in round.failed {
                    telemetry::count_failed_settlement();
                    tracing::error!(%table, hand, %error, "a finished hand cannot be settled");
                }
            }
            Err(error) => tracing::warn!(%error, "cannot look for hands that must be settled"),
        }
        if let Err(error) = dealer.take_over_tables().await {
            tracing::warn!(%error, "cannot look for tables where a hand must be dealt");
        }
    }
}

/// The idle hands that a dealer has checked, so that it does not load them again and again.
#[derive(Debug, Default)]
pub struct IdleHands(BTreeMap<TableId, Idle>);

#[derive(Clone, Copy, Debug)]
struct Idle {
    hand: HandId,
    seq: Seq,
    /// When to check again, and the present backoff. `None` if the hand waits for a player without a clock.
    retry: Option<(i64, i64)>,
    /// The round in which it was last seen.
    round: u64,
}

impl IdleHands {
    /// Whether there is nothing to do for this hand now.
    fn can_skip(&mut self, open: &OpenHand, now: i64, round: u64) -> bool {
        let same = |idle: &&mut Idle| idle.hand == open.hand && idle.seq == open.seq;
        let Some(idle) = self.0.get_mut(&open.table).filter(same) else { return false };
        idle.round = round;
        idle.retry.is_none_or(|(at, _)| at > now)
    }

    fn skip_until(&mut self, open: &OpenHand, until: Option<Micros>, round: u64) {
        let retry = until.map(|until| (until.0, MIN_BACKOFF));
        self.0.insert(open.table, Idle { hand: open.hand, seq: open.seq, retry, round });
    }

    fn back_off(&mut self, open: &OpenHand, now: i64, round: u64) {
        let before = self.0.get(&open.table).filter(|idle| idle.hand == open.hand).and_then(|idle| idle.retry);
        let backoff = before.map_or(MIN_BACKOFF, |(_, backoff)| (2 * backoff).min(MAX_BACKOFF));
        let retry = Some((now.saturating_add(backoff), backoff));
        self.0.insert(open.table, Idle { hand: open.hand, seq: open.seq, retry, round });
    }
}

/// The result of checking an idle hand.
enum Checked {
    /// This call has settled it.
    Settled,
    /// Somebody else has ended it.
    Over,
    /// Nothing is due yet. Says when to check again. `None`: not before it has moved.
    NotDue(Option<Micros>),
}

/// The result of one search for hands that must be settled.
#[derive(Debug, Default)]
pub struct Round {
    /// Hands that this dealer has settled.
    pub settled: u32,
    /// Hands whose tables were busy.
    pub busy: u32,
    /// Hands that it could not settle, and why.
    pub failed: Vec<(TableId, u64, DealerError)>,
}

impl Round {
    /// Counts a hand that was not settled, and returns whether the failure is permanent. An outage ends the round.
    fn add_failure(&mut self, table: TableId, hand: u64, error: DealerError) -> Result<bool, DealerError> {
        if error.is_outage() {
            return Err(error);
        }
        if error.is_transient() {
            // The next search finds the hand again.
            self.busy += 1;
            return Ok(false);
        }
        self.failed.push((table, hand, error));
        Ok(true)
    }
}

impl Dealer {
    /// Settles all hands that are played out and have waited too long. If several dealers do this at once, each hand is
    /// still settled once. A hand that cannot be settled is retried with a backoff, which grows to an hour.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_overdue(&self, idle: &mut IdleHands) -> Result<Round, DealerError> {
        let (now, mut after, mut done) = (self.state.now().0, None, Round::default());
        let round = idle.0.values().map(|idle| idle.round).max().unwrap_or(0) + 1;
        loop {
            let page = self.state.store.overdue_hands(after, PAGE).await.map_err(DealerError::from);
            let page = page.inspect_err(|error| self.state.record_if_outage(error))?;
            let Some(last) = page.last() else { break };
            after = Some(last.table);
            for open in &page {
                if idle.can_skip(open, now, round) || self.has_timer(open) || self.is_early(open) {
                    continue;
                }
                match isolated(self.check_idle_hand(open.table, open.number)).await {
                    Ok(Checked::Settled) => done.settled += 1,
                    Ok(Checked::Over) => {}
                    Ok(Checked::NotDue(until)) => idle.skip_until(open, until, round),
                    Err(error) => {
                        if done.add_failure(open.table, open.number, error)? {
                            idle.back_off(open, now, round);
                        }
                    }
                }
            }
        }
        idle.0.retain(|_, idle| idle.round == round);
        Ok(done)
    }

    /// Settles these hands, if they are due.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_due(&self, hands: &[(TableId, u64)]) -> Result<Round, DealerError> {
        let mut done = Round::default();
        for &(table, hand) in hands {
            match self.check_idle_hand(table, hand).await {
                Ok(checked) => done.settled += u32::from(matches!(checked, Checked::Settled)),
                Err(error) => _ = done.add_failure(table, hand, error)?,
            }
        }
        Ok(done)
    }

    /// Takes over the clock of tables where a dealer must deal the next hand or let a player go, and none does it.
    /// Also finishes the suspensions that a crash has interrupted.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn take_over_tables(&self) -> Result<(), DealerError> {
        match self.finish_suspensions(None).await {
            Err(error) if !error.is_outage() => tracing::warn!(%error, "a suspended player may still be dealt in"),
            // The search below meets an outage too, and records it.
            _ => {}
        }
        let (state, mut after) = (&self.state, None);
        let soon = Micros(state.now().0.saturating_add(RECHECK));
        loop {
            let page = state.store.idle_tables(after, PAGE).await.map_err(DealerError::from);
            let page = page.inspect_err(|error| state.record_if_outage(error))?;
            let Some(last) = page.last() else { return self.check_tournament_timers().await };
            after = Some(*last);
            for table in page {
                if !state.timers.is_scheduled(table, soon) {
                    state.timers.set(table, state.now(), None);
                }
            }
        }
    }

    /// Whether this dealer has the timer for the player to act. Then a long turn costs no read.
    fn has_timer(&self, open: &OpenHand) -> bool {
        self.state.cache.peek(open.table).is_some_and(|cached| {
            let is_current =
                cached.latest().is_some_and(|hand| hand.log.id == open.hand && hand.log.tip.seq == open.seq);
            is_current && cached.is_clock_running() && self.state.timers.covers(&cached)
        })
    }

    /// The store reports a hand with pledges whenever it is idle for `cut_time`. After the cut, that is too soon.
    fn is_early(&self, open: &OpenHand) -> bool {
        self.state.cache.peek(open.table).is_some_and(|cached| {
            let cut = cached.latest().filter(|hand| hand.log.id == open.hand && hand.positions().is_some());
            // After a failover, the store can be behind the cache.
            cut.filter(|hand| hand.log.tip.seq <= open.seq)
                .is_some_and(|hand| open.idle.as_millis() < wake_in_play_ms(&hand.opening().settings).into())
        })
    }

    /// Settles a hand if it is due, or takes over its clock if it waits for a player.
    async fn check_idle_hand(&self, table: TableId, hand: u64) -> Result<Checked, DealerError> {
        let cached = self.state.snapshot(table).await?;
        if cached.latest().is_some_and(|latest| !latest.is_played_out()) {
            return Ok(Checked::NotDue(self.take_over_clock(&cached)));
        }
        let settles_at = cached.latest().and_then(|latest| latest.settles_at());
        if let Some(at) = settles_at.filter(|at| !cached.is_due(*at, self.state.now())) {
            return Ok(Checked::NotDue(Some(at)));
        }
        if perform(self, &cached, Task::Settle(hand), Queued::default()).await? != Outcome::Done {
            return Ok(Checked::Over);
        }
        tracing::info!(%table, hand, "settled by the dealer, because nobody called Settle in time");
        Ok(Checked::Settled)
    }

    /// Sets a timer for a turn that no dealer has ended in time. Returns when to check again.
    fn take_over_clock(&self, cached: &CachedTable) -> Option<Micros> {
        let due = cached.duty()?.at.max(cached.latest()?.moved_at);
        // Until then, the dealer that has the timer may still be there.
        let lost = Micros(due.0.saturating_add(MAX_LAG));
        let now = self.state.now();
        if !cached.is_due(lost, now) {
            return Some(lost);
        }
        if !self.state.timers.covers(cached) {
            self.state.timers.set(cached.id, now, None);
        }
        Some(now)
    }
}
