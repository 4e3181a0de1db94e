//! The errors from verifying card proofs and opened decks.

use super::{PATH_NODES, Root};
use crate::engine::Card;

/// The reason why a proof failed verification. If several variants apply, the one listed first is returned. Malformed
/// proofs come first, then mismatches, and last a valid proof that shows cheating by the dealer. The messages never
/// contain a card, a salt or a seed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ProofError {
    /// A card's path does not have exactly one node for each level of the tree.
    #[error("the path has {found} nodes instead of {PATH_NODES}")]
    PathLength {
        /// The number of nodes in the path.
        found: usize,
    },
    /// The proof contains no cards.
    #[error("the proof has no cards")]
    NoCards,
    /// A position is outside the deck.
    #[error("position {position} is not in the deck: positions go from 0 to {}", Card::COUNT - 1)]
    PositionBeyond {
        /// The invalid position.
        position: u8,
    },
    /// A position occurs twice.
    #[error("position {position} is there more than once")]
    RepeatedPosition {
        /// The repeated position.
        position: u8,
    },
    /// The positions are not in ascending order.
    #[error("position {position} comes after {before}, but positions must be in ascending order")]
    UnorderedPositions {
        /// The preceding position in the proof.
        before: u8,
        /// The position that is out of order.
        position: u8,
    },
    /// The proof has fewer nodes than its positions require.
    #[error("the proof has {found} nodes, but these positions need {needed}")]
    MissingNodes {
        /// The required number of nodes.
        needed: usize,
        /// The number of nodes in the proof.
        found: usize,
    },
    /// The proof has more nodes than its positions require.
    #[error("the proof has {found} nodes, but these positions need only {needed}")]
    ExtraNodes {
        /// The required number of nodes.
        needed: usize,
        /// The number of nodes in the proof.
        found: usize,
    },
    /// The claimed deck does not have 52 cards.
    #[error("the order has {found} cards instead of {}", Card::COUNT)]
    OrderLength {
        /// The number of cards in the claimed deck.
        found: usize,
    },
    /// Shuffling with the seed does not produce the claimed order of cards.
    #[error("the seed gives another order: the first difference is at position {position}")]
    OrderMismatch {
        /// The first position at which the orders differ.
        position: u8,
    },
    /// The root computed from the proof differs from the hand's deck root.
    #[error("the proof leads to root {computed}, but the root of the hand is {root}")]
    RootMismatch {
        /// The root computed from the proof.
        computed: Root,
        /// The deck root that was published for the hand.
        root: Root,
    },
    /// The proof is valid but contains the same card twice, so the dealer committed to an invalid deck.
    #[error("positions {first} and {second} have the same card, so the dealer used an invalid deck")]
    RepeatedCard {
        /// The first position that holds the card.
        first: u8,
        /// The second position that holds the card.
        second: u8,
    },
}

impl ProofError {
    /// Returns the name of the error, which all verifier implementations share.
    pub const fn name(&self) -> &'static str {
        match self {
            ProofError::PathLength { .. } => "PATH_LENGTH",
            ProofError::NoCards => "NO_CARDS",
            ProofError::PositionBeyond { .. } => "POSITION_BEYOND",
            ProofError::RepeatedPosition { .. } => "REPEATED_POSITION",
            ProofError::UnorderedPositions { .. } => "UNORDERED_POSITIONS",
            ProofError::MissingNodes { .. } => "MISSING_NODES",
            ProofError::ExtraNodes { .. } => "EXTRA_NODES",
            ProofError::OrderLength { .. } => "ORDER_LENGTH",
            ProofError::OrderMismatch { .. } => "ORDER_MISMATCH",
            ProofError::RootMismatch { .. } => "ROOT_MISMATCH",
            ProofError::RepeatedCard { .. } => "REPEATED_CARD",
        }
    }
}

/// Checks that no card occurs twice among the given pairs of position and card.
pub(super) fn check_no_duplicate_cards(cards: impl Iterator<Item = (u8, Card)>) -> Result<(), ProofError> {
    let mut first_positions = [None; Card::COUNT];
    for (second, card) in cards {
        if let Some(first) = first_positions[usize::from(card.index())].replace(second) {
            return Err(ProofError::RepeatedCard { first, second });
        }
    }
    Ok(())
}
