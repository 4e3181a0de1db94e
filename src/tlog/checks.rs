//! The checks that a dealer runs before it extends the stored tree.

use super::LogError;
use super::signing::SigningState;
use super::tile::RecentTiles;
use super::tiles::{Tiles, push_leaves, read_leaves};
use crate::evidence::{Frontier, Head, Subtree};
use crate::store::{LogStore, StoredLog};

/// The endings of the error message in `lost_head_error`, which say where the expected head came from.
const SEEN: &str = "this dealer has seen";
const SIGNED: &str = "the stored checkpoint covers";
const HASHED: &str = "its head covers";

/// Loads the stored tree and checks it. The tree must extend the stored checkpoint if this dealer's key signed it. The
/// tree must also extend `known`, unless `known` is the larger of the two.
///
/// The tree's right edge is read from the store every time. With a cached edge, a new leaf that reused the index of a
/// deleted one would never be hashed. Older leaves are read only where a proof needs them, such as around the leaf at
/// index `suspect`.
pub(super) async fn load_and_verify_tree(
    store: &dyn LogStore,
    recent: &RecentTiles,
    stored: &StoredLog,
    known: Head,
    signing: &SigningState,
    suspect: Option<u64>,
) -> Result<Frontier, LogError> {
    let head = stored.head;
    if stored.leaves < head.size {
        return Err(lost_head_error(head, HASHED));
    }

    let mut tiles = Tiles::new(store, head.size, recent);
    let tree = tiles.frontier().await?;
    if tree.head() != head {
        return Err(lost_head_error(head, HASHED));
    }

    let seen = (known.size <= head.size).then_some((known, SEEN));
    let signed = if let SigningState::Own { head, .. } = signing { Some((*head, SIGNED)) } else { None };
    for (old, source) in seen.into_iter().chain(signed) {
        if !head.extends(old, &tiles.consistency_proof(old.size).await?) {
            return Err(lost_head_error(old, source));
        }
    }

    if let Some(index) = suspect.filter(|index| *index < head.size) {
        let leaf = read_leaves(store, index..index + 1).await?.concat();
        if !head.includes(index, &leaf, &tiles.inclusion_proof(index).await?) {
            return Err(LogError::Forked(format!("a leaf or a hash near leaf {index} was changed")));
        }
    }
    Ok(tree)
}

/// Extends `tree` to `known` if the stored head is behind what this process has seen, and returns the new subtrees.
/// Being behind is not a fork as long as the leaves are unchanged.
pub(super) async fn catch_up_to_known(
    store: &dyn LogStore,
    tree: &mut Frontier,
    known: Head,
    stored_leaves: u64,
) -> Result<Vec<Subtree>, LogError> {
    if known.size <= tree.size() {
        return Ok(Vec::new());
    }

    let subtrees = push_leaves(store, tree, known.size.min(stored_leaves)).await?;
    if tree.head() != known {
        return Err(lost_head_error(known, SEEN));
    }
    Ok(subtrees)
}

/// Recomputes the root and the subtree hashes from all leaves, and checks that they match the stored ones. This runs
/// before the first signature, which must not rely on stale hashes.
pub(super) async fn check_all_leaves(store: &dyn LogStore, head: Head) -> Result<(), LogError> {
    let mut tree = Frontier::default();
    let mut subtrees = push_leaves(store, &mut tree, head.size).await?;
    if tree.head() != head {
        return Err(lost_head_error(head, HASHED));
    }
    subtrees.sort_by_key(|subtree| subtree.level);
    for computed in subtrees.chunk_by(|one, next| one.level == next.level) {
        let Subtree { level, .. } = computed[0];
        if store.subtrees(level, 0..u64::MAX).await? != computed {
            return Err(LogError::Forked(format!("its hashes of level {level} are not those of its leaves")));
        }
    }
    Ok(())
}

pub(super) fn lost_head_error(old: Head, source: &str) -> LogError {
    LogError::Forked(format!("it does not have the {} leaves with the root {} that {source}", old.size, old.root))
}
