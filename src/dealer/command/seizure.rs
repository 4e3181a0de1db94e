//! Seizures. A seizure is a withdrawal that no suspension blocks, and that is committed together with a staff record.

use super::MAX_ATTEMPTS;
use super::context::RequestContext;
use super::prepare::prepare_transfer;
use super::staff::{invalid_case, is_retry_of, quote_case, select_existing_case, stored_case_id};
use super::wallets::{Payment, find_original_payment};
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::State;
use crate::dealer::view::WalletResponse;
use crate::engine::Chips;
use crate::ledger::{Transfer, TransferKind, WalletKey};
use crate::record::{SEIZURE_REFERENCE, seizure_hash, seizure_staff_hash};
use crate::store::staff::{StaffKind, StaffQuery, StaffRecord, StaffRequest};
use crate::store::{Epoch, StoreError, StoredWallet};
use crate::telemetry;

struct Seizure<'a> {
    withdrawal: Transfer,
    request: StaffRequest,
    context: &'a RequestContext,
}

#[doc(hidden)]
impl Dealer {
    /// Takes chips from a wallet in one of its owner's open cases. Returns the staff record and the withdrawal.
    pub async fn seize(
        &self,
        wallet_key: &WalletKey,
        chips: Chips,
        case_id: &str,
        reason: &str,
        context: &RequestContext,
    ) -> Result<(StaffRecord, Payment), DealerError> {
        let state = &*self.state;
        let _permit = state.permits.try_acquire_command()?;

        let mut withdrawal = Transfer::for_wallet(wallet_key, chips, TransferKind::Withdrawal);
        withdrawal.reference = Some(SEIZURE_REFERENCE.into());
        let mut request = context.staff_request(StaffKind::Seize, withdrawal.player.as_str(), reason, case_id);
        request.hash = seizure_staff_hash(&withdrawal, stored_case_id(case_id), reason).to_vec();
        let seizure = Seizure { withdrawal, request, context };

        let _guard = self.wallet_locks.lock(wallet_key).await?;
        for _ in 0..MAX_ATTEMPTS {
            let (epoch, wallet) = state.store.wallet(wallet_key).await?;
            match seizure.try_commit(state, epoch, wallet).await {
                Err(DealerError::Store(StoreError::Conflict | StoreError::BalanceTooLow)) => {
                    telemetry::count_conflict();
                }
                // The original is missing only if a failover has just removed it.
                Err(DealerError::Store(StoreError::DuplicateRequest)) => {
                    return seizure.find_original(state, epoch).await?.ok_or(DealerError::Busy);
                }
                // A retry must succeed even if the wallet is now empty, or the case has ended.
                Err(refusal @ (DealerError::BalanceTooLow { .. } | DealerError::Invalid(_))) => {
                    return seizure.find_original(state, epoch).await?.ok_or(refusal);
                }
                outcome => return outcome,
            }
        }

        Err(DealerError::Busy)
    }
}

impl Seizure<'_> {
    /// Tries once to commit the seizure on the wallet as it was read in `epoch`.
    async fn try_commit(
        &self,
        state: &State,
        epoch: Epoch,
        wallet: StoredWallet,
    ) -> Result<(StaffRecord, Payment), DealerError> {
        // The store checks the case again in its transaction, but reports only a conflict.
        let request = select_open_case(state, &self.request).await?;

        let origin = self.context.build_origin(seizure_hash(&self.withdrawal), state.now());
        let prepared = prepare_transfer(state, self.withdrawal.clone(), &wallet, self.context, origin).await?;
        state.admit_commit(Some(epoch)).await?;
        let record = state.store.parts().staff.commit_seizure(epoch, &prepared, &request).await?;

        let tip = prepared.record.tip();
        let wallet = WalletResponse { key: wallet.key, balance: wallet.balance + self.withdrawal.gain(), tip };
        Ok((record, Payment { wallet, record: Some(tip) }))
    }

    /// Returns the seizure that was already committed under this request ID. Fails with `RequestIdReused` if a payment
    /// of the wallet or a staff record of the player has used the ID for another request.
    async fn find_original(&self, state: &State, epoch: Epoch) -> Result<Option<(StaffRecord, Payment)>, DealerError> {
        let record = state.store.parts().staff.staff_records(StaffQuery::Request(&self.request), 1).await?.pop();
        let hash_in_case = |case_id: &str| seizure_staff_hash(&self.withdrawal, case_id, &self.request.reason);
        if record.as_ref().is_some_and(|record| !is_retry_of(&record.request, &self.request, hash_in_case)) {
            return Err(DealerError::RequestIdReused);
        }

        let hash = seizure_hash(&self.withdrawal);
        match (record, find_original_payment(state, &self.withdrawal.wallet(), epoch, self.context, hash).await?) {
            (Some(record), Some(payment)) => Ok(Some((record, payment))),
            (None, None) => Ok(None),
            // Between the two reads, another dealer committed the seizure, or a failover removed it.
            _ => Err(DealerError::Busy),
        }
    }
}

/// Returns the seizure with the `case_id` to store. Fails unless that case is open.
async fn select_open_case(state: &State, request: &StaffRequest) -> Result<StaffRequest, DealerError> {
    let open = state.read_open_cases(&request.subject).await?;
    let request = select_existing_case(request, &open)?;
    if open.iter().any(|case| case.request.case_id == request.case_id) {
        return Ok(request);
    }

    let player = &request.subject;
    Err(invalid_case(match open.first() {
        None => format!("an open case, but {player} has none: check the player's ID, or suspend them first"),
        Some(newest) => format!("an open case of {player}, such as {}", quote_case(&newest.request.case_id)),
    }))
}
