//! Converts a due task into a command and executes it. Used by both the clock job and the takeover job.

use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, chore_request, execute};
use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, Chance, Queued, Task};
use crate::telemetry::{self, Expiry};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Outcome {
    /// This call performed the task, and its commit set the next timer.
    Done,
    /// The task is no longer due. A commit with an unknown outcome may have performed it, so the table may lack a
    /// timer.
    NotDue,
    /// Another caller changed the table, and is responsible for the next timer.
    Obsolete,
}

/// Performs a task. `queued` is how long its timer waited behind other timers.
pub(super) async fn perform(
    dealer: &Dealer,
    table: &CachedTable,
    task: Task,
    queued: Queued,
) -> Result<Outcome, DealerError> {
    let state = &dealer.state;
    let restarts_clock = task == Task::TimeOut && state.chance(table, state.now(), queued) != Chance::Fair;
    let Some((context, request)) = request(table, task, restarts_clock) else { return Ok(Outcome::Obsolete) };
    match execute(dealer, table.id, &context, &request).await {
        Ok(done) if done.is_new => {
            if task == Task::TimeOut {
                telemetry::count_expired_clock(if restarts_clock { Expiry::Restarted } else { Expiry::TimedOut });
            }
            Ok(Outcome::Done)
        }
        Ok(_) => Ok(Outcome::NotDue),
        Err(
            DealerError::HandChanged { .. }
            | DealerError::HandUnknown(_)
            | DealerError::Rejected { .. }
            | DealerError::RequestIdReused,
        ) => Ok(Outcome::Obsolete),
        Err(error) => Err(error),
    }
}

/// Builds the request for a task, with a request ID that is unique to that task within its table or hand.
fn request(cached: &CachedTable, task: Task, restarts_clock: bool) -> Option<(RequestContext, TableRequest)> {
    Some(match task {
        Task::Chore(chore) => chore_request(cached, chore),
        Task::Settle(hand) => (RequestContext::of_settlement(), TableRequest::Settle { hand }),
        Task::Deal => (RequestContext::of_dealer("deal"), TableRequest::Deal { hand: cached.table.next_number() }),
        Task::EndCut => {
            let latest = cached.latest()?;
            let context = RequestContext { hand: Some(latest.log.id), ..RequestContext::of_dealer("cut") };
            (context, TableRequest::EndCut { hand: latest.number() })
        }
        Task::ActForAbsent | Task::TimeOut => {
            let latest = cached.latest()?;
            let (hand, seq) = (latest.number(), latest.log.tip.seq);
            let context = RequestContext::of_dealer(&format!("clock {}", seq.0));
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
