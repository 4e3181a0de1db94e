//! Deposits and withdrawals. The database computes every balance, and refuses one below zero.

use super::MAX_ATTEMPTS;
use super::context::{RequestContext, request_hash};
use super::prepare::new_transfer;
use super::repeat::{self, Scope};
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::WalletAnswer;
use crate::engine::{Chips, PlayerId};
use crate::ledger::{Transfer, TransferKind};
use crate::record::RequestHash;
use crate::store::{Commit, StoreError};
use crate::telemetry;

impl Dealer {
    /// Brings chips from outside into the wallet with this key.
    ///
    /// # Errors
    /// [`DealerError::ChipLimit`] if the wallet would hold too many.
    pub async fn deposit(
        &self,
        player: PlayerId,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletAnswer, DealerError> {
        self.pay(&Transfer::of_wallet(&player, chips, TransferKind::Deposit), context).await
    }

    /// Takes chips out of the wallet with this key.
    ///
    /// # Errors
    /// [`DealerError::BalanceTooLow`] if the wallet holds less.
    pub async fn withdraw(
        &self,
        player: PlayerId,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletAnswer, DealerError> {
        self.pay(&Transfer::of_wallet(&player, chips, TransferKind::Withdrawal), context).await
    }

    /// Carries out a deposit or a withdrawal.
    pub(crate) async fn pay(&self, transfer: &Transfer, context: &RequestContext) -> Result<WalletAnswer, DealerError> {
        let (state, player, hash) = (&*self.state, &transfer.wallet(), payment_hash(transfer));
        let _permit = state.permits.command()?;
        let _guard = self.wallet_locks.lock(player).await?;
        for _ in 0..MAX_ATTEMPTS {
            let (epoch, wallet) = state.store.wallet(player).await?;
            let origin = context.origin(hash, state.now());
            let error = match new_transfer(state, transfer.clone(), &wallet, context, origin).await {
                Ok(new) => {
                    let (balance, tip) = (wallet.balance + transfer.gain(), new.record.tip());
                    match state.store.commit(epoch, Commit::Transfer(Box::new(new))).await {
                        Ok(()) => return Ok(WalletAnswer { player: wallet.player, balance, tip }),
                        Err(StoreError::Conflict | StoreError::BalanceTooLow) => {
                            telemetry::count_conflict();
                            continue;
                        }
                        // Without an earlier record of this request, only the limit can be the cause.
                        Err(StoreError::ChipLimit | StoreError::DuplicateRequest) => DealerError::ChipLimit,
                        Err(refusal @ StoreError::Suspended) => refusal.into(),
                        Err(error) => return Err(error.into()),
                    }
                }
                Err(refusal @ (DealerError::BalanceTooLow { .. } | DealerError::ChipLimit)) => refusal,
                Err(error) => return Err(error),
            };
            // Perhaps this very request has moved the chips before.
            let repeat = repeat::find(state, Scope::Wallet(player), context, hash).await?.ok_or(error)?;
            repeat.confirm(state, epoch).await?;
            let (_, now) = state.store.wallet(player).await.map_err(|error| DealerError::from(error).after_commit())?;
            return Ok(now.into());
        }
        Err(DealerError::Busy)
    }
}

/// Without a currency and a reference, this is the hash that older dealers have stored. So a retry still matches.
fn payment_hash(transfer: &Transfer) -> RequestHash {
    let (wallet, chips) = (transfer.wallet(), transfer.chips.units().to_be_bytes());
    let mut fields = vec![wallet.as_str().as_bytes(), &chips];
    fields.extend(transfer.reference.as_deref().map(str::as_bytes));
    request_hash(if transfer.kind.is_gain() { "Deposit" } else { "Withdraw" }, &fields)
}
