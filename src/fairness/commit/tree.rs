//! The commitment's Merkle tree: a binary tree with 64 leaves, of which the first 52 each hold a card.
//!
//! Every hash is SHA-256 over a tag and fixed-length fields. Each kind of node has its own tag, so different nodes
//! never hash the same bytes. Nodes are numbered as in a binary heap: the root is 1, the children of `n` are `2n` and
//! `2n + 1`, and leaf `i` is `64 + i`.

use std::fmt;
use std::sync::LazyLock;

use zeroize::Zeroizing;

use super::{HandRef, Node, PATH_NODES, Root};
use crate::engine::Card;
use crate::fairness::order::Seed;
use crate::fairness::stream::{KeyStream, derive_key};
use crate::sha256::sha256;

/// The tag of a leaf that holds a card. It is short enough for the whole leaf to fit in one SHA-256 block.
const CARD_TAG: &[u8] = b"razz.card.v1";
/// The tag of the padding leaves after the 52 cards, which are the same in every hand.
const PADDING_TAG: &[u8] = b"razz.padding.v1";
/// The tag of inner nodes.
const NODE_TAG: &[u8] = b"razz.node.v1";

pub(super) const LEAVES: usize = 1 << PATH_NODES;

/// A bitmask of the padding leaves, whose hashes anyone can compute.
pub(super) const PADDING_LEAVES: u64 = u64::MAX << Card::COUNT;

pub(super) fn leaf_hash(of: HandRef, position: u8, salt: &Salt, card: Card) -> Node {
    sha256(&[CARD_TAG, &of.0, &[position], salt, &[card.index()]])
}

/// Returns the hash of a node whose leaves are all padding, or `None` for any other node.
pub(super) fn padding_hash(node: usize) -> Option<Node> {
    static BY_HEIGHT: LazyLock<Vec<Node>> = LazyLock::new(|| {
        std::iter::successors(Some(sha256(&[PADDING_TAG])), |below| Some(inner_hash(below, below)))
            .take(PATH_NODES)
            .collect()
    });
    (leaf_mask_below(node) & !PADDING_LEAVES == 0).then(|| BY_HEIGHT[PATH_NODES - node.ilog2() as usize])
}

pub(super) fn inner_hash(left: &Node, right: &Node) -> Node {
    sha256(&[NODE_TAG, left, right])
}

/// Returns a bitmask of the leaves below `node`.
pub(super) const fn leaf_mask_below(node: usize) -> u64 {
    let width = LEAVES >> node.ilog2();
    let first = node * width - LEAVES;
    (u64::MAX >> (64 - width)) << first
}

/// Returns the smallest set of nodes with which the root can be computed from the `known` leaves, from left to right. A
/// node is included if it has no known leaf below it but its sibling has one.
pub(super) fn proof_nodes(known: u64) -> Vec<usize> {
    let mut found = Vec::with_capacity(LEAVES / 2);
    let mut below = Vec::with_capacity(PATH_NODES + 1);
    below.push(1);
    while let Some(node) = below.pop() {
        if leaf_mask_below(node) & known == 0 {
            found.push(node);
        } else if node < LEAVES {
            // Push the left child last, so that it is visited first.
            below.extend([2 * node + 1, 2 * node]);
        }
    }
    found
}

/// All nodes of one hand's tree.
#[derive(Clone)]
pub(super) struct Tree(Box<[Node; 2 * LEAVES]>);

impl Tree {
    pub(super) fn new(of: HandRef, cards: &[Card; Card::COUNT], salts: &[Salt; Card::COUNT]) -> Tree {
        let mut nodes = Box::new([Node::default(); 2 * LEAVES]);
        for (position, (card, salt)) in (0..).zip(cards.iter().zip(salts)) {
            nodes[LEAVES + usize::from(position)] = leaf_hash(of, position, salt, *card);
        }
        for node in (1..LEAVES).chain(LEAVES + Card::COUNT..2 * LEAVES).rev() {
            nodes[node] = padding_hash(node).unwrap_or_else(|| inner_hash(&nodes[2 * node], &nodes[2 * node + 1]));
        }
        Tree(nodes)
    }

    pub(super) fn root(&self) -> Root {
        Root(self.0[1])
    }

    pub(super) fn node(&self, node: usize) -> Node {
        self.0[node]
    }

    pub(super) fn leaves(&self) -> &[Node] {
        &self.0[LEAVES..]
    }

    /// The siblings of the nodes on the path from a leaf to the root, from the bottom up.
    pub(super) fn path(&self, position: u8) -> [Node; PATH_NODES] {
        let mut node = LEAVES + usize::from(position);
        [(); PATH_NODES].map(|()| {
            let sibling = self.0[node ^ 1];
            node /= 2;
            sibling
        })
    }
}

// The salts that hide the cards in the commitment. Each card's salt is 16 unpredictable bytes.

/// The length of a salt, in bytes.
pub const SALT_BYTES: usize = 16;

/// Random bytes that are hashed with a card, so that the card cannot be guessed from its leaf.
pub type Salt = [u8; SALT_BYTES];

/// The label used to derive a `SaltsKey` from a seed.
const SALTS_LABEL: &[u8] = b"razz.salts.v1";

/// The key from which all salts of one hand are derived. It is wiped on drop and never printed.
#[derive(Clone)]
pub struct SaltsKey(Zeroizing<[u8; 32]>);

impl SaltsKey {
    /// Creates a key for a deck that has no seed. The bytes must be unpredictable, and used for only one hand.
    pub fn new(bytes: [u8; 32]) -> SaltsKey {
        SaltsKey(Zeroizing::new(bytes))
    }

    /// Derives the key from a hand's seed.
    pub fn of(seed: &Seed) -> SaltsKey {
        SaltsKey(derive_key(seed.bytes(), SALTS_LABEL))
    }

    /// The raw bytes of the key. Use them only to encrypt the deck or to open it for an audit.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Derives the salt of every deck position. The salts are consecutive 16-byte chunks from the start of the key's
    /// `ChaCha20` stream. Knowing some salts reveals nothing about the others.
    pub(in crate::fairness) fn salts(&self) -> Zeroizing<[Salt; Card::COUNT]> {
        let mut salts = Zeroizing::new([Salt::default(); Card::COUNT]);
        KeyStream::fill_from_start(&self.0, salts.as_flattened_mut());
        salts
    }
}

impl fmt::Debug for SaltsKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SaltsKey(hidden)")
    }
}
