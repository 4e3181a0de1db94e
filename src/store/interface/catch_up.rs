//! The read that brings a cached table up to date while another dealer plays its open hand.

use async_trait::async_trait;

use super::error::StoreError;
use super::state::{Position, StoredHand};
use crate::ledger::{HandId, Seq, TableId};

/// A table's position, and the records that were added to one of its hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Progress {
    /// The table's position. If the hand has fewer records than the caller has seen, `position.hand` may be
    /// `Tip::default()`.
    pub position: Position,
    /// The records that the caller has not seen, and the age of the last one.
    pub added: StoredHand,
}

/// Incremental reads from a store that several dealers share.
#[async_trait]
pub trait CatchUp: Send + Sync {
    /// Reads the position of a table and the records of `hand` after `seen`, both from one snapshot. Returns `None` if
    /// the table does not exist.
    async fn read_progress(&self, table: TableId, hand: HandId, seen: Seq) -> Result<Option<Progress>, StoreError>;
}
