//! Deposits, withdrawals and internal payments, and the locks that serialise the commands to a wallet. The
//! database computes every balance, and rejects overdrafts.

use tokio::sync::{Mutex, MutexGuard, SemaphorePermit};

use super::context::RequestContext;
use super::execute::RequestIdScope;
use super::prepare::prepare_transfer;
use super::{MAX_ATTEMPTS, execute};
use crate::dealer::Dealer;
use crate::dealer::cancel::check_cancelled;
use crate::dealer::error::{DealerError, InvalidFields, LimitKind};
use crate::dealer::limits::{Quota, lock_with_timeout};
use crate::dealer::state::State;
use crate::dealer::view::WalletResponse;
use crate::engine::{Chips, Currency, TableSettings};
use crate::ledger::{Purpose, Seq, Transfer, TransferKind, WalletKey};
use crate::record::{REPEATED, RequestHash, Tip, payment_hash};
use crate::store::{Commit, Epoch, StoreError, StoredWallet};
use crate::telemetry;

#[doc(hidden)]
impl Dealer {
    /// Deposits chips into a wallet.
    ///
    /// # Errors
    /// [`DealerError::ChipLimit`] if the wallet would hold too many chips.
    pub async fn deposit(
        &self,
        wallet: WalletKey,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletResponse, DealerError> {
        Ok(self.pay(&Transfer::for_wallet(&wallet, chips, TransferKind::Deposit), None, context).await?.wallet)
    }

    /// Withdraws chips from a wallet.
    ///
    /// # Errors
    /// [`DealerError::BalanceTooLow`] if the wallet has too few chips.
    pub async fn withdraw(
        &self,
        wallet: WalletKey,
        chips: Chips,
        context: &RequestContext,
    ) -> Result<WalletResponse, DealerError> {
        Ok(self.pay(&Transfer::for_wallet(&wallet, chips, TransferKind::Withdrawal), None, context).await?.wallet)
    }

    /// Executes a payment, unless the wallet's `seq` differs from `expected_seq`. For an internal payment, pass
    /// the requested side.
    ///
    /// With `expected_seq`, every attempt of a payment is decided on the same state of the wallet. So a delayed attempt
    /// can never book a payment that another attempt rejected because of that state.
    pub async fn pay(
        &self,
        transfer: &Transfer,
        expected_seq: Option<Seq>,
        context: &RequestContext,
    ) -> Result<Payment, DealerError> {
        let state = &*self.state;
        let wallet_key = &transfer.wallet();
        let hash = payment_hash(transfer);
        telemetry::describe_call(|call| call.expected_seq = expected_seq.map(|seq| seq.0));
        let _permit = state.permits.try_acquire_command()?;
        // Internal payments contend for the wallet of the house or the pool. They take only that lock, because two
        // could deadlock.
        let other_key = transfer.other_side().map(|side| side.wallet());
        let _guard = self.wallet_locks.lock(other_key.as_ref().unwrap_or(wallet_key)).await?;

        if let Some(refusal) = self.refuse_currency_of(transfer, context).await? {
            let (epoch, _) = state.store.wallet(wallet_key).await?;
            let original = find_original_payment(state, wallet_key, epoch, context, hash).await?;
            return original.ok_or(DealerError::Invalid(refusal));
        }

        for _ in 0..MAX_ATTEMPTS {
            let (epoch, wallet) = state.store.wallet(wallet_key).await?;
            match try_book_payment(state, transfer, expected_seq, epoch, wallet, context).await? {
                PaymentAttempt::Booked(payment) => return Ok(payment),
                PaymentAttempt::Conflict => telemetry::count_conflict(),
                PaymentAttempt::NotBooked { response } => {
                    // The request may be a retry of one that already moved the chips. This search must come after the
                    // read of the wallet, so that it finds the payment if that is what changed the wallet.
                    if let Some(original) = find_original_payment(state, wallet_key, epoch, context, hash).await? {
                        return Ok(original);
                    }
                    // This fails if the other wallet has the ID from another request. If it finds this one, then
                    // another dealer has booked it since the search above.
                    if let Some(other_key) = &other_key
                        && find_original_payment(state, other_key, epoch, context, hash).await?.is_some()
                    {
                        continue;
                    }
                    if expected_seq.is_some() {
                        // The rejection is final only if a failover cannot undo the state that it is based on.
                        execute::confirm_durable(state, epoch).await?;
                    }
                    return response;
                }
            }
        }

        Err(DealerError::Busy)
    }
}

/// The outcome of a payment.
#[derive(Debug)]
pub struct Payment {
    /// The current state of the wallet.
    pub wallet: WalletResponse,
    /// The payment's record in the wallet. `None` if nothing was booked, because the wallet is not at `expected_seq`.
    pub record: Option<Tip>,
}

enum PaymentAttempt {
    Booked(Payment),
    /// The wallet has changed since it was read.
    Conflict,
    /// No chips moved. The response applies unless the request is a retry of a booked payment.
    NotBooked {
        response: Result<Payment, DealerError>,
    },
}

/// Tries once to book a payment on the wallet as it was read in `epoch`.
async fn try_book_payment(
    state: &State,
    transfer: &Transfer,
    expected_seq: Option<Seq>,
    epoch: Epoch,
    wallet: StoredWallet,
    context: &RequestContext,
) -> Result<PaymentAttempt, DealerError> {
    let refused = |refusal: DealerError| PaymentAttempt::NotBooked { response: Err(refusal) };

    let prepared = match prepare_payment(state, transfer, expected_seq, &wallet, context).await {
        Err(
            refusal @ (DealerError::BalanceTooLow { .. } | DealerError::ChipLimit | DealerError::UpgradeNotFinished(_)),
        ) => return Ok(refused(refusal)),
        prepared => prepared?,
    };
    let Some((tip, commit)) = prepared else {
        // The wallet is not at `expected_seq`.
        return Ok(PaymentAttempt::NotBooked { response: Ok(Payment { wallet: wallet.into(), record: None }) });
    };

    let balance = wallet.balance + transfer.gain();
    let commit = async {
        state.admit_commit(Some(epoch)).await?;
        state.store.commit(epoch, commit).await
    };
    match commit.await {
        Ok(()) => {
            let wallet = WalletResponse { key: wallet.key, balance, tip };
            Ok(PaymentAttempt::Booked(Payment { wallet, record: Some(tip) }))
        }
        Err(StoreError::Conflict | StoreError::BalanceTooLow) => Ok(PaymentAttempt::Conflict),
        Err(StoreError::ChipLimit) => Ok(refused(DealerError::ChipLimit)),
        // `pay` responds with the original payment instead, unless a failover has just removed it.
        Err(StoreError::DuplicateRequest) => Ok(refused(DealerError::Busy)),
        Err(refusal @ StoreError::Suspended) => Ok(refused(refusal.into())),
        Err(error) => Err(error.into()),
    }
}

/// Returns the payment that was already booked under this request ID, after confirming that it is durable.
pub(super) async fn find_original_payment(
    state: &State,
    wallet_key: &WalletKey,
    epoch: Epoch,
    context: &RequestContext,
    hash: RequestHash,
) -> Result<Option<Payment>, DealerError> {
    let scope = RequestIdScope::Wallet(wallet_key);
    let Some(original) = execute::find_original_request(state, scope, context, hash).await? else { return Ok(None) };

    let record = Some(original.record);
    original.confirm_durable(state, epoch).await?;
    let (_, current) = state.store.wallet(wallet_key).await.map_err(|error| DealerError::from(error).after_commit())?;
    Ok(Some(Payment { wallet: current.into(), record }))
}

/// Returns the wallet's new tip and the commit of a payment, or `None` if the wallet is not at `expected_seq`.
async fn prepare_payment(
    state: &State,
    transfer: &Transfer,
    expected_seq: Option<Seq>,
    wallet: &StoredWallet,
    context: &RequestContext,
) -> Result<Option<(Tip, Commit)>, DealerError> {
    if expected_seq.is_some_and(|expected| wallet.tip.seq != expected) {
        return Ok(None);
    }
    let origin = context.build_origin(payment_hash(transfer), state.now());
    let new_transfer = prepare_transfer(state, transfer.clone(), wallet, context, origin.clone()).await?;
    let tip = new_transfer.record.tip();
    let Some(other_side) = transfer.other_side() else {
        return Ok(Some((tip, Commit::Transfer(Box::new(new_transfer)))));
    };

    // If the epoch has changed since the first read, the commit fails.
    let (_, other) = state.store.wallet(&other_side.wallet()).await?;
    let other_side = prepare_transfer(state, other_side, &other, context, origin).await?;
    Ok(Some((tip, Commit::InternalPayment(Box::new([other_side, new_transfer])))))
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

    pub(super) async fn lock(&self, wallet: &WalletKey) -> Result<WalletGuard<'_>, DealerError> {
        let sum = wallet.as_str().bytes().fold(0_usize, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
        let (quota, mutex) = &self.0[sum % self.0.len()];
        let permit = quota.try_acquire()?;
        let guard = lock_with_timeout(mutex).await?;
        check_cancelled()?;
        Ok((guard, permit))
    }
}

// Keeps a room that has declared its cash currencies from gaining another by a typing error. Chips that exist can
// always be played and leave, and a restore repeats whatever was once booked.

impl Dealer {
    /// Returns the refusal of a deposit or of a payment into the pool, if the room must not take it in its currency.
    async fn refuse_currency_of(
        &self,
        Transfer { currency, kind, .. }: &Transfer,
        context: &RequestContext,
    ) -> Result<Option<InvalidFields>, DealerError> {
        match kind {
            _ if self.takes_cash_in(currency) || context.trace == REPEATED => return Ok(None),
            TransferKind::Paid(Purpose::Entry | Purpose::Guarantee) => {
                return Ok(Some(InvalidFields::one("currency", self.describe_declared())));
            }
            TransferKind::Deposit => {}
            _ => return Ok(None),
        }
        let found = self.catalogue.list(self.store().parts().currencies, [currency.clone()].into()).await?;
        let expected = format!("{}, or the currency of a tournament that has a table", self.describe_declared());
        Ok((!found.iter().any(|it| it.is_tournament)).then(|| InvalidFields::one("currency", expected)))
    }

    /// Checks that the currency of a new table suits its kind.
    pub(super) fn check_currency_of_table(&self, settings: &TableSettings) -> Result<(), InvalidFields> {
        let currency = &settings.currency;
        let expected = match settings.tournament {
            None if !self.takes_cash_in(currency) => self.describe_declared(),
            Some(_) if self.catalogue.declared().contains(currency) => {
                "a new name for the tournament's chips, and not a cash currency".to_owned()
            }
            _ => return Ok(()),
        };
        Err(InvalidFields::one("settings.currency", expected))
    }

    fn takes_cash_in(&self, currency: &Currency) -> bool {
        let declared = self.catalogue.declared();
        declared.is_empty() || declared.contains(currency) || currency.as_str() == Currency::TRIAL
    }

    fn describe_declared(&self) -> String {
        let name = |it: &Currency| if it.is_default() { "no value".to_owned() } else { format!("\"{it}\"") };
        let names: Vec<_> = self.catalogue.declared().iter().map(name).collect();
        format!("a cash currency that this room has declared ({})", names.join(" or "))
    }
}
