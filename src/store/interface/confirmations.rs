//! Tracks which reads a failover could still undo.
//!
//! Postgres writes a commit locally, and then waits for its synchronous standby. If that wait is cancelled, or the
//! server restarts, everybody can read the commit although the standby lacks it. A standby receives commits in order.
//! So a read is *confirmed* once the same server has acknowledged any commit that began after that read.
//!
//! A store numbers its reads, and adds each to the [`CallReads`] of the current task. The dealer confirms those before
//! it responds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

use super::error::StoreError;
use super::state::Epoch;

tokio::task_local! {
    static CURRENT: CallReads;
}

/// The position of a read among all reads of one store. The default comes before any read, so it is always confirmed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct ReadNumber(u64);

/// Stands for all reads, including future ones.
const ALL_READS: ReadNumber = ReadNumber(u64::MAX);

/// The reads of one store, and how far they are confirmed.
#[derive(Default)]
pub struct Confirmations {
    reads: AtomicU64,
    /// The last confirmed read of each primary that this store has seen.
    confirmed: Mutex<BTreeMap<Epoch, ReadNumber>>,
}

impl Confirmations {
    /// Records that the server of `epoch` is a primary. Without a synchronous standby, none of its reads needs a
    /// confirmation, because a failover can lose even its acknowledged commits.
    pub fn observe_primary(&self, epoch: Epoch, is_synchronous: bool) {
        let mut all = self.confirmed.lock();
        let confirmed = all.entry(epoch).or_default();
        if !is_synchronous {
            *confirmed = ALL_READS;
        } else if *confirmed == ALL_READS {
            *confirmed = ReadNumber::default();
        }
    }

    /// Records that the current call has just read from the server of `epoch`.
    pub fn record_read(&self, epoch: Epoch) {
        self.add_to_call(epoch, self.number_read());
    }

    /// Runs `commit`, which must succeed only if the server of `epoch` has acknowledged a write. Its success confirms
    /// all earlier reads of that server.
    ///
    /// # Errors
    /// Returns the error of `commit`.
    pub async fn confirm_by(
        &self,
        epoch: Epoch,
        commit: impl Future<Output = Result<(), StoreError>>,
    ) -> Result<(), StoreError> {
        let last_read = ReadNumber(self.reads.load(Ordering::SeqCst));
        commit.await?;

        if let Some(confirmed) = self.confirmed.lock().get_mut(&epoch) {
            *confirmed = last_read.max(*confirmed);
        }
        Ok(())
    }

    /// Returns the number of a read that has just ended.
    pub(crate) fn number_read(&self) -> ReadNumber {
        ReadNumber(self.reads.fetch_add(1, Ordering::SeqCst) + 1)
    }

    /// Records that the current call uses the data of a read. Does nothing in a background job.
    pub(crate) fn add_to_call(&self, epoch: Epoch, read: ReadNumber) {
        if !self.is_confirmed(epoch, read) {
            _ = CURRENT.try_with(|call| call.add(epoch, read));
        }
    }

    /// Whether the commits of this server wait for a standby.
    pub(crate) fn is_synchronous(&self, epoch: Epoch) -> bool {
        !self.is_confirmed(epoch, ALL_READS)
    }

    pub(super) fn is_confirmed(&self, epoch: Epoch, read: ReadNumber) -> bool {
        let all = self.confirmed.lock();
        // A standby cannot confirm. A store that has never seen a primary was set up to read from one anyway.
        all.is_empty() || read <= all.get(&epoch).copied().unwrap_or_default()
    }
}

/// The last unconfirmed read of one call, for each server that the call has read from. Clones share the reads.
#[derive(Clone, Default)]
pub(crate) struct CallReads(Arc<Mutex<BTreeMap<Epoch, ReadNumber>>>);

impl CallReads {
    /// Returns the reads of the current call. A task that reads for the call must [`track`](CallReads::track) them.
    pub fn current() -> CallReads {
        CURRENT.try_with(CallReads::clone).unwrap_or_default()
    }

    /// Runs `work`, and adds its reads to these.
    pub fn track<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), work)
    }

    fn add(&self, epoch: Epoch, read: ReadNumber) {
        let mut reads = self.0.lock();
        let last = reads.entry(epoch).or_default();
        *last = read.max(*last);
    }

    pub(super) fn take(&self) -> BTreeMap<Epoch, ReadNumber> {
        std::mem::take(&mut *self.0.lock())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: Epoch = Epoch(1);
    const NEW: Epoch = Epoch(2);

    #[tokio::test]
    async fn only_a_later_commit_of_the_same_server_confirms_a_read() {
        let confirmations = Confirmations::default();
        confirmations.observe_primary(OLD, true);
        confirmations.observe_primary(NEW, true);
        let before = confirmations.number_read();
        let mut during = ReadNumber::default();

        let commit = async {
            during = confirmations.number_read();
            Ok(())
        };
        confirmations.confirm_by(NEW, commit).await.expect("a commit");
        confirmations.confirm_by(OLD, async { Err(StoreError::OutcomeUnknown) }).await.expect_err("no standby");

        assert!(confirmations.is_confirmed(NEW, before));
        assert!(!confirmations.is_confirmed(NEW, during));
        assert!(!confirmations.is_confirmed(OLD, before));
    }

    #[test]
    fn reads_need_confirmation_only_while_the_primary_is_synchronous() {
        let confirmations = Confirmations::default();
        let read = confirmations.number_read();
        assert!(confirmations.is_confirmed(OLD, read), "only a standby was seen");

        for is_synchronous in [false, true, false] {
            confirmations.observe_primary(NEW, is_synchronous);

            assert_eq!(confirmations.is_confirmed(NEW, read), !is_synchronous);
            assert!(!confirmations.is_confirmed(OLD, read), "a standby is no longer trusted");
        }
    }
}
