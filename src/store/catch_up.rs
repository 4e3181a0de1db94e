//! The read that brings a cached table up to date while another dealer plays its open hand.

use async_trait::async_trait;

use super::{Position, StoreError, StoredHand};
use crate::ledger::{HandId, Seq, TableId};

/// Where a table stands, and what one of its hands has gained.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Progress {
    /// Its `hand` may be the default tip if the hand has fewer records than the caller has seen.
    pub position: Position,
    /// The records that the caller has not seen, and the age of the last one.
    pub added: StoredHand,
}

/// A store that several dealers share.
#[async_trait]
pub trait CatchUp: Send + Sync {
    /// Reads the position of a table and the records of `hand` after `seen`, both from one snapshot. `None` if there is
    /// no such table.
    async fn progress(&self, table: TableId, hand: HandId, seen: Seq) -> Result<Option<Progress>, StoreError>;
}
