//! Recognises a retry of a request that was already executed. Each record contains the ID and hash of its request, so
//! no other state is needed.

use super::context::RequestContext;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, State};
use crate::engine::TableEvent;
use crate::ledger::{Seq, TableId, WalletKey};
use crate::record::{HandRecord, RequestHash, TableRecord, Tip, WalletRecord};
use crate::store::{Epoch, StoreError};

/// The set of records within which a request ID is unique.
#[derive(Clone, Copy)]
pub(super) enum RequestIdScope<'a> {
    Hand(BorrowedHand<'a>),
    Table(TableId),
    /// The first record of a table, which creates it.
    NewTable(TableId),
    Wallet(&'a WalletKey),
}

/// A request that was already executed.
#[must_use = "confirm that the original record is durable before responding"]
pub(super) struct OriginalRequest {
    /// The sequence number and hash of the record that the request created.
    pub record: Tip,
    event: Option<TableEvent>,
}

impl OriginalRequest {
    /// Checks that the original record is durable, and returns its event if it is a table record.
    pub async fn confirm_durable(self, state: &State, epoch: Epoch) -> Result<Option<TableEvent>, DealerError> {
        confirm_durable(state, epoch).await.map(|()| self.event)
    }
}

/// Returns the sequence number of the hand's record with this request ID, without reading from the store.
pub(super) fn original_seq(hand: BorrowedHand<'_>, context: &RequestContext) -> Option<Seq> {
    hand.log.requests.find(&context.actor, context.request_id.as_str())
}

/// Looks for an earlier record with this request ID.
///
/// # Errors
/// [`DealerError::RequestIdReused`] if such a record exists but belongs to a different request.
pub(super) async fn find_original_request(
    state: &State,
    scope: RequestIdScope<'_>,
    context: &RequestContext,
    hash: RequestHash,
) -> Result<Option<OriginalRequest>, DealerError> {
    let (tip, origin, event) = match scope {
        RequestIdScope::Hand(hand) => {
            let Some(seq) = original_seq(hand, context) else { return Ok(None) };
            let records = state.store.hand(hand.log.id).await?.records;
            // The record existed a moment ago, so only a failover can have removed it. Return `Busy`, so that the
            // caller retries and the failover is detected.
            let record = records.into_iter().find(|record| record.seq == seq).ok_or(DealerError::Busy)?;
            (record.tip(), HandRecord::decode(&record.bytes)?.origin, None)
        }
        RequestIdScope::Table(table) | RequestIdScope::NewTable(table) => {
            let Some(record) = state.store.table_request(table, &context.key()).await? else { return Ok(None) };
            let created_table = record.seq == Seq(1);
            if matches!(scope, RequestIdScope::NewTable(_)) && !created_table {
                return Ok(None);
            }
            let TableRecord { origin, event, .. } = TableRecord::decode(&record.bytes)?;
            (record.tip(), origin, Some(event))
        }
        RequestIdScope::Wallet(key) => {
            let Some(record) = state.store.wallet_request(key, &context.key()).await? else { return Ok(None) };
            (record.tip(), WalletRecord::decode(&record.bytes)?.origin, None)
        }
    };

    if origin.request_hash == hash {
        Ok(Some(OriginalRequest { record: tip, event }))
    } else {
        Err(DealerError::RequestIdReused)
    }
}

/// Checks that the database has not failed over since `epoch`, and that the data read from it is durable. Call this
/// before acknowledging a command that committed nothing itself.
pub(super) async fn confirm_durable(state: &State, epoch: Epoch) -> Result<(), DealerError> {
    match state.store.confirm(epoch).await {
        Err(StoreError::Conflict) => Err(DealerError::Busy),
        confirmed => Ok(confirmed?),
    }
}
