//! What a dealer remembers of its database, so that it can prove a loss.

use crate::evidence::{Head, TreeHash};
use crate::record::Micros;
use crate::store::{LogStore, StoreError, StoredLog};
use crate::tlog::checks::{catch_up_to_known, load_and_verify_tree};
use crate::tlog::signing::SigningState;
use crate::tlog::{LogError, RecentTiles};

/// The latest state of a database that a dealer has seen, and that no crash or synchronous failover can undo. It may be
/// stale, so it can prove a loss, but never that there was none.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Witness {
    /// Where the dealer found the database.
    pub address: String,
    /// The hash of the log's first leaf, which tells rooms apart.
    pub first_leaf: Option<TreeHash>,
    /// When a restore last ended a hold.
    pub release: Option<Micros>,
    pub head: Head,
}

pub(super) async fn read_first_leaf(store: &dyn LogStore) -> Result<Option<TreeHash>, StoreError> {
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
