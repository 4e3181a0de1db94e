//! The chores of a table as commands. The clock does them when they are due. A request that depends on them does not
//! wait for the clock.

use std::sync::Arc;

use super::context::RequestContext;
use super::execute::{Done, execute};
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::CachedTable;
use crate::engine::{Chore, Rejection};
use crate::ledger::TableId;

/// More than a table can have at one time: two for each seat, the rake, and closing it.
const MAX_CHORES: usize = 24;

/// The request for a chore, under an id that the table has not used.
pub(crate) fn chore_request(cached: &CachedTable, chore: Chore) -> (RequestContext, TableRequest) {
    let verb = match chore {
        Chore::SitOut(_) => "sit out",
        Chore::FreeSeat(_) => "free seat",
        Chore::NoteNoChips(_) => "no chips",
        Chore::CollectRake => "collect rake",
        Chore::Close => "close",
    };
    (RequestContext::of_dealer(&format!("{verb} {}", cached.tip.seq.0)), TableRequest::Table(chore.command()))
}

/// Does the chores that are due at once, and returns the table after them. If one fails, the clock retries it.
pub(super) async fn do_chores(dealer: &Dealer, mut cached: Arc<CachedTable>) -> Arc<CachedTable> {
    for _ in 0..MAX_CHORES {
        let Some((_, chore)) = cached.table.chores().find(|(at, _)| at.is_none()) else { break };
        let (context, request) = chore_request(&cached, chore);
        cached = match execute(dealer, cached.id, &context, &request).await {
            Ok(done) => done.table,
            // The clock was faster, and has used the id for another seat.
            Err(DealerError::RequestIdReused) => dealer.state.snapshot(cached.id).await.unwrap_or(cached),
            Err(_) => break,
        };
    }
    cached
}

/// Executes a request. If it is a deal that eliminations hold up (R44), it records them first.
pub(super) async fn execute_after_eliminations(
    dealer: &Dealer,
    table: TableId,
    context: &RequestContext,
    request: &TableRequest,
) -> Result<Done, DealerError> {
    match execute(dealer, table, context, request).await {
        Err(DealerError::Rejected { why: Rejection::EliminationPending { .. }, .. }) => {
            do_chores(dealer, dealer.state.snapshot(table).await?).await;
            execute(dealer, table, context, request).await
        }
        result => result,
    }
}
