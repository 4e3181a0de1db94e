//! The commitment to a hand's deck, and the proofs of its cards. The root is published before the first card is dealt,
//! and fixes all 52 cards. `docs/audit/proof-formats.md` specifies every byte.
//!
//! The root reveals nothing about the other cards: each card is hidden by a salt that nobody can guess.

mod error;
mod multiproof;
mod opened;
mod proof;
mod salts;
mod tree;

use std::fmt;

use zeroize::Zeroizing;

use crate::engine::{Card, Deck};
pub use error::ProofError;
pub use multiproof::Multiproof;
pub use opened::{OpenedDeck, OpenedFrom};
pub use proof::CardProof;
pub use salts::{SALT_BYTES, Salt, SaltsKey};
use tree::{Tree, frontier};

/// The number of nodes in the proof of one card.
pub const PATH_NODES: usize = 6;

/// The hash of a node in the tree, leaves included.
pub type Node = [u8; 32];

/// The id of the hand that a commitment is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandRef(pub [u8; 16]);

/// The public hash that fixes the deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Root(pub [u8; 32]);

impl Root {
    fn must_be(self, computed: Node) -> Result<(), ProofError> {
        let computed = Root(computed);
        if computed == self { Ok(()) } else { Err(ProofError::RootMismatch { computed, root: self }) }
    }
}

impl fmt::Display for Root {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A card, its position in the deck, and the salt that hid it in the commitment. Debug output leaves out card and salt,
/// as not everybody may know them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Revealed {
    /// The position in the deck, 0 for the top card.
    pub position: u8,
    /// The card.
    pub card: Card,
    /// Its salt.
    pub salt: Salt,
}

impl fmt::Debug for Revealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Revealed(position {}, hidden)", self.position)
    }
}

/// A deck with its salts and its hash tree, from which all proofs are made. The salts are wiped when it is dropped.
/// Debug output shows only the root.
#[derive(Clone)]
pub struct Commitment {
    deck: Deck,
    salts: Zeroizing<[Salt; Card::COUNT]>,
    tree: Tree,
}

impl Commitment {
    /// Commits to the deck of a hand.
    pub fn new(of: HandRef, deck: &Deck, key: &SaltsKey) -> Commitment {
        let salts = key.salts();
        let tree = Tree::new(of, deck.order(), &salts);
        Commitment { deck: deck.clone(), salts, tree }
    }

    /// The root, which is published before the first card.
    pub fn root(&self) -> Root {
        self.tree.root()
    }

    /// All 64 leaves. They reveal nothing about their cards.
    pub fn leaves(&self) -> &[Node] {
        self.tree.leaves()
    }

    /// A card with its salt, as both are revealed together.
    ///
    /// # Errors
    /// [`ProofError::PositionBeyond`].
    pub fn reveal(&self, position: u8) -> Result<Revealed, ProofError> {
        let card = self.deck.card(position).ok_or(ProofError::PositionBeyond { position })?;
        Ok(Revealed { position, card, salt: self.salts[usize::from(position)] })
    }

    /// The proof of one card.
    ///
    /// # Errors
    /// [`ProofError::PositionBeyond`].
    pub fn card_proof(&self, position: u8) -> Result<CardProof, ProofError> {
        Ok(CardProof { revealed: self.reveal(position)?, path: self.tree.path(position) })
    }

    /// The proof of all cards at these positions.
    ///
    /// # Errors
    /// If there is no position, or one is outside the deck, or they are not in ascending order: see
    /// [`Multiproof::verify`].
    pub fn multiproof(&self, positions: &[u8]) -> Result<Multiproof, ProofError> {
        let known = multiproof::known(positions)?;
        let cards: Result<Vec<Revealed>, ProofError> =
            positions.iter().map(|&position| self.reveal(position)).collect();
        let nodes = frontier(known).into_iter().map(|node| self.tree.node(node)).collect();
        Ok(Multiproof { cards: cards?, nodes })
    }
}

impl fmt::Debug for Commitment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Commitment(root {}, hidden)", self.root())
    }
}
