//! What a dealer remembers of its database, so that it can prove a loss.

use crate::evidence::{Head, TreeHash};
use crate::record::Micros;
use crate::store::stamps::{Reach, StaffMark};
use crate::store::{LogStore, StoreError, StoredLog};
use crate::tlog::turn::{SigningState, catch_up_to_known, load_and_verify_tree};
use crate::tlog::{LogError, RecentTiles};

/// The latest state of a database that a dealer has seen, and that no crash or synchronous failover can undo. It may be
/// stale, so it can prove a loss, but never that there was none.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Witness {
    /// Where the dealer found the database.
    pub address: String,
    /// The room's ID, which is the hash of its log's first leaf. An empty room has none.
    pub first_leaf: Option<TreeHash>,
    /// When a restore last ended a hold.
    pub release: Option<Micros>,
    pub head: Head,
    /// The newest staff record. The log has no leaves for those.
    pub staff_record: Option<StaffMark>,
}

impl Witness {
    /// Whether this is known to be a witness of the room with this ID.
    pub fn is_of(&self, room: Option<TreeHash>) -> bool {
        room.is_some() && room == self.first_leaf
    }

    /// Returns the number of the staff record to pass to `read_reach`.
    pub fn staff_number(&self) -> i64 {
        self.staff_record.map_or(0, |record| record.number)
    }

    /// Whether the database has gone back to before the witness's staff record. A gap is damage, which proves nothing.
    pub fn has_lost_staff_record(&self, reach: &Reach) -> bool {
        self.staff_record.is_some_and(|seen| {
            let first = reach.staff_records.iter().find(|record| record.number >= seen.number);
            first.is_none_or(|record| record.number == seen.number && record.at != seen.at)
        })
    }

    /// Whether the database has not come as far as the witness. Only a comparison of the logs tells a loss from damage.
    pub(super) fn is_beyond(&self, reach: &Reach) -> bool {
        self.head.size > reach.leaves || self.has_lost_staff_record(reach)
    }
}

pub(crate) async fn read_first_leaf(store: &dyn LogStore) -> Result<Option<TreeHash>, StoreError> {
    Ok(store.leaves(0..1).await?.first().map(|leaf| TreeHash::of_leaf(&leaf.bytes)))
}

/// Returns whether an intact log proves that it does not extend `seen`. A damaged log proves nothing, because no
/// restore causes damage. The dealer reports that as a fork, and play continues.
pub(super) async fn has_lost(store: &dyn LogStore, stored: &StoredLog, seen: Head) -> Result<bool, StoreError> {
    let recent = RecentTiles::default();
    let check = async |known| {
        let mut tree = load_and_verify_tree(store, &recent, stored, known, &SigningState::NoKey, None).await?;
        catch_up_to_known(store, &mut tree, known, stored.leaves).await
    };
    let passes = async |known| match check(known).await {
        Ok(_) => Ok(true),
        Err(LogError::Store(error)) if !matches!(error, StoreError::Corrupt(_)) => Err(error),
        Err(_) => Ok(false),
    };

    Ok(!passes(seen).await? && passes(Head::default()).await?)
}
