//! Executes a table's automatic commands, such as freeing a seat. The timer job normally runs them when they are due,
//! but a request that depends on them runs them immediately.

use std::sync::Arc;

use super::context::RequestContext;
use super::execute::{CommandResult, execute};
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::CachedTable;
use crate::engine::{AutoCommand, Rejection};
use crate::ledger::TableId;

/// An upper bound on a table's pending automatic commands. A table has at most two per seat, one to collect the rake
/// and one to close.
const MAX_AUTO_COMMANDS: usize = 24;

/// Builds the request for an automatic command, with a request ID that the table has not used yet.
pub(crate) fn auto_command_request(cached: &CachedTable, auto_command: AutoCommand) -> (RequestContext, TableRequest) {
    let verb = match auto_command {
        AutoCommand::SitOut(_) => "sit out",
        AutoCommand::FreeSeat(_) => "free seat",
        AutoCommand::NoteNoChips(_) => "no chips",
        AutoCommand::CollectRake => "collect rake",
        AutoCommand::Close => "close",
    };
    (RequestContext::for_dealer(&format!("{verb} {}", cached.tip.seq.0)), TableRequest::Table(auto_command.command()))
}

/// Runs the automatic commands that have no waiting period, and returns the updated table. If a command fails, the
/// timer job retries it.
pub(super) async fn run_auto_commands(dealer: &Dealer, mut cached: Arc<CachedTable>) -> Arc<CachedTable> {
    for _ in 0..MAX_AUTO_COMMANDS {
        let Some((_, auto_command)) = cached.table.auto_commands().find(|(at, _)| at.is_none()) else { break };
        let (context, request) = auto_command_request(&cached, auto_command);
        cached = match execute(dealer, cached.id, &context, &request).await {
            Ok(done) => done.table,
            // The timer job ran first, and used this request ID for another seat.
            Err(DealerError::RequestIdReused) => dealer.state.snapshot(cached.id).await.unwrap_or(cached),
            Err(_) => break,
        };
    }
    cached
}

/// Executes a request. If it is a deal that pending eliminations block (R44), records the eliminations first.
pub(super) async fn execute_after_eliminations(
    dealer: &Dealer,
    table: TableId,
    context: &RequestContext,
    request: &TableRequest,
) -> Result<CommandResult, DealerError> {
    match execute(dealer, table, context, request).await {
        Err(DealerError::Rejected { why: Rejection::EliminationPending { .. }, .. }) => {
            run_auto_commands(dealer, dealer.state.snapshot(table).await?).await;
            execute(dealer, table, context, request).await
        }
        result => result,
    }
}
