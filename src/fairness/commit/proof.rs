//! The Merkle proof of a single card, which is given to viewers who may see that card.

use std::fmt;

use super::tree::{inner_hash, leaf_hash};
use super::{HandRef, Node, PATH_NODES, ProofError, Revealed, Root};
use crate::engine::Card;

/// A proof of the card at one position of a committed deck.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct CardProof {
    /// The position, the card and its salt.
    pub revealed: Revealed,
    /// The siblings of the nodes on the path from the card's leaf to the root, from the bottom up.
    pub path: [Node; PATH_NODES],
}

impl CardProof {
    /// Verifies the proof against a hand's ID and deck root.
    ///
    /// # Errors
    /// Returns [`ProofError::PositionBeyond`] or [`ProofError::RootMismatch`] if the proof is invalid.
    pub fn verify(&self, of: HandRef, root: Root) -> Result<(), ProofError> {
        let Revealed { position, card, salt } = self.revealed;
        if usize::from(position) >= Card::COUNT {
            return Err(ProofError::PositionBeyond { position });
        }
        let mut node = leaf_hash(of, position, &salt, card);
        for (level, sibling) in self.path.iter().enumerate() {
            let is_right = position >> level & 1 == 1;
            node = if is_right { inner_hash(sibling, &node) } else { inner_hash(&node, sibling) };
        }
        root.check_matches(node)
    }
}

impl fmt::Debug for CardProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CardProof(position {}, hidden)", self.revealed.position)
    }
}
