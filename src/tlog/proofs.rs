//! Read access to the log: checkpoints, proofs, the room's ID, and the tree at an earlier size.

use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::hold::read_first_leaf;
use super::tiles::{Tiles, push_leaves, read_leaves};
use super::{Log, LogError};
use crate::evidence::{Checkpoint, Frontier, Inclusion, Leaf, Malformed, TreeHash};
use crate::store::{StoreError, StoredLog};

/// The latest checkpoint.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LatestCheckpoint {
    /// The signed note.
    pub note: String,
    /// The parsed contents of the note.
    pub checkpoint: Checkpoint,
    /// The proof that the checkpoint extends the tree of size `old_size`. Empty unless that tree is smaller than the
    /// checkpoint's.
    pub consistency: Vec<TreeHash>,
}

impl Log {
    /// Returns the stored checkpoint, with a consistency proof from `old_size`. The checkpoint is returned without
    /// being verified, because a log watcher needs to see an invalid checkpoint in order to report it.
    ///
    /// # Errors
    /// `NotSigned` if there is no checkpoint. `Forked` if a proof is requested, but this dealer knows of a fork or
    /// lacks the hashes.
    pub async fn checkpoint(&self, old_size: u64) -> Result<LatestCheckpoint, LogError> {
        let store = self.log_store();
        let (note, checkpoint) = parse_checkpoint(store.read_log_state().await?)?;
        if let Some(fork) = self.fork_error()
            && (1..=checkpoint.head().size).contains(&old_size)
        {
            return Err(fork);
        }
        let consistency =
            Tiles::new(store, checkpoint.head().size, &self.recent_tiles).consistency_proof(old_size).await?;
        Ok(LatestCheckpoint { note, checkpoint, consistency })
    }

    /// Proves that the stored checkpoint covers this leaf, whose record must be committed.
    ///
    /// # Errors
    /// `NotSigned` or `NotLoggedYet` if no checkpoint covers the leaf, `Differs` if the log has a different leaf or
    /// none, and `Forked` if the proof does not verify.
    pub async fn prove_inclusion(&self, leaf: &Leaf) -> Result<Inclusion, LogError> {
        let store = self.log_store();
        let bytes = leaf.encode();

        // Read the queue before the log, so that a leaf that moves from the queue to the log in between is not reported
        // as missing.
        let stored = store.read_log_state().await?;
        let has_queued = stored.has_queued;
        let (note, checkpoint) = parse_checkpoint(stored)?;

        let found = store.find_leaves(&leaf.subject).await?;
        let size = checkpoint.head().size;
        let index = match found.as_slice() {
            [] if has_queued => return Err(LogError::NotLoggedYet),
            // If the log has two leaves for one subject, neither proves anything.
            [only] if only.bytes == bytes => only.index,
            _ => return Err(LogError::Differs(leaf.subject.clone())),
        };
        if index >= size {
            return Err(self.fork_error().unwrap_or(LogError::NotLoggedYet));
        }

        let proved = async {
            let path = Tiles::new(store, size, &self.recent_tiles).inclusion_proof(index).await?;
            let inclusion = Inclusion::new(index, path, &note).map_err(unreadable_checkpoint)?;
            if !inclusion.proves(&bytes) {
                return Err(LogError::Forked(format!("the stored checkpoint does not cover leaf {index}")));
            }
            Ok(inclusion)
        };
        proved.await.inspect_err(|error| self.schedule_recheck_if_forked(index, error))
    }

    /// Returns the tree of the first `size` leaves, or `None` if the log has fewer.
    ///
    /// # Errors
    /// `Forked` if leaves or hashes are missing.
    pub async fn tree_at(&self, size: u64) -> Result<Option<Frontier>, LogError> {
        let store = self.log_store();
        let stored = store.read_log_state().await?;
        if size > stored.leaves {
            return Ok(None);
        }
        // Hash any leaves beyond the stored head, because a failover can lose the latest head but keep its leaves.
        let mut tree = Tiles::new(store, size.min(stored.head.size), &self.recent_tiles).frontier().await?;
        push_leaves(store, &mut tree, size).await?;
        Ok(Some(tree))
    }

    /// Returns the leaves with these indexes.
    ///
    /// # Errors
    /// `Forked` if a leaf is missing.
    pub async fn leaves(&self, indexes: Range<u64>) -> Result<Vec<Vec<u8>>, LogError> {
        read_leaves(self.log_store(), indexes).await
    }
}

fn parse_checkpoint(stored: StoredLog) -> Result<(String, Checkpoint), LogError> {
    let note = stored.checkpoint.ok_or(LogError::NotSigned)?;
    let checkpoint = note.parse().map_err(unreadable_checkpoint)?;
    Ok((note, checkpoint))
}

fn unreadable_checkpoint(why: Malformed) -> LogError {
    LogError::Forked(format!("the stored checkpoint cannot be read: {why}"))
}

/// What this process knows of its room's ID, so that it can name the room during an outage of the database.
#[derive(Default)]
pub(super) struct KnownRoom {
    /// Set only when a failover can no longer remove the first leaf.
    id: OnceLock<TreeHash>,
    /// Whether the last turn found no leaf. It is false before the first turn.
    is_empty: AtomicBool,
}

impl KnownRoom {
    pub fn record_leaf_count(&self, leaves: u64) {
        self.is_empty.store(leaves == 0, Ordering::Relaxed);
    }
}

impl Log {
    /// Returns the ID of the room, or `None` if its log is empty. Reads the store only if no turn has found the answer.
    pub(crate) async fn room_id(&self) -> Result<Option<TreeHash>, StoreError> {
        let known = self.room.id.get().copied();
        if known.is_some() || self.room.is_empty.load(Ordering::Relaxed) {
            return Ok(known);
        }

        let is_durable = self.hashed.borrow().head.size > 0;
        let id = read_first_leaf(self.log_store()).await?;
        if is_durable && let Some(id) = id {
            self.room.id.get_or_init(|| id);
        }
        Ok(id)
    }
}
