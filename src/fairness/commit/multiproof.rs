//! A single proof that covers several cards. A finished hand uses this form to store the proof of the cards that it
//! revealed.

use super::error::check_no_duplicate_cards;
use super::tree::{PADDING_LEAVES, inner_hash, leaf_hash, leaf_mask_below, padding_hash, proof_nodes};
use super::{HandRef, Node, ProofError, Revealed, Root};
use crate::engine::Card;

/// A proof of the cards at several positions of a committed deck. Each set of positions has exactly one valid proof.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Multiproof {
    /// The cards and their salts, in ascending order of position.
    pub cards: Vec<Revealed>,
    /// The other nodes that are needed to compute the root, from left to right. Nodes that can be computed from these
    /// cards and the padding are left out.
    pub nodes: Vec<Node>,
}

impl Multiproof {
    /// Verifies the proof against a hand's ID and deck root.
    ///
    /// # Errors
    /// Returns the first of these errors that applies: [`ProofError::NoCards`], [`ProofError::PositionBeyond`],
    /// [`ProofError::RepeatedPosition`], [`ProofError::UnorderedPositions`], [`ProofError::MissingNodes`],
    /// [`ProofError::ExtraNodes`], [`ProofError::RootMismatch`], [`ProofError::RepeatedCard`].
    pub fn verify(&self, of: HandRef, root: Root) -> Result<(), ProofError> {
        let positions: Vec<u8> = self.cards.iter().map(|shown| shown.position).collect();
        let known = known_leaf_mask(&positions)?;
        let needed = proof_nodes(known).len();
        let found = self.nodes.len();
        if found < needed {
            return Err(ProofError::MissingNodes { needed, found });
        }
        if found > needed {
            return Err(ProofError::ExtraNodes { needed, found });
        }
        root.check_matches_computed(
            RootBuilder { of, known, cards: self.cards.iter(), nodes: self.nodes.iter() }.compute_node(1),
        )?;
        check_no_duplicate_cards(self.cards.iter().map(|shown| (shown.position, shown.card)))
    }
}

/// Validates `positions`, and returns a bitmask of the leaves whose hashes a verifier can compute. These are the leaves
/// at `positions` and the padding leaves.
pub(super) fn known_leaf_mask(positions: &[u8]) -> Result<u64, ProofError> {
    if positions.is_empty() {
        return Err(ProofError::NoCards);
    }
    if let Some(&position) = positions.iter().find(|&&position| usize::from(position) >= Card::COUNT) {
        return Err(ProofError::PositionBeyond { position });
    }

    let mut known = PADDING_LEAVES;
    for &position in positions {
        if known >> position & 1 == 1 {
            return Err(ProofError::RepeatedPosition { position });
        }
        known |= 1 << position;
    }

    match positions.windows(2).find(|pair| pair[0] > pair[1]) {
        Some(pair) => Err(ProofError::UnorderedPositions { before: pair[0], position: pair[1] }),
        None => Ok(known),
    }
}

/// Recomputes the root from a proof, consuming its cards and nodes in order.
struct RootBuilder<'a> {
    of: HandRef,
    known: u64,
    cards: std::slice::Iter<'a, Revealed>,
    nodes: std::slice::Iter<'a, Node>,
}

impl RootBuilder<'_> {
    fn compute_node(&mut self, node: usize) -> Node {
        let below = leaf_mask_below(node);
        if below & self.known == 0 {
            let Some(given) = self.nodes.next() else { unreachable!("the number of nodes was checked") };
            *given
        } else if let Some(padding) = padding_hash(node) {
            padding
        } else if below.is_power_of_two() {
            let Some(shown) = self.cards.next() else { unreachable!("each known leaf has a card") };
            leaf_hash(self.of, shown.position, &shown.salt, shown.card)
        } else {
            let (left, right) = (self.compute_node(2 * node), self.compute_node(2 * node + 1));
            inner_hash(&left, &right)
        }
    }
}
