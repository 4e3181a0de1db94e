//! One tile of the stored tree, with the hashes of all full subtrees in it.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::evidence::TreeHash;

/// Up to 256 adjacent hashes of one level of the tree.
#[derive(Default)]
pub(super) struct Tile {
    /// The leaves from which the lowest row was hashed. Empty above level 0.
    leaves: Vec<Vec<u8>>,
    /// Row `h` has the roots of the full subtrees of height `h`.
    rows: Vec<Vec<TreeHash>>,
}

impl Tile {
    /// Hashes a tile of leaves. The hashes of `earlier` are reused as far as its leaves have the same bytes.
    pub fn from_leaves(leaves: Vec<Vec<u8>>, earlier: &Tile) -> Tile {
        let same = common_prefix_length(&leaves, &earlier.leaves);
        let new = leaves[same..].iter().map(|leaf| TreeHash::of_leaf(leaf));
        let hashes = earlier.row(0)[..same].iter().copied().chain(new).collect();
        Tile { leaves, ..Tile::from_hashes(hashes, earlier) }
    }

    /// Computes the subtrees above `hashes`. Those of `earlier` are reused as far as it begins with the same hashes.
    pub fn from_hashes(hashes: Vec<TreeHash>, earlier: &Tile) -> Tile {
        let same = common_prefix_length(&hashes, earlier.row(0));
        let mut rows = vec![hashes];
        while let Some(below) = rows.last().filter(|below| below.len() > 1) {
            let height = rows.len();
            let reused = &earlier.row(height)[..same >> height];
            let new =
                below.as_chunks().0.iter().skip(reused.len()).map(|&[left, right]| TreeHash::of_pair(left, right));
            rows.push(reused.iter().copied().chain(new).collect());
        }
        Tile { leaves: Vec::new(), rows }
    }

    /// Returns the roots of the full subtrees of this height, from left to right.
    pub fn row(&self, height: usize) -> &[TreeHash] {
        self.rows.get(height).map_or(&[], Vec::as_slice)
    }
}

fn common_prefix_length<T: PartialEq>(one: &[T], other: &[T]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// The tile of each level that was read last, which is usually the tree's right edge. It only saves hashing, and never
/// replaces a read from the store.
#[derive(Default)]
pub(crate) struct RecentTiles(Mutex<BTreeMap<u32, Arc<Tile>>>);

impl RecentTiles {
    /// Calls `build` with this level's cached tile, and caches the result.
    pub(super) fn update(&self, level: u32, build: impl FnOnce(&Tile) -> Tile) -> Arc<Tile> {
        let earlier = self.0.lock().get(&level).cloned().unwrap_or_default();
        let tile = Arc::new(build(&earlier));
        self.0.lock().insert(level, Arc::clone(&tile));
        tile
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn earlier_tile_never_changes_a_hash() {
        const MAX_LEAVES: u8 = 11;
        let leaves = |count: u8, changed: Option<u8>| -> Vec<_> {
            (0..count).map(|n| vec![n, u8::from(Some(n) == changed)]).collect()
        };

        for before in 0..=MAX_LEAVES {
            let earlier = Tile::from_leaves(leaves(before, None), &Tile::default());

            for after in 0..=MAX_LEAVES {
                for changed in 0..=MAX_LEAVES {
                    let reused = Tile::from_leaves(leaves(after, Some(changed)), &earlier);
                    let fresh = Tile::from_leaves(leaves(after, Some(changed)), &Tile::default());

                    assert_eq!(reused.rows, fresh.rows, "{before} and then {after} leaves, of which {changed} differs");
                }
            }
        }
    }
}
