//! Deposits and withdrawals, and the locks that serialise the commands to a wallet. The database computes every
//! balance, and rejects overdrafts.

use tokio::sync::{Mutex, MutexGuard, SemaphorePermit};

use super::MAX_ATTEMPTS;
use super::context::{RequestContext, request_hash};
use super::prepare::prepare_transfer;
use super::retry::{self, RequestIdScope};
use crate::dealer::Dealer;
use crate::dealer::cancel::check_cancelled;
use crate::dealer::error::{DealerError, LimitKind};
use crate::dealer::limits::{Quota, lock_with_timeout};
use crate::dealer::state::State;
use crate::dealer::view::WalletResponse;
use crate::engine::{Chips, PlayerId};
use crate::ledger::{Seq, Transfer, TransferKind};
use crate::record::{RequestHash, Tip};
use crate::store::{Commit, NewTransfer, StoreError, StoredWallet};
use crate::telemetry;

impl Dealer {
    /// Deposits chips into the wallet whose key is `player`.
    ///
    /// # Errors
    /// [`DealerError::ChipLimit`] if the wallet would hold too many chips.
    pub async fn deposit(
        &self,
        player: PlayerId,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletResponse, DealerError> {
        Ok(self.pay(&Transfer::for_wallet(&player, chips, TransferKind::Deposit), None, context).await?.wallet)
    }

    /// Withdraws chips from the wallet whose key is `player`.
    ///
    /// # Errors
    /// [`DealerError::BalanceTooLow`] if the wallet has too few chips.
    pub async fn withdraw(
        &self,
        player: PlayerId,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletResponse, DealerError> {
        Ok(self.pay(&Transfer::for_wallet(&player, chips, TransferKind::Withdrawal), None, context).await?.wallet)
    }

    /// Executes a deposit or a withdrawal, unless the wallet's `seq` differs from `expected_seq`.
    ///
    /// With `expected_seq`, every attempt of a payment is decided on the same state of the wallet. So a delayed attempt
    /// can never book a payment that another attempt rejected because of that state.
    #[doc(hidden)]
    pub async fn pay(
        &self,
        transfer: &Transfer,
        expected_seq: Option<Seq>,
        context: &RequestContext,
    ) -> Result<Payment, DealerError> {
        let state = &*self.state;
        let wallet_key = &transfer.wallet();
        let hash = payment_hash(transfer);
        let _permit = state.permits.try_acquire_command()?;
        let _guard = self.wallet_locks.lock(wallet_key).await?;

        for _ in 0..MAX_ATTEMPTS {
            let (epoch, wallet) = state.store.wallet(wallet_key).await?;
            // A booked payment returns from inside this match. The match has a value only if no chips moved.
            let result_unless_retry = match prepare_payment(state, transfer, expected_seq, &wallet, context).await {
                Ok(Some(new_transfer)) => {
                    let balance = wallet.balance + transfer.gain();
                    let tip = new_transfer.record.tip();
                    match state.store.commit(epoch, Commit::Transfer(Box::new(new_transfer))).await {
                        Ok(()) => {
                            let wallet = WalletResponse { player: wallet.player, balance, tip };
                            return Ok(Payment { wallet, record: Some(tip) });
                        }
                        // The wallet has changed since it was read.
                        Err(StoreError::Conflict | StoreError::BalanceTooLow) => {
                            telemetry::count_conflict();
                            continue;
                        }
                        Err(StoreError::ChipLimit) => Err(DealerError::ChipLimit),
                        // The search below finds the original, unless a failover has just removed it.
                        Err(StoreError::DuplicateRequest) => Err(DealerError::Busy),
                        Err(refusal @ StoreError::Suspended) => Err(refusal.into()),
                        Err(error) => return Err(error.into()),
                    }
                }
                // The wallet is not at `expected_seq`.
                Ok(None) => Ok(Payment { wallet: wallet.into(), record: None }),
                Err(
                    refusal @ (DealerError::BalanceTooLow { .. }
                    | DealerError::ChipLimit
                    | DealerError::UpgradeNotFinished(_)),
                ) => Err(refusal),
                Err(error) => return Err(error),
            };

            // The request may be a retry of one that already moved the chips. This search must come after the read of
            // the wallet, so that it finds the payment if that is what changed the wallet.
            let Some(original) =
                retry::find_original_request(state, RequestIdScope::Wallet(wallet_key), context, hash).await?
            else {
                if expected_seq.is_some() {
                    // The rejection is final only if a failover cannot undo the state that it is based on.
                    retry::confirm_durable(state, epoch).await?;
                }
                return result_unless_retry;
            };

            let record = Some(original.record);
            original.confirm_durable(state, epoch).await?;
            let (_, current) =
                state.store.wallet(wallet_key).await.map_err(|error| DealerError::from(error).after_commit())?;
            return Ok(Payment { wallet: current.into(), record });
        }

        Err(DealerError::Busy)
    }
}

/// The outcome of a deposit or withdrawal.
#[derive(Debug)]
pub struct Payment {
    /// The current state of the wallet.
    pub wallet: WalletResponse,
    /// The payment's record in the wallet. `None` if nothing was booked, because the wallet is not at `expected_seq`.
    pub record: Option<Tip>,
}

/// Builds the record of a payment, or returns `None` if the wallet is not at `expected_seq`.
async fn prepare_payment(
    state: &State,
    transfer: &Transfer,
    expected_seq: Option<Seq>,
    wallet: &StoredWallet,
    context: &RequestContext,
) -> Result<Option<NewTransfer>, DealerError> {
    if let Some(expected) = expected_seq {
        state.require_payment_field("expected_seq").await?;
        if wallet.tip.seq != expected {
            return Ok(None);
        }
    }
    let origin = context.build_origin(payment_hash(transfer), state.now());
    prepare_transfer(state, transfer.clone(), wallet, context, origin).await.map(Some)
}

/// Computes the request hash of a deposit or withdrawal. Without a currency or a reference, it equals the hash that
/// older dealers stored, so a retry still matches. `expected_seq` is left out, so that a caller who reads the wallet
/// again before retrying still has the retry recognised.
fn payment_hash(transfer: &Transfer) -> RequestHash {
    let wallet = transfer.wallet();
    let chips = transfer.chips.units().to_be_bytes();
    let mut fields = vec![wallet.as_str().as_bytes(), &chips];
    fields.extend(transfer.reference.as_deref().map(str::as_bytes));
    request_hash(if transfer.kind.is_gain() { "Deposit" } else { "Withdraw" }, &fields)
}

/// The maximum number of commands that may hold or wait for one wallet lock. Several wallets share each lock.
const MAX_COMMANDS_PER_LOCK: u32 = 512;

/// Serialises the commands to a wallet within one process, so that they do not conflict in the database. A command
/// always acquires its table's lock before a wallet's lock.
pub(crate) struct WalletLocks([(Quota, Mutex<()>); 64]);

/// Holds a wallet's lock until it is dropped.
pub(super) type WalletGuard<'a> = (MutexGuard<'a, ()>, SemaphorePermit<'a>);

impl WalletLocks {
    pub fn new() -> WalletLocks {
        WalletLocks(std::array::from_fn(|_| (Quota::new(LimitKind::Wallet, MAX_COMMANDS_PER_LOCK), Mutex::new(()))))
    }

    pub(super) async fn lock(&self, player: &PlayerId) -> Result<WalletGuard<'_>, DealerError> {
        let sum = player.as_str().bytes().fold(0_usize, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
        let (quota, mutex) = &self.0[sum % self.0.len()];
        let permit = quota.try_acquire()?;
        let guard = lock_with_timeout(mutex).await?;
        check_cancelled()?;
        Ok((guard, permit))
    }
}
