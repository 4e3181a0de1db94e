//! Recognises a request that was executed before. Each record holds the id and the hash of its request, so the records
//! are the only memory of that.

use super::context::RequestContext;
use crate::dealer::error::DealerError;
use crate::dealer::state::{HandAt, State};
use crate::engine::{PlayerId, TableEvent};
use crate::ledger::{Seq, TableId};
use crate::record::{HandRecord, RequestHash, TableRecord, WalletRecord};
use crate::store::{Epoch, StoreError};

/// The records among which a request id is unique.
#[derive(Clone, Copy)]
pub(super) enum Scope<'a> {
    Hand(HandAt<'a>),
    Table(TableId),
    /// Only the first record of a table.
    NewTable(TableId),
    Wallet(&'a PlayerId),
}

/// A request that was executed before.
#[must_use = "confirm it before you answer"]
pub(super) struct Repeat {
    event: Option<TableEvent>,
}

impl Repeat {
    /// Checks that the earlier record is durable, and returns its event if it belongs to a table.
    pub async fn confirm(self, state: &State, epoch: Epoch) -> Result<Option<TableEvent>, DealerError> {
        confirm(state, epoch).await.map(|()| self.event)
    }
}

/// The record of a hand that has this request id. This reads nothing.
pub(super) fn seq_in(hand: HandAt<'_>, context: &RequestContext) -> Option<Seq> {
    hand.log.requests.find(&context.actor, context.request_id.as_str())
}

/// Looks for an earlier record with this request id.
///
/// # Errors
/// [`DealerError::RequestIdReused`] if there is one, but of another request.
pub(super) async fn find(
    state: &State,
    scope: Scope<'_>,
    context: &RequestContext,
    hash: RequestHash,
) -> Result<Option<Repeat>, DealerError> {
    let (origin, event) = match scope {
        Scope::Hand(hand) => {
            let Some(seq) = seq_in(hand, context) else { return Ok(None) };
            let records = state.store.hand(hand.log.id).await?.records;
            // It was there a moment ago. Only a failover can take it away, and a retry finds that out.
            let record = records.into_iter().find(|record| record.seq == seq).ok_or(DealerError::Busy)?;
            (HandRecord::decode(&record.bytes)?.origin, None)
        }
        Scope::Table(table) | Scope::NewTable(table) => {
            let record = state.store.table_request(table, &context.key()).await?;
            let record = record.filter(|record| matches!(scope, Scope::Table(_)) || record.seq == Seq(1));
            let Some(record) = record else { return Ok(None) };
            let TableRecord { origin, event, .. } = TableRecord::decode(&record.bytes)?;
            (origin, Some(event))
        }
        Scope::Wallet(player) => {
            let Some(record) = state.store.wallet_request(player, &context.key()).await? else { return Ok(None) };
            (WalletRecord::decode(&record.bytes)?.origin, None)
        }
    };
    if origin.request_hash == hash { Ok(Some(Repeat { event })) } else { Err(DealerError::RequestIdReused) }
}

/// Checks that the server has not failed over since `epoch`, and that what was read from it is durable. Call this
/// before you acknowledge a command that has committed nothing itself.
pub(super) async fn confirm(state: &State, epoch: Epoch) -> Result<(), DealerError> {
    match state.store.confirm(epoch).await {
        Err(StoreError::Conflict) => Err(DealerError::Busy),
        confirmed => Ok(confirmed?),
    }
}
