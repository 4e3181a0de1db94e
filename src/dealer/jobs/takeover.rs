//! Finds tables that were left without a timer because a dealer crashed or stalled. Settles their overdue hands, and
//! sets new timers for tables that are waiting for a player or for the next deal.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::clock::{RECHECK_DELAY, TaskOutcome, perform_task};
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::{CachedTable, MAX_LAG, QueueWait, Task};
use crate::ledger::{HandId, Seq, TableId};
use crate::record::Micros;
use crate::store::{OpenHand, turn_check_delay_ms};
use crate::telemetry;
use crate::world::Stopwatch;

/// The interval between searches.
const INTERVAL: Duration = Duration::from_secs(2);

/// The number of hands or tables read per page.
const PAGE: u32 = 100;

/// The initial backoff after a failed settlement, in microseconds. It doubles with each failure, up to `MAX_BACKOFF`.
const MIN_BACKOFF: i64 = 10_000_000;
const MAX_BACKOFF: i64 = 3_600_000_000;

/// Searches periodically for overdue hands and tables. Never returns.
pub(super) async fn run(dealer: Arc<Dealer>) {
    tokio::join!(take_over_earlier_turns(&dealer), search_periodically(&dealer));
}

/// Sets timers for the turns that were running when this dealer started, because it may have held them before.
async fn take_over_earlier_turns(dealer: &Dealer) {
    let state = &dealer.state;
    let uptime = Stopwatch::start();
    let mut after = None;

    // Most hands of other dealers advance during this wait, and then need not be loaded.
    tokio::time::sleep(INTERVAL).await;
    loop {
        let least_idle = uptime.elapsed();
        // Errors are ignored here, because the periodic search logs them.
        let Ok(page) = state.store.open_hands(after, PAGE).await else {
            tokio::time::sleep(INTERVAL).await;
            continue;
        };
        let Some(last) = page.last() else { return };
        after = Some(last.table);

        for open in page.iter().filter(|open| open.idle >= least_idle) {
            if let Ok(cached) = catch_panic(state.snapshot(open.table)).await {
                state.take_over_turn(&cached);
            }
        }
    }
}

async fn search_periodically(dealer: &Dealer) {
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
            Err(error) => tracing::warn!(%error, "cannot search for overdue hands to settle"),
        }

        if let Err(error) = dealer.take_over_tables().await {
            tracing::warn!(%error, "cannot search for tables that are waiting for a deal");
        }
    }
}

/// The idle hands that a dealer has already checked, tracked to avoid reloading them in every search.
#[derive(Debug, Default)]
pub struct IdleHands(BTreeMap<TableId, IdleHand>);

#[derive(Clone, Copy, Debug)]
struct IdleHand {
    hand: HandId,
    seq: Seq,
    /// The time of the next check and the current backoff. `None` if the hand is waiting for a player with no time
    /// limit.
    retry: Option<(i64, i64)>,
    /// The last search round in which the hand was seen.
    round: u64,
}

impl IdleHands {
    /// Marks the hand as seen in this round, and returns whether its check can be skipped for now.
    fn can_skip_hand(&mut self, open: &OpenHand, now: i64, round: u64) -> bool {
        let Some(idle) = self.0.get_mut(&open.table) else { return false };
        if idle.hand != open.hand || idle.seq != open.seq {
            return false;
        }

        idle.round = round;
        idle.retry.is_none_or(|(at, _)| at > now)
    }

    fn skip_hand_until(&mut self, open: &OpenHand, until: Option<Micros>, round: u64) {
        let retry = until.map(|until| (until.0, MIN_BACKOFF));
        self.0.insert(open.table, IdleHand { hand: open.hand, seq: open.seq, retry, round });
    }

    fn back_off(&mut self, open: &OpenHand, now: i64, round: u64) {
        let before = self.0.get(&open.table).filter(|idle| idle.hand == open.hand).and_then(|idle| idle.retry);
        let backoff = before.map_or(MIN_BACKOFF, |(_, backoff)| (2 * backoff).min(MAX_BACKOFF));
        let retry = Some((now.saturating_add(backoff), backoff));
        self.0.insert(open.table, IdleHand { hand: open.hand, seq: open.seq, retry, round });
    }
}

/// The result of checking an idle hand.
enum IdleCheck {
    /// This call settled the hand.
    Settled,
    /// Another caller has already ended the hand.
    AlreadyEnded,
    /// Nothing is due yet. Holds the time of the next check, or `None` to wait until the hand advances.
    NotDue(Option<Micros>),
}

/// The result of one search for hands that must be settled.
#[derive(Debug, Default)]
pub struct SettlementRound {
    /// The number of hands that this dealer settled.
    pub settled: u32,
    /// The number of hands skipped because their tables were busy.
    pub busy: u32,
    /// The hands that could not be settled, each with its error.
    pub failed: Vec<(TableId, u64, DealerError)>,
}

impl SettlementRound {
    /// Adds a failed settlement to the round's result, and returns whether the failure is permanent. If the cause is an
    /// outage, returns the error instead, which ends the round.
    fn add_failure(&mut self, table: TableId, hand: u64, error: DealerError) -> Result<bool, DealerError> {
        if error.is_outage() {
            return Err(error);
        }
        if error.is_transient() {
            // The next search will retry this hand.
            self.busy += 1;
            return Ok(false);
        }
        self.failed.push((table, hand, error));
        Ok(true)
    }
}

#[doc(hidden)]
impl Dealer {
    /// Settles all hands that are played out and overdue. Each hand is settled only once, even if several dealers run
    /// this concurrently. A failed settlement is retried with a backoff of up to an hour.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_overdue(&self, idle: &mut IdleHands) -> Result<SettlementRound, DealerError> {
        let now = self.state.now().0;
        let mut after = None;
        let mut summary = SettlementRound::default();
        // Each idle hand that is still overdue gets this round's number. The others are forgotten at the end.
        let round = idle.0.values().map(|hand| hand.round).max().unwrap_or(0) + 1;

        loop {
            let page = self.state.store.overdue_hands(after, PAGE).await.map_err(DealerError::from);
            let page = page.inspect_err(|error| self.state.record_if_outage(error))?;
            let Some(last) = page.last() else { break };
            after = Some(last.table);

            for open in &page {
                if idle.can_skip_hand(open, now, round)
                    || self.has_timer(open)
                    || self.is_reported_overdue_too_soon(open)
                {
                    continue;
                }

                match catch_panic(self.settle_or_take_over_hand(open.table, open.number)).await {
                    Ok(IdleCheck::Settled) => summary.settled += 1,
                    Ok(IdleCheck::AlreadyEnded) => {}
                    Ok(IdleCheck::NotDue(until)) => idle.skip_hand_until(open, until, round),
                    Err(error) => {
                        let is_permanent = summary.add_failure(open.table, open.number, error)?;
                        if is_permanent {
                            idle.back_off(open, now, round);
                        }
                    }
                }
            }
        }

        idle.0.retain(|_, hand| hand.round == round);
        Ok(summary)
    }

    /// Settles each of the given hands if its settlement is due.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn settle_due(&self, hands: &[(TableId, u64)]) -> Result<SettlementRound, DealerError> {
        let mut done = SettlementRound::default();
        for &(table, hand) in hands {
            match self.settle_or_take_over_hand(table, hand).await {
                Ok(checked) => done.settled += u32::from(matches!(checked, IdleCheck::Settled)),
                Err(error) => _ = done.add_failure(table, hand, error)?,
            }
        }
        Ok(done)
    }

    /// Sets timers for tables that have a pending deal or departure which no dealer is handling, and for watched
    /// tables whose turn has expired. Also completes suspensions that were interrupted by a crash.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn take_over_tables(&self) -> Result<(), DealerError> {
        match self.finish_suspensions(None).await {
            Err(error) if !error.is_outage() => {
                tracing::warn!(%error, "cannot apply a suspension: the player may still be dealt in");
            }
            // An outage can be ignored here, because the search below hits it too and records it.
            _ => {}
        }

        let state = &self.state;
        for cached in self.hub.watched_tables().into_iter().filter_map(|table| state.cache.peek(table)) {
            state.take_over_expired_turn(&cached);
        }

        let mut after = None;
        let soon = Micros(state.now().0.saturating_add(RECHECK_DELAY));
        state.timers.end_skips(state.now(), soon);
        loop {
            let page = state.store.idle_tables(after, PAGE).await.map_err(DealerError::from);
            let page = page.inspect_err(|error| state.record_if_outage(error))?;
            let Some(last) = page.last() else { break };
            after = Some(*last);

            for table in self.without_waiting_tables(page).await? {
                if !state.timers.is_scheduled(table, soon) {
                    state.timers.set(table, state.now(), None);
                }
            }
        }

        self.correct_tournament_timers().await
    }

    /// Leaves out the tables that only wait for play to resume. A table that another dealer has changed is kept,
    /// because a player may now be waiting to leave it.
    async fn without_waiting_tables(&self, tables: Vec<TableId>) -> Result<Vec<TableId>, DealerError> {
        if !self.state.interruptions().combined().is_stopped() {
            return Ok(tables);
        }

        let mut kept = Vec::new();
        let mut waiting = Vec::new();
        for table in tables {
            match self.state.timers.waiting_position(table) {
                Some(position) => waiting.push((table, position)),
                None => kept.push(table),
            }
        }

        if self.state.store.is_shared() {
            kept.extend(self.tables_changed_since(&waiting).await?.into_iter().map(|(table, _)| table));
        }
        Ok(kept)
    }

    /// Returns whether this dealer already has the timer for the current turn. If so, the hand need not be read,
    /// however long the turn lasts.
    fn has_timer(&self, open: &OpenHand) -> bool {
        self.state.cache.peek(open.table).is_some_and(|cached| {
            let is_current =
                cached.latest_hand().is_some_and(|hand| hand.log.id == open.hand && hand.log.tip.seq == open.seq);
            is_current && cached.is_clock_running() && self.state.timers.has_timer_for(&cached)
        })
    }

    /// Returns whether the store reported the hand as overdue too early. The store reports any hand with pledges after
    /// it has been idle for `cut_time`, but that time limit applies only until the deck is cut.
    fn is_reported_overdue_too_soon(&self, open: &OpenHand) -> bool {
        self.state.cache.peek(open.table).is_some_and(|cached| {
            let cut = cached.latest_hand().filter(|hand| hand.log.id == open.hand && hand.positions().is_some());
            // After a failover, the store can be behind the cache.
            cut.filter(|hand| hand.log.tip.seq <= open.seq)
                .is_some_and(|hand| open.idle.as_millis() < turn_check_delay_ms(&hand.opening().settings).into())
        })
    }

    /// Settles a hand if it is due, or takes over its timer if it is waiting for a player.
    async fn settle_or_take_over_hand(&self, table: TableId, hand: u64) -> Result<IdleCheck, DealerError> {
        let cached = self.state.snapshot(table).await?;
        if cached.latest_hand().is_some_and(|latest| !latest.is_played_out()) {
            return Ok(IdleCheck::NotDue(self.take_over_clock(&cached)));
        }
        let settles_at = cached.latest_hand().and_then(|latest| latest.settles_at());
        if let Some(at) = settles_at.filter(|at| !cached.is_due(*at, self.state.now())) {
            return Ok(IdleCheck::NotDue(Some(at)));
        }
        if perform_task(self, &cached, Task::Settle(hand), QueueWait::default()).await? != TaskOutcome::Done {
            return Ok(IdleCheck::AlreadyEnded);
        }
        tracing::info!(%table, hand, "hand settled automatically, because Settle was not called in time");
        Ok(IdleCheck::Settled)
    }

    /// Sets a timer for an overdue turn that no dealer has ended. Returns the time of the next check.
    fn take_over_clock(&self, cached: &CachedTable) -> Option<Micros> {
        let interruptions = self.state.interruptions();
        if interruptions.lapse.is_stopped() && cached.next_task(interruptions).is_none() {
            // The dealer that holds the timer may die before the lapse ends.
            self.state.timers.wait_for_play(cached, interruptions);
            return None;
        }

        let due = cached.next_task(interruptions)?.at.max(cached.latest_hand()?.moved_at);
        // Wait until `MAX_LAG` after the due time, because the dealer that holds the timer may only be slow.
        let lost = Micros(due.0.saturating_add(MAX_LAG));
        let now = self.state.now();
        if !cached.is_due(lost, now) {
            return Some(lost);
        }
        if !self.state.timers.has_timer_for(cached) {
            self.state.timers.set(cached.id, now, None);
        }
        Some(now)
    }
}
