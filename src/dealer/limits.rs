//! Limits for the work in progress. Beyond a limit, a request is refused at once, so that queues stay short.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use super::caller::check_caller;
use super::{Dealer, DealerError};

/// The resources that a dealer may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// Memory for cached tables, in bytes.
    pub cache_bytes: usize,
    /// The number of commands in progress at one time.
    pub commands: u32,
    /// The number of reads that use the store at one time. Other reads wait, so that commands are not delayed.
    pub reads: u32,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits { cache_bytes: 256 * 1024 * 1024, commands: 4_096, reads: 4 }
    }
}

/// The number of commands in progress at one table, including those that wait. Eight players and their platform never
/// need as many. Without this limit, one flooded table could block all others.
pub(super) const AT_ONE_TABLE: u32 = 64;

/// The same limit for wallets. It is higher, because several wallets share a queue.
pub(super) const AT_ONE_WALLET: u32 = 512;

/// The number of reads that may wait.
const WAITING_READS: u32 = 4_096;

/// The limit that was reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Crowd {
    /// Commands of all callers.
    Commands,
    /// Commands to one table.
    Table,
    /// Commands to one wallet, or to those that share its queue.
    Wallet,
    /// Reads.
    Reads,
    /// Reconciliations.
    Reconciliations,
}

impl std::fmt::Display for Crowd {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Crowd::Commands => "too many commands are in progress",
            Crowd::Table => "too many commands are in progress at this table",
            Crowd::Wallet => "too many commands are in progress for this wallet",
            Crowd::Reads => "too many reads are waiting",
            Crowd::Reconciliations => "another reconciliation is running",
        })
    }
}

/// The semaphores for the limits of a dealer.
pub(super) struct Places {
    commands: Semaphore,
    waiting_reads: Semaphore,
    reads: Semaphore,
    reconciliations: Arc<Semaphore>,
}

impl Places {
    pub fn new(limits: &Limits) -> Places {
        let places = |count: u32| Semaphore::new(count as usize);
        Places {
            commands: places(limits.commands),
            waiting_reads: places(WAITING_READS),
            reads: places(limits.reads.max(1)),
            reconciliations: Arc::new(places(1)),
        }
    }
}

/// Takes a permit, or refuses the request if there is none.
pub(super) fn enter(places: &Semaphore, crowd: Crowd, limit: u32) -> Result<SemaphorePermit<'_>, DealerError> {
    places.try_acquire().map_err(|_| DealerError::Crowded { crowd, limit })
}

/// A command in progress. When the last one is dropped, watchers get their updates.
pub(super) struct CommandPermit<'a> {
    dealer: &'a Dealer,
    permit: Option<SemaphorePermit<'a>>,
}

impl Drop for CommandPermit<'_> {
    fn drop(&mut self) {
        drop(self.permit.take());
        if !self.dealer.has_commands() {
            self.dealer.feed.wakeups.begin_gap();
        }
    }
}

impl Dealer {
    /// Takes a permit for a command.
    pub(super) fn begin_command(&self) -> Result<CommandPermit<'_>, DealerError> {
        let permit = enter(&self.places.commands, Crowd::Commands, self.limits.commands)?;
        Ok(CommandPermit { dealer: self, permit: Some(permit) })
    }

    /// Whether a command of a caller is in progress.
    pub(super) fn has_commands(&self) -> bool {
        self.places.commands.available_permits() < self.limits.commands as usize
    }

    /// Waits for a permit to read from the store. If the caller is gone by then, nothing is read.
    pub(super) async fn begin_read(&self) -> Result<SemaphorePermit<'_>, DealerError> {
        let _waiting = enter(&self.places.waiting_reads, Crowd::Reads, WAITING_READS)?;
        // The semaphore is never closed.
        let place = self.places.reads.acquire().await.map_err(|_| DealerError::Busy)?;
        check_caller()?;
        Ok(place)
    }

    /// Takes the permit for a reconciliation. Only one may run at a time, because it reads the whole database.
    ///
    /// # Errors
    /// [`DealerError::Crowded`] if one is running.
    pub fn begin_reconciliation(&self) -> Result<OwnedSemaphorePermit, DealerError> {
        let place = Arc::clone(&self.places.reconciliations).try_acquire_owned();
        place.map_err(|_| DealerError::Crowded { crowd: Crowd::Reconciliations, limit: 1 })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::sync::oneshot;
    use tokio::time::timeout;

    use super::*;
    use crate::dealer::Decks;
    use crate::fairness::SealingKey;
    use crate::store::sqlite::SqliteStore;
    use crate::world::World;

    #[tokio::test]
    async fn watchers_are_woken_when_the_last_command_ends() {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Arc::new(SqliteStore::open(&folder.path().join("x.db")).await.expect("a store"));
        let dealer = Arc::new(Dealer::new(store, World::system(), SealingKey::new([1; 32]), Decks::OsEntropy));
        let copy = Arc::clone(&dealer);
        tokio::spawn(async move { copy.feed.wakeups.run(Duration::from_hours(1), || copy.has_commands()).await });

        let commands = [dealer.begin_command().expect("a permit"), dealer.begin_command().expect("a permit")];
        let (wakeup, mut watcher) = oneshot::channel();
        dealer.feed.wakeups.add(vec![wakeup]);
        for command in commands {
            assert!(timeout(Duration::from_millis(30), &mut watcher).await.is_err(), "a command is in progress");
            drop(command);
        }
        timeout(Duration::from_secs(30), watcher).await.expect("the gap is used").expect("woken");
    }
}
