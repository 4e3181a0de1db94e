//! The signed log: hashing and signing, proofs, the feed, and the external log watcher.
//!
//! Hash chains reveal that a record was changed. They do not reveal that the database owner deleted the newest record,
//! or rehashed a modified stream. A checkpoint saved outside the database detects both.

mod error;
pub(crate) mod feed;
pub(crate) mod hold;
mod proofs;
mod release;
mod run;
mod successor;
mod tiles;
mod turn;
pub mod watcher;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

pub use error::LogError;
use hold::Guard;
use parking_lot::Mutex;
use proofs::KnownRoom;
pub use proofs::LatestCheckpoint;
pub use release::{keys_for_checkpoint, keys_for_release, keys_for_store, release_time, verifiers_for_releases};
pub(crate) use successor::VerifiedLog;
pub(crate) use tiles::{RecentTiles, Tiles};
use tokio::sync::watch;
pub use turn::Progress;

use crate::evidence::{Checkpoint, Head, Signer, Verifier};
use crate::store::{LogStore, Store, StoreError};
use crate::world::Stopwatch;

/// One process's handle to a database's signed log.
pub struct Log {
    store: Arc<dyn Store>,
    /// The signing keys, which all have the same name.
    keys: Vec<Signer>,
    /// Decides whether the database may be used, and learns each head for its witness.
    guard: OnceLock<Arc<Guard>>,
    /// The largest durable tree that this process has verified. The log must always extend this tree. The lock is held
    /// while `Log::run_once` runs.
    known: tokio::sync::Mutex<Head>,
    /// The index of a leaf that a reader failed to prove. The next call to `Log::run_once` determines whether the cause
    /// was a fork or a failover.
    suspect: Mutex<Option<u64>>,
    recent_tiles: RecentTiles,
    room: KnownRoom,
    /// The checkpoint whose signatures were verified last, and the result.
    last_verified: Mutex<Option<(String, turn::SigningState)>>,
    hashed: watch::Sender<HashedHead>,
    signed_size: AtomicU64,
    /// When the log was last up to date: fully hashed, and also signed if this process has a key. This is the start
    /// time of the `Log::run_once` call that found it so.
    complete_at: Mutex<Stopwatch>,
    /// Like `complete_at`, but requires only that the log was fully hashed, not that it was signed.
    hashed_at: Mutex<Stopwatch>,
    /// Held by `Log::run`. `grpc::serve` and `Dealer::run_jobs` both start it, and one is enough.
    runner: tokio::sync::Mutex<()>,
}

/// The hashed part of the log, which limits how far the feed may read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HashedHead {
    /// The size and root hash of the largest tree that this process has verified. Its leaves survive a failover.
    pub head: Head,
    /// The reason why the stored log contradicts `head`, if the log has forked.
    pub fork: Option<String>,
}

/// The state of the log as last seen by this process.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Status {
    /// The number of hashed leaves.
    pub size: u64,
    /// The number of leaves that the stored checkpoint covers.
    pub signed_size: u64,
    /// The time since the log was last up to date, which means fully hashed and, if this process has a key, signed.
    pub lag: Duration,
    /// Whether the log has forked.
    pub is_forked: bool,
    /// The number of signing keys that this process has.
    pub keys: usize,
}

impl Log {
    /// Creates a handle to the store's log. Without keys, the log is hashed but not signed. If there are several keys,
    /// they must have the same name, and each one signs every checkpoint.
    pub fn new(store: Arc<dyn Store>, keys: Vec<Signer>) -> Log {
        Log {
            store,
            keys,
            guard: OnceLock::new(),
            known: tokio::sync::Mutex::default(),
            suspect: Mutex::default(),
            recent_tiles: RecentTiles::default(),
            room: KnownRoom::default(),
            last_verified: Mutex::default(),
            hashed: watch::Sender::default(),
            signed_size: AtomicU64::default(),
            hashed_at: Mutex::new(Stopwatch::start()),
            complete_at: Mutex::new(Stopwatch::start()),
            runner: tokio::sync::Mutex::default(),
        }
    }

    /// Only the first guard that is set has any effect.
    pub(crate) fn set_guard(&self, guard: &Arc<Guard>) {
        self.guard.get_or_init(|| Arc::clone(guard));
    }

    /// Succeeds if what was read from the log may leave this process.
    pub(crate) async fn admit(&self) -> Result<(), StoreError> {
        let Some(guard) = self.guard.get() else { return Ok(()) };
        guard.admit().await
    }

    /// Returns the verifier key of each signing key.
    pub fn verifiers(&self) -> impl Iterator<Item = &Verifier> {
        self.keys.iter().map(Signer::verifier)
    }

    /// Subscribes to changes of the hashed part of the log. The value is the empty tree until `Log::run_once` first
    /// runs.
    pub fn subscribe(&self) -> watch::Receiver<HashedHead> {
        self.hashed.subscribe()
    }

    /// Returns the log's status for metrics, without querying the store.
    pub fn status(&self) -> Status {
        let hashed = self.hashed.borrow();
        Status {
            size: hashed.head.size,
            signed_size: self.signed_size.load(Ordering::Relaxed),
            lag: self.complete_at.lock().elapsed(),
            is_forked: hashed.fork.is_some(),
            keys: self.keys.len(),
        }
    }

    /// Returns the head of the hashed tree, and the last time at which that tree included everything committed.
    pub(crate) fn head_with_time(&self) -> (Head, Stopwatch) {
        let at = *self.hashed_at.lock();
        (self.hashed.borrow().head, at)
    }

    /// Returns the underlying store, for feed consumers that save their state in it.
    pub(crate) fn store(&self) -> &dyn Store {
        &*self.store
    }

    /// Returns the store's interface to the log.
    ///
    /// # Errors
    /// If the store does not support a log. Both built-in stores do.
    pub fn log_store(&self) -> &dyn LogStore {
        self.store.parts().log
    }

    fn fork_error(&self) -> Option<LogError> {
        self.hashed.borrow().fork.clone().map(LogError::Forked)
    }

    /// If reading a leaf failed with `Forked`, records its index so that the next `Log::run_once` verifies the leaf.
    fn schedule_recheck_if_forked(&self, index: u64, error: &LogError) {
        if matches!(error, LogError::Forked(_)) {
            self.suspect.lock().get_or_insert(index);
        }
    }

    /// Sends a stored head to subscribers. The head must have passed all checks.
    fn publish_head(&self, head: Head, checkpoint: Option<&str>) {
        let checkpoint = checkpoint.and_then(|note| note.parse::<Checkpoint>().ok());
        self.signed_size.store(checkpoint.map_or(0, |checkpoint| checkpoint.head().size), Ordering::Relaxed);
        self.hashed.send_if_modified(|hashed| {
            let has_grown = head.size > hashed.head.size;
            if has_grown {
                hashed.head = head;
            }
            hashed.fork.take().is_some() || has_grown
        });
    }
}
