//! Serialises the commands to a wallet within one process, so that they do not conflict in the database. A command
//! always acquires its table's lock before a wallet's lock.

use tokio::sync::{Mutex, MutexGuard, SemaphorePermit};

use crate::dealer::cancel::check_cancelled;
use crate::dealer::error::{Crowd, DealerError};
use crate::dealer::limits::{Quota, lock_with_timeout};
use crate::engine::PlayerId;

/// The maximum number of commands that hold or wait for one lock. Several wallets share a lock.
const MAX_COMMANDS_PER_LOCK: u32 = 512;

pub(crate) struct WalletLocks([(Quota, Mutex<()>); 64]);

/// Holds a wallet's lock until it is dropped.
pub(super) type WalletGuard<'a> = (MutexGuard<'a, ()>, SemaphorePermit<'a>);

impl WalletLocks {
    pub fn new() -> WalletLocks {
        WalletLocks(std::array::from_fn(|_| (Quota::new(Crowd::Wallet, MAX_COMMANDS_PER_LOCK), Mutex::new(()))))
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
