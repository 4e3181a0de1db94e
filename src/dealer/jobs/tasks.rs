//! Turns a task that is due into a command, and executes it. The clock and the takeover both use this.

use crate::dealer::Dealer;
use crate::dealer::command::{RequestContext, TableRequest, chore_request, execute};
use crate::dealer::error::DealerError;
use crate::dealer::state::{CachedTable, Chance, Queued, Task};
use crate::telemetry::{self, Expiry};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Outcome {
    /// This call did it. The commit has set the next timer.
    Done,
    /// It is not due any more. A commit with an unknown outcome may have done it, so there may be no timer.
    NotDue,
    /// Somebody else has changed the table, and has the next timer.
    Obsolete,
}

/// Performs a task. `queued` is how long its timer has waited behind others.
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

/// The request for a task, under an id that no other task at this table or hand ever has.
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
            // After a failover, another hand can have this number.
            (RequestContext { hand: Some(latest.log.id), ..context }, request)
        }
    })
}
