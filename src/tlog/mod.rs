//! The signed log: its turns, its proofs, the feed, and the watcher outside.
//!
//! Hash chains show that a record was changed. They do not show that the owner of the database has erased the newest
//! one, or has hashed a changed stream again. A checkpoint that somebody keeps outside does.

mod checks;
mod error;
pub(crate) mod feed;
mod proofs;
mod run;
mod signing;
mod tiles;
mod turn;
pub mod watcher;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;

pub use error::LogError;
pub use proofs::Latest;
pub(crate) use tiles::Tiles;
pub use turn::Progress;

use crate::evidence::{Checkpoint, Head, Signer, Verifier};
use crate::store::{LogStore, Store, StoreError};
use crate::world::Stopwatch;

/// The log of a database, as one process works on it.
pub struct Log {
    store: Arc<dyn Store>,
    /// They all have the same name.
    keys: Vec<Signer>,
    /// The largest durable tree that this process has checked. The log must always extend it. Locked during a turn.
    known: tokio::sync::Mutex<Head>,
    /// A leaf that a reader could not prove. The next turn decides whether that is a fork, or was a failover.
    suspect: Mutex<Option<u64>>,
    hashed: watch::Sender<Hashed>,
    signed_size: AtomicU64,
    /// The start of the last turn that found or left the log complete.
    complete_at: Mutex<Stopwatch>,
    /// The same, whether or not it was signed.
    hashed_at: Mutex<Stopwatch>,
}

/// How far the feed may read.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Hashed {
    /// The largest head that this process has checked. No failover can lose its leaves.
    pub head: Head,
    /// Why the stored log contradicts it, if it does.
    pub fork: Option<String>,
}

/// The log as this process last saw it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Status {
    /// How many leaves are hashed.
    pub size: u64,
    /// How many the stored checkpoint covers.
    pub signed_size: u64,
    /// How long ago the log was complete, and signed if this process has a key.
    pub lag: Duration,
    /// Whether the log has forked.
    pub is_forked: bool,
    /// How many keys this process has.
    pub keys: usize,
}

impl Log {
    /// The log of this store. Without keys it works unsigned. Several keys must have the same name, and all sign.
    pub fn new(store: Arc<dyn Store>, keys: Vec<Signer>) -> Log {
        Log {
            store,
            keys,
            known: tokio::sync::Mutex::default(),
            suspect: Mutex::default(),
            hashed: watch::Sender::default(),
            signed_size: AtomicU64::default(),
            hashed_at: Mutex::new(Stopwatch::start()),
            complete_at: Mutex::new(Stopwatch::start()),
        }
    }

    /// The public parts of its keys.
    pub fn verifiers(&self) -> impl Iterator<Item = &Verifier> {
        self.keys.iter().map(Signer::verifier)
    }

    /// Follows the hashed head. It is the empty tree until the first turn.
    pub fn subscribe(&self) -> watch::Receiver<Hashed> {
        self.hashed.subscribe()
    }

    /// The state for metrics. It does not ask the store.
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

    /// The hashed head, and when it had all that was committed.
    pub(crate) fn dated_head(&self) -> (Head, Stopwatch) {
        let at = *self.hashed_at.lock();
        (self.hashed.borrow().head, at)
    }

    /// The store, for readers of the feed that keep something in it.
    pub(crate) fn store(&self) -> &dyn Store {
        &*self.store
    }

    /// The part of the store that has the log.
    ///
    /// # Errors
    /// If it has none. Both of our stores do.
    pub fn log_store(&self) -> Result<&dyn LogStore, StoreError> {
        log_store(&*self.store)
    }

    fn fork(&self) -> Option<LogError> {
        self.hashed.borrow().fork.clone().map(LogError::Forked)
    }

    /// Has the next turn check this leaf, if a reader has failed on it with `Forked`.
    fn suspect_if_forked(&self, index: u64, error: &LogError) {
        if matches!(error, LogError::Forked(_)) {
            self.suspect.lock().get_or_insert(index);
        }
    }

    /// Announces a stored head that has passed all checks.
    fn publish(&self, head: Head, checkpoint: Option<&str>) {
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

fn log_store(store: &dyn Store) -> Result<&dyn LogStore, StoreError> {
    store.log().ok_or_else(|| StoreError::Unusable("this kind of store has no log".to_owned()))
}
