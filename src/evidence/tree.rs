//! The Merkle tree of RFC 6962, and its proofs.
//!
//! A proof is a list of hashes, each covering a range of leaves. The prover and the verifier compute those ranges with
//! the same function. The prover looks up their hashes, and the verifier uses the ranges to determine whether each hash
//! is a left or a right sibling.

use std::fmt;
use std::ops::Range;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use crate::sha256::sha256;

/// The number of tree levels between the subtrees that are stored, as in c2sp.org/tlog-tiles. A stored subtree of level
/// `n` has `2^(n * TILE_HEIGHT)` leaves.
pub const TILE_HEIGHT: u32 = 8;

/// The maximum number of hashes in a proof.
pub const MAX_PROOF_HASHES: usize = 65;

/// The hash of a leaf, or of a range of leaves. It is displayed as base64.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TreeHash(pub [u8; 32]);

impl TreeHash {
    /// Computes the hash of a leaf from its encoded bytes.
    pub fn of_leaf(leaf: &[u8]) -> TreeHash {
        TreeHash(sha256(&[&[0], leaf]))
    }

    /// Computes the hash of an inner node from its two children.
    pub fn of_pair(left: TreeHash, right: TreeHash) -> TreeHash {
        TreeHash(sha256(&[&[1], &left.0, &right.0]))
    }

    /// Computes the hash of a range from the hashes of its [`full_subtrees`].
    pub fn of_subtrees(subtrees: &[TreeHash]) -> TreeHash {
        let root = subtrees.iter().rev().copied().reduce(|right, left| TreeHash::of_pair(left, right));
        root.unwrap_or_else(|| TreeHash(sha256(&[])))
    }

    /// Parses a hash from base64, the format in which it is displayed.
    pub fn from_base64(text: &str) -> Option<TreeHash> {
        STANDARD.decode(text).ok()?.try_into().ok().map(TreeHash)
    }
}

impl fmt::Display for TreeHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&STANDARD.encode(self.0))
    }
}

impl fmt::Debug for TreeHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The size and root that identify a tree. The default is the empty tree.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Head {
    /// The number of leaves.
    pub size: u64,
    /// The root hash.
    pub root: TreeHash,
}

impl Default for Head {
    fn default() -> Head {
        Frontier::default().head()
    }
}

impl Head {
    /// Whether `proof` shows that this tree has `leaf` at `index`.
    pub fn includes(&self, index: u64, leaf: &[u8], proof: &[TreeHash]) -> bool {
        let ranges = inclusion_ranges(index, self.size);
        if index >= self.size || proof.len() != ranges.len() {
            return false;
        }

        let mut hash = TreeHash::of_leaf(leaf);
        for (range, &sibling) in ranges.iter().zip(proof) {
            hash =
                if range.start > index { TreeHash::of_pair(hash, sibling) } else { TreeHash::of_pair(sibling, hash) };
        }
        hash == self.root
    }

    /// Whether `proof` shows that `old` is a prefix of this tree.
    pub fn extends(&self, old: Head, proof: &[TreeHash]) -> bool {
        let ranges = consistency_ranges(old.size, self.size);
        if old.size > self.size || proof.len() != ranges.len() {
            return false;
        }
        if old.size == 0 {
            return old == Head::default() && (self.size > 0 || *self == old);
        }

        let mut steps = ranges.iter().zip(proof.iter().copied()).peekable();
        // Start from the hash of the old tree's last full subtree. If that subtree is the whole old tree, the proof
        // omits the hash, so use `old.root`.
        let start = steps.next_if(|(range, _)| range.end == old.size).map_or(old.root, |(_, hash)| hash);
        let roots = steps.fold((start, start), |(old_hash, new_hash), (range, sibling)| {
            if range.start >= old.size {
                (old_hash, TreeHash::of_pair(new_hash, sibling))
            } else {
                (TreeHash::of_pair(sibling, old_hash), TreeHash::of_pair(sibling, new_hash))
            }
        });
        roots == (old.root, self.root)
    }
}

/// The root of a full subtree, as saved in the store.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Subtree {
    /// The level, starting at 1. See [`TILE_HEIGHT`].
    pub level: u32,
    /// The zero-based index of the subtree within its level.
    pub index: u64,
    /// The root hash of the subtree.
    pub hash: TreeHash,
}

/// The subtree hashes along the right edge of a tree. They are enough to compute the root and to append leaves.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Frontier {
    size: u64,
    /// One subtree root for each bit that is set in `size`, largest subtree first.
    subtrees: Vec<TreeHash>,
}

impl Frontier {
    /// Creates a frontier from the hashes of the [`full_subtrees`] of `0..size`.
    ///
    /// # Panics
    /// If the number of hashes does not match `size`.
    pub fn new(size: u64, subtrees: Vec<TreeHash>) -> Frontier {
        assert_eq!(subtrees.len(), size.count_ones() as usize);
        Frontier { size, subtrees }
    }

    /// The number of leaves in the tree.
    pub const fn size(&self) -> u64 {
        self.size
    }

    /// The subtree hashes, in the form that [`Frontier::new`] accepts.
    pub(crate) fn subtrees(&self) -> &[TreeHash] {
        &self.subtrees
    }

    /// Computes the size and root of the tree.
    pub fn head(&self) -> Head {
        Head { size: self.size, root: TreeHash::of_subtrees(&self.subtrees) }
    }

    /// Appends a leaf, and returns the newly completed subtrees that the store must save.
    pub fn push(&mut self, leaf: &[u8]) -> Vec<Subtree> {
        let mut hash = TreeHash::of_leaf(leaf);
        let mut filled = Vec::new();
        let kept = self.subtrees.len() - self.size.trailing_ones() as usize;
        for (left, height) in self.subtrees.drain(kept..).rev().zip(1_u32..) {
            hash = TreeHash::of_pair(left, hash);
            if height.is_multiple_of(TILE_HEIGHT) {
                filled.push(Subtree { level: height / TILE_HEIGHT, index: self.size >> height, hash });
            }
        }
        self.subtrees.push(hash);
        self.size += 1;
        filled
    }
}

/// Splits a range of leaves into subtrees whose sizes are powers of two. The range must be a whole tree, or one of the
/// ranges of a proof.
pub fn full_subtrees(mut range: Range<u64>) -> Vec<Range<u64>> {
    let mut subtrees = Vec::new();
    while !range.is_empty() {
        let end = range.start + (1 << (range.end - range.start).ilog2());
        subtrees.push(range.start..end);
        range.start = end;
    }
    subtrees
}

/// Returns the ranges whose hashes prove the leaf at `index` in a tree of `size` leaves, from the bottom up.
pub fn inclusion_ranges(index: u64, size: u64) -> Vec<Range<u64>> {
    descend_towards_leaf(index, size, |range| range.end - range.start <= 1).1
}

/// Returns the ranges whose hashes prove that a tree of `size` leaves extends a tree of `old_size` leaves. The ranges
/// are ordered from the bottom of the tree up.
pub fn consistency_ranges(old_size: u64, size: u64) -> Vec<Range<u64>> {
    if old_size == 0 || old_size >= size {
        return Vec::new();
    }
    let (last, mut ranges) = descend_towards_leaf(old_size - 1, size, |range| range.end == old_size);
    if last.start > 0 {
        ranges.insert(0, last);
    }
    ranges
}

/// Descends from the root towards the leaf at `index` until `stops_at` returns true. Returns the subtree that was
/// reached, and the siblings along the path from the bottom up.
fn descend_towards_leaf(
    index: u64,
    size: u64,
    stops_at: impl Fn(&Range<u64>) -> bool,
) -> (Range<u64>, Vec<Range<u64>>) {
    let mut subtree = 0..size;
    let mut siblings = Vec::new();
    while !stops_at(&subtree) {
        // Split the range so that the left child's size is the largest power of two below the range's length.
        let middle = subtree.start + (1 << (subtree.end - subtree.start - 1).ilog2());
        let (left, right) = (subtree.start..middle, middle..subtree.end);
        let sibling;
        (subtree, sibling) = if index < middle { (left, right) } else { (right, left) };
        siblings.push(sibling);
    }

    siblings.reverse();
    (subtree, siblings)
}
