//! Converts a due task into a command and executes it. Used by both the clock job and the takeover job.

use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, auto_command_request, clock_request_id, execute};
use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, QueueWait, Task};
use crate::telemetry::{self, Expiry, LineClass};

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
