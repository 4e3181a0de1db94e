//! Reads the hashes of the stored tree in tiles. A tile holds up to 256 adjacent hashes of one level, and level 0 holds
//! the leaves.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;

use super::LogError;
use crate::evidence::tree::{TILE_HEIGHT, consistency_ranges, full_subtrees, inclusion_ranges};
use crate::evidence::{Frontier, Subtree, TreeHash};
use crate::store::LogStore;

const TILE_WIDTH: u64 = 1 << TILE_HEIGHT;

/// The maximum number of leaves read by one statement.
const PAGE: u64 = 10_000;

/// A reader for the tree of the first `size` stored leaves, which must already be hashed. Each tile is read only once.
pub(crate) struct Tiles<'a> {
    store: &'a dyn LogStore,
    size: u64,
    recent: &'a RecentTiles,
    read: BTreeMap<(u32, u64), Arc<Tile>>,
}

impl<'a> Tiles<'a> {
    pub const fn new(store: &'a dyn LogStore, size: u64, recent: &'a RecentTiles) -> Tiles<'a> {
        Tiles { store, size, recent, read: BTreeMap::new() }
    }

    pub async fn frontier(&mut self) -> Result<Frontier, LogError> {
        Ok(Frontier::new(self.size, self.compute_subtree_hashes(0..self.size).await?))
    }

    pub async fn inclusion_proof(&mut self, index: u64) -> Result<Vec<TreeHash>, LogError> {
        self.compute_range_hashes(inclusion_ranges(index, self.size)).await
    }

    pub async fn consistency_proof(&mut self, old_size: u64) -> Result<Vec<TreeHash>, LogError> {
        self.compute_range_hashes(consistency_ranges(old_size, self.size)).await
    }

    async fn compute_range_hashes(&mut self, ranges: Vec<Range<u64>>) -> Result<Vec<TreeHash>, LogError> {
        let mut hashes = Vec::new();
        for range in ranges {
            hashes.push(TreeHash::of_subtrees(&self.compute_subtree_hashes(range).await?));
        }
        Ok(hashes)
    }

    /// Returns the hashes of the full subtrees that make up a range. Each of them lies in a single tile.
    async fn compute_subtree_hashes(&mut self, range: Range<u64>) -> Result<Vec<TreeHash>, LogError> {
        let mut roots = Vec::new();
        for subtree in full_subtrees(range) {
            let height = (subtree.end - subtree.start).ilog2();
            let level = height / TILE_HEIGHT;
            let row = (height % TILE_HEIGHT) as usize;
            let first = subtree.start >> (level * TILE_HEIGHT);
            let tile = self.load_tile(level, first / TILE_WIDTH).await?;
            roots.push(tile.row(row)[(first % TILE_WIDTH) as usize >> row]);
        }
        Ok(roots)
    }

    async fn load_tile(&mut self, level: u32, number: u64) -> Result<&Tile, LogError> {
        let slot = match self.read.entry((level, number)) {
            Entry::Occupied(tile) => return Ok(tile.into_mut()),
            Entry::Vacant(slot) => slot,
        };

        let first = number * TILE_WIDTH;
        let indexes = first..first.saturating_add(TILE_WIDTH).min(self.size >> (level * TILE_HEIGHT));
        if level == 0 {
            let leaves = read_leaves(self.store, indexes).await?;
            return Ok(slot.insert(self.recent.update(level, |earlier| Tile::from_leaves(leaves, earlier))));
        }

        let subtrees = self.store.subtrees(level, indexes.clone()).await?;
        if let Some(index) = first_gap(indexes, subtrees.iter().map(|subtree| subtree.index)) {
            return Err(LogError::Forked(format!("hash {index} of level {level} is missing")));
        }
        let hashes = subtrees.iter().map(|subtree| subtree.hash).collect();
        Ok(slot.insert(self.recent.update(level, |earlier| Tile::from_hashes(hashes, earlier))))
    }
}

/// Extends the tree to `size` leaves, and returns the subtrees that the new leaves complete.
pub(super) async fn push_leaves(
    store: &dyn LogStore,
    tree: &mut Frontier,
    size: u64,
) -> Result<Vec<Subtree>, LogError> {
    let mut filled = Vec::new();
    while tree.size() < size {
        let page = tree.size()..size.min(tree.size() + PAGE);
        filled.extend(read_leaves(store, page).await?.iter().flat_map(|leaf| tree.push(leaf)));
    }
    Ok(filled)
}

/// Reads the leaves with these indexes, and fails if any is missing.
pub(super) async fn read_leaves(store: &dyn LogStore, indexes: Range<u64>) -> Result<Vec<Vec<u8>>, LogError> {
    let leaves = store.leaves(indexes.clone()).await?;
    match first_gap(indexes, leaves.iter().map(|leaf| leaf.index)) {
        Some(index) => Err(LogError::Forked(format!("leaf {index} is missing"))),
        None => Ok(leaves.into_iter().map(|leaf| leaf.bytes).collect()),
    }
}

fn first_gap(mut expected: Range<u64>, mut found: impl Iterator<Item = u64>) -> Option<u64> {
    expected.find(|index| found.next() != Some(*index))
}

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
    fn from_leaves(leaves: Vec<Vec<u8>>, earlier: &Tile) -> Tile {
        let same = common_prefix_length(&leaves, &earlier.leaves);
        let new = leaves[same..].iter().map(|leaf| TreeHash::of_leaf(leaf));
        let hashes = earlier.row(0)[..same].iter().copied().chain(new).collect();
        Tile { leaves, ..Tile::from_hashes(hashes, earlier) }
    }

    /// Computes the subtrees above `hashes`. Those of `earlier` are reused as far as it begins with the same hashes.
    fn from_hashes(hashes: Vec<TreeHash>, earlier: &Tile) -> Tile {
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
