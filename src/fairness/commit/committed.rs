//! The deck of a hand in play, with enough of its tree to build the hand's proof cheaply.

use std::fmt;
use std::ops::Deref;

use super::multiproof::known_leaf_mask;
use super::tree::{LEAVES, Tree, inner_hash, leaf_hash, padding_hash, proof_nodes};
use super::{HandRef, Node, ProofError, Root, Salt};
use crate::engine::Card;
use crate::fairness::SaltedDeck;

/// The number of nodes that are kept, which is the whole tree except its two lowest levels. They take 1 kB. The whole
/// tree would take 4 kB, and a proof needs only a few of the lower nodes.
const KEPT_NODES: usize = LEAVES / 2;

/// A deck, and the upper part of its commitment's tree. The `Debug` output shows only the root.
pub(crate) struct CommittedDeck {
    salted: SaltedDeck,
    hand: HandRef,
    upper_nodes: [Node; KEPT_NODES],
}

impl CommittedDeck {
    pub fn new(hand: HandRef, salted: SaltedDeck) -> CommittedDeck {
        let tree = Tree::new(hand, salted.deck.order(), &salted.all_salts());
        CommittedDeck { salted, hand, upper_nodes: std::array::from_fn(|node| tree.node(node)) }
    }

    pub const fn root(&self) -> Root {
        Root(self.upper_nodes[1])
    }

    /// Returns the nodes of [`super::Commitment::multiproof`], and fails in the same cases.
    pub fn multiproof_nodes(&self, positions: &[u8]) -> Result<Vec<Node>, ProofError> {
        let nodes = proof_nodes(known_leaf_mask(positions)?);
        let salts = self.salted.all_salts();
        Ok(nodes.into_iter().map(|node| self.compute_node(node, &salts)).collect())
    }

    fn compute_node(&self, node: usize, salts: &[Salt; Card::COUNT]) -> Node {
        if let Some(known) = self.upper_nodes.get(node).copied().or_else(|| padding_hash(node)) {
            return known;
        }
        match node.checked_sub(LEAVES) {
            Some(index) => {
                let Ok(position) = u8::try_from(index) else { unreachable!("the tree has 64 leaves") };
                leaf_hash(self.hand, position, &salts[index], self.salted.deck.order()[index])
            }
            None => inner_hash(&self.compute_node(2 * node, salts), &self.compute_node(2 * node + 1, salts)),
        }
    }
}

impl Deref for CommittedDeck {
    type Target = SaltedDeck;

    fn deref(&self) -> &SaltedDeck {
        &self.salted
    }
}

impl fmt::Debug for CommittedDeck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CommittedDeck(root {}, hidden)", self.root())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fairness::{DeckSecret, Seed};

    #[test]
    fn proofs_equal_those_of_the_whole_tree() {
        let hand = HandRef([7; 16]);
        let deck = CommittedDeck::new(hand, DeckSecret::Seed(Seed::new([1; 32])).dealt());
        let whole = deck.commit(hand);

        assert_eq!(deck.root(), whole.root());

        // These sets include a position beyond the deck, every single card, the whole deck and no card.
        let mut sets: Vec<Vec<u8>> = vec![vec![53]];
        for first in 0..=52 {
            sets.extend([1, 2, 3, 7, 53].map(|step| (first..52).step_by(step).collect::<Vec<u8>>()));
        }

        for positions in sets {
            assert_eq!(deck.multiproof_nodes(&positions), whole.multiproof(&positions).map(|proof| proof.nodes));
        }
    }
}
