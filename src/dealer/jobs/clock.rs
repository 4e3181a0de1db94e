//! Fires table timers, which time out players, settle hands and deal new ones.
//!
//! A table's timer is held by the dealer that last changed the table. If that dealer dies, another one takes over. If
//! two dealers fire the same timer, the first commit wins.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Semaphore;

use super::tournaments::{run_clock_repairs, run_heartbeats};
use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, auto_command_request, clock_request_id, execute};
use crate::dealer::error::{DealerError, catch_panic};
use crate::dealer::state::{CachedTable, Outages, QueueWait, TableCursor, Task, Timer};
use crate::engine::Interruptions;
use crate::ledger::TableId;
use crate::record::Micros;
use crate::store::StoreError;
use crate::telemetry;
use crate::telemetry::{Expiry, Gauges, LineClass};

/// The maximum number of timers that fire concurrently. The limit keeps timers from delaying players' requests.
const MAX_CONCURRENT_TIMERS: usize = 64;

/// The delay before rechecking a table at which nothing is due, in microseconds. Without it, the takeover job would
/// pick up such a table in every search, for example while a player is sitting out and no hand can be dealt. A table
/// without any task is rechecked only if that job still finds it.
pub(super) const RECHECK_DELAY: i64 = 10_000_000;

const PLAY_POLL_INTERVAL: Duration = Duration::from_secs(1);
const HEARTBEAT_POLL_INTERVAL: Duration = Duration::from_secs(1);

#[doc(hidden)]
impl Dealer {
    /// Runs the tables' scheduled tasks as they become due, for as long as the dealer is serving.
    pub async fn run_clock(self: Arc<Dealer>) {
        tokio::join!(
            self.fire_timers(),
            self.run_follow_loop(),
            run_heartbeats(&self),
            run_clock_repairs(&self),
            self.run_heartbeat_poll(),
            self.run_play_poll()
        );
    }

    /// Polls whether the database confirms commits, for as long as other dealers can write to it.
    async fn run_heartbeat_poll(&self) {
        let mut has_failed = false;
        while self.state.store.is_shared() {
            tokio::time::sleep(HEARTBEAT_POLL_INTERVAL).await;
            let result = self.state.poll_heartbeat().await;
            if !has_failed && let Err(error) = &result {
                let is_locked = *error == StoreError::Busy;
                let error = if is_locked { "an SQL table or index is locked".to_owned() } else { error.to_string() };
                tracing::warn!(%error, "a trial commit failed, so no player is timed out for the current turn");
            }
            has_failed = result.is_err();
        }
    }

    /// Polls whether play is stopped or the lease has lapsed, so that commands need not read it.
    async fn run_play_poll(&self) {
        loop {
            self.poll_interruptions_or_log().await;
            tokio::time::sleep(PLAY_POLL_INTERVAL).await;
        }
    }

    async fn poll_interruptions_or_log(&self) {
        match self.poll_interruptions().await {
            Ok(Interruptions { stop, lapse }) => Gauges::set_interruptions(stop.is_stopped(), lapse.is_stopped()),
            // Deals, buy-ins and time-outs then read the status themselves, and report the error.
            Err(error) => tracing::debug!(%error, "cannot read whether play is stopped"),
        }
    }

    async fn fire_timers(self: &Arc<Dealer>) {
        let permits = Arc::new(Semaphore::new(MAX_CONCURRENT_TIMERS));
        let timers = &self.state.timers;

        // The semaphore is never closed.
        while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
            // Tick once per table, so that a long queue of timers is not mistaken for a stalled process.
            let now = self.record_clock_tick();
            if let Some((table, timer)) = timers.take_due(now, self.state.network_delay()) {
                let dealer = Arc::clone(self);
                tokio::spawn(async move {
                    dealer.fire_timer(table, timer).await;
                    drop(permit);
                });
                continue;
            }

            let wait = timers
                .earliest_due_time()
                .map_or(i64::MAX, |first| first.0.saturating_sub(now.0))
                .clamp(0, Outages::TICK);
            // Sleep until the next timer is due, or until an earlier timer is set.
            let _ = tokio::time::timeout(Duration::from_micros(wait.unsigned_abs()), timers.wake.notified()).await;
        }
    }

    /// Fires the timers that are currently due, and returns how many fired. Intended for callers that drive the clock
    /// manually.
    pub async fn do_due(&self) -> usize {
        if self.state.interruptions().combined().is_stopped() {
            Box::pin(self.poll_interruptions_or_log()).await;
        }
        Box::pin(self.poll_followed_hands()).await;
        // A failure is recorded as an outage.
        let _ = Box::pin(self.state.poll_heartbeat()).await;

        let now = self.record_clock_tick();
        let due: Vec<_> = std::iter::from_fn(|| self.state.timers.take_due(now, self.state.network_delay())).collect();
        for (table, timer) in &due {
            self.fire_timer(*table, *timer).await;
        }
        due.len()
    }

    fn record_clock_tick(&self) -> Micros {
        let now = self.state.now();
        self.state.outages.detect_clock_jump(now);
        now
    }

    /// Runs the tasks that are due at a table, and schedules a retry on failure.
    async fn fire_timer(&self, table: TableId, timer: Timer) {
        let result = catch_panic(self.run_due_tasks(table, timer)).await;
        self.state.timers.finish_firing(table);

        let Err(error) = result else { return };
        self.state.record_if_outage(&error);
        if error.is_transient() {
            tracing::debug!(%table, %error, "a table's scheduled task was postponed");
        } else {
            tracing::error!(%table, %error, "a table's scheduled task failed");
        }
        self.state.timers.schedule_retry(table, self.state.now(), timer, error.is_transient());
    }

    async fn run_due_tasks(&self, table: TableId, timer: Timer) -> Result<(), DealerError> {
        let state = &self.state;
        // Check the store for changes, because a player may have left or disconnected through another dealer.
        let cached = state.snapshot(table).await?;
        let cursor = TableCursor::at_end_of(&cached);
        let interruptions = state.interruptions();
        let tasks = cached.scheduled_tasks(interruptions);

        let has_tasks = !tasks.is_empty();
        if !is_timer_ours(&timer, &cursor, has_tasks) {
            return Ok(());
        }
        if !has_tasks {
            if interruptions.combined().is_stopped() {
                state.timers.wait_for_play(&cached, interruptions);
            } else {
                state.timers.skip_until(table, recheck_time(state.now()));
            }
            return Ok(());
        }

        // Try the due tasks in order, and stop at the first that succeeds. A lock timeout or a permanent error must not
        // block the later tasks, so that error is kept, and is returned only if the loop runs to its end.
        let mut earlier_failure = None;
        for scheduled in tasks {
            // After a lock timeout, skip the remaining automatic commands, because waiting again for each seat would
            // delay actions and time-outs. Still run the hand's task, because the lock may affect only a leaving
            // player's wallet.
            if earlier_failure.as_ref().is_some_and(is_lock_timeout) && matches!(scheduled.task, Task::AutoCommand(_)) {
                continue;
            }

            let now = state.now();
            if let Some(due_at) = cached.pending_due_time(scheduled, now) {
                // Set a timer for this task, which also retries any task that failed above. If the table has changed in
                // the meantime, it already has a timer.
                let at = due_at.min(recheck_time(now));
                // A timer without a cursor checks the table regardless of its state.
                let expected_cursor = earlier_failure.is_none().then_some(cursor);
                state.timers.set_if_none(table, at, expected_cursor);
                continue;
            }

            match perform_task(self, &cached, scheduled.task, timer.queued).await {
                Ok(TaskOutcome::Done | TaskOutcome::Obsolete) => return Ok(()),
                Ok(TaskOutcome::NotDue) => {
                    let is_transient = true;
                    state.timers.schedule_retry(table, now, timer, is_transient);
                    return Ok(());
                }
                // No retry is needed, because any change to the table or the script sets a new timer.
                Err(DealerError::ScriptMismatch(why)) => tracing::debug!(%table, "the deal is postponed: {why}"),
                Err(error) if error.is_transient() && !is_lock_timeout(&error) => return Err(error),
                Err(error) => earlier_failure = Some(error),
            }
        }

        earlier_failure.map_or(Ok(()), Err)
    }
}

/// Returns whether this dealer still owns the timer, now that the table is at `current`.
///
/// The timer belongs to the dealer that last advanced the hand. Another dealer's table change does not transfer the
/// timer, because this dealer may have committed an action after that change.
fn is_timer_ours(timer: &Timer, current: &TableCursor, has_tasks: bool) -> bool {
    let Some(when_set) = timer.cursor else { return true };
    let is_table_unchanged = when_set.table == current.table;
    let is_hand_unchanged = TableCursor { table: current.table, ..when_set } == *current;
    is_hand_unchanged && (is_table_unchanged || has_tasks)
}

fn recheck_time(now: Micros) -> Micros {
    Micros(now.0.saturating_add(RECHECK_DELAY))
}

fn is_lock_timeout(error: &DealerError) -> bool {
    matches!(error, DealerError::Store(StoreError::Busy))
}

// Converts a due task into a command and executes it. Used by both the clock job and the takeover job.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum TaskOutcome {
    /// This call performed the task, and its commit set the next timer.
    Done,
    /// The task is not due now. The table may still need a timer, for example because a commit with an unknown outcome
    /// has performed the task without setting one.
    NotDue,
    /// Another caller changed the table, and is responsible for the next timer.
    Obsolete,
}

/// Performs a task. `queued` is how long its timer waited behind other timers.
pub(super) async fn perform_task(
    dealer: &Dealer,
    table: &CachedTable,
    task: Task,
    queued: QueueWait,
) -> Result<TaskOutcome, DealerError> {
    let state = &dealer.state;
    let mut restart_cause = None;
    if task == Task::TimeOut {
        // Measure the dealer's lateness before the wait, which has its own limit.
        let noticed_at = state.now();
        // If the database cannot commit at the deadline, a timely action may be waiting at another dealer.
        if let Some(clock) = state.turn_clock(table) {
            state.wait_for_beat_since(clock.deadline).await?;
        }

        if state.lapse_for_command(noticed_at).await?.is_stopped() {
            return Ok(TaskOutcome::NotDue);
        }

        restart_cause = state.restart_cause(table, noticed_at, queued);
        // Leave the turn to the dealer that began it, which knows of any outage. If that dealer has died, a later
        // attempt is too late to be fair, and restarts the clock.
        if restart_cause.is_none() && !state.has_watched_turn(table) {
            return Ok(TaskOutcome::NotDue);
        }
    }

    let restarts_clock = restart_cause.is_some();
    let Some((context, request)) = build_request(table, task, restarts_clock) else { return Ok(TaskOutcome::Obsolete) };

    match execute(dealer, table.id, &context, &request).await {
        Ok(done) if done.is_new => {
            if task == Task::TimeOut {
                telemetry::count_expired_clock(if restarts_clock { Expiry::Restarted } else { Expiry::TimedOut });
                log_expired_clock(table, restart_cause);
            }
            Ok(TaskOutcome::Done)
        }
        Ok(_) | Err(DealerError::PlayStopped { .. }) => Ok(TaskOutcome::NotDue),
        Err(
            DealerError::HandChanged { .. }
            | DealerError::HandUnknown(_)
            | DealerError::Rejected { .. }
            | DealerError::RequestIdReused,
        ) => Ok(TaskOutcome::Obsolete),
        Err(error) => Err(error),
    }
}

/// Logs what the dealer did when the clock of the turn in `before` expired.
fn log_expired_clock(before: &CachedTable, restart_cause: Option<&'static str>) {
    let Some(latest) = before.latest_hand() else { return };
    let Some(player) = latest.waits_for().and_then(|seat| latest.player_id(seat)) else { return };
    let player = player.as_str();
    let (table, hand, hand_id, seq) = (before.id, latest.number(), latest.log.id, latest.log.tip.seq.0);

    match restart_cause {
        Some(cause) if LineClass::Clocks.admit(cause, player) => {
            tracing::warn!(cause, player, %table, hand, %hand_id, seq, "clock restarted");
        }
        None if tracing::enabled!(tracing::Level::INFO) && LineClass::Clocks.admit_info("TIMED_OUT", player) => {
            tracing::info!(player, %table, hand, %hand_id, seq, "player timed out");
        }
        _ => {}
    }
}

/// Builds the request for a task, with a request ID that is unique to that task within its table or hand.
fn build_request(cached: &CachedTable, task: Task, restarts_clock: bool) -> Option<(RequestContext, TableRequest)> {
    Some(match task {
        Task::AutoCommand(auto_command) => auto_command_request(cached, auto_command),
        Task::Settle(hand) => (RequestContext::for_settlement(), TableRequest::Settle { hand }),
        Task::Deal => (RequestContext::for_dealer("deal"), TableRequest::Deal { hand: cached.table.next_number() }),
        Task::EndCut => {
            let latest = cached.latest_hand()?;
            let context = RequestContext { hand: Some(latest.log.id), ..RequestContext::for_dealer("cut") };
            (context, TableRequest::EndCut { hand: latest.number() })
        }
        Task::ActForAbsent | Task::TimeOut => {
            let latest = cached.latest_hand()?;
            let hand = latest.number();
            let seq = latest.log.tip.seq;

            let context = RequestContext::for_dealer(&clock_request_id(seq));
            let request = if restarts_clock {
                TableRequest::RestartClock { hand, seq }
            } else {
                TableRequest::TimeOut { hand, seq }
            };
            // Include the hand ID, because after a failover a different hand can have the same number.
            (RequestContext { hand: Some(latest.log.id), ..context }, request)
        }
    })
}
