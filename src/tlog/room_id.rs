//! The ID of a room, which is the hash of its log's first leaf.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use super::Log;
use super::hold::read_first_leaf;
use crate::evidence::TreeHash;
use crate::store::StoreError;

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
