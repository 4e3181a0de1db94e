//! Creates a cryptographic commitment to a hand's deck, and proofs of its cards. The deck root is published before the
//! first card is dealt, and none of the 52 cards can be changed afterwards. `docs/audit/proof-formats.md` specifies the
//! exact format.
//!
//! The root reveals nothing about hidden cards, because each card is hashed with an unpredictable salt.

mod committed;
mod error;
mod multiproof;
mod tree;

use std::fmt;

pub(crate) use committed::CommittedDeck;
pub use error::ProofError;
use error::check_no_duplicate_cards;
pub use multiproof::Multiproof;
pub use tree::{SALT_BYTES, Salt, SaltsKey};
use tree::{Tree, inner_hash, leaf_hash, proof_nodes};
use zeroize::Zeroizing;

use crate::engine::{Card, Deck};
use crate::fairness::order::{Seed, order};

/// The number of hashes in the Merkle path of one card.
pub const PATH_NODES: usize = 6;

/// The hash of an inner node or leaf of the tree.
pub type Node = [u8; 32];

/// The ID of the hand that a commitment belongs to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HandRef(pub [u8; 16]);

/// The deck root: the public hash that commits to the whole deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Root(pub [u8; 32]);

impl Root {
    fn check_matches_computed(self, computed: Node) -> Result<(), ProofError> {
        let computed = Root(computed);
        if computed == self { Ok(()) } else { Err(ProofError::RootMismatch { computed, root: self }) }
    }
}

impl fmt::Display for Root {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

/// A card with its position in the deck and the salt that hides it in the commitment. The `Debug` output omits the card
/// and the salt, because they may be confidential.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Revealed {
    /// The card's position in the deck, where 0 is the top card.
    pub position: u8,
    /// The card at that position.
    pub card: Card,
    /// The salt that was hashed with the card.
    pub salt: Salt,
}

impl fmt::Debug for Revealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Revealed(position {}, hidden)", self.position)
    }
}

/// A deck with its salts and hash tree, from which all proofs are generated. The salts are wiped on drop, and the
/// `Debug` output shows only the root.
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

    /// Returns the root, which is published before the first card is dealt.
    pub fn root(&self) -> Root {
        self.tree.root()
    }

    /// Returns all 64 leaf hashes, which reveal nothing about the cards.
    pub fn leaves(&self) -> &[Node] {
        self.tree.leaves()
    }

    /// Returns the card at `position` together with its salt.
    ///
    /// # Errors
    /// Returns [`ProofError::PositionBeyond`] if the position is outside the deck.
    pub fn reveal(&self, position: u8) -> Result<Revealed, ProofError> {
        let card = self.deck.card(position).ok_or(ProofError::PositionBeyond { position })?;
        Ok(Revealed { position, card, salt: self.salts[usize::from(position)] })
    }

    /// Builds the proof of the card at `position`.
    ///
    /// # Errors
    /// Returns [`ProofError::PositionBeyond`] if the position is outside the deck.
    pub fn card_proof(&self, position: u8) -> Result<CardProof, ProofError> {
        Ok(CardProof { revealed: self.reveal(position)?, path: self.tree.path(position) })
    }

    /// Builds a single proof for all cards at `positions`.
    ///
    /// # Errors
    /// Fails if `positions` is empty, is not strictly ascending, or contains a position outside the deck. See
    /// [`Multiproof::verify`].
    pub fn multiproof(&self, positions: &[u8]) -> Result<Multiproof, ProofError> {
        let known = multiproof::known_leaf_mask(positions)?;
        let cards: Result<Vec<Revealed>, ProofError> =
            positions.iter().map(|&position| self.reveal(position)).collect();
        let nodes = proof_nodes(known).into_iter().map(|node| self.tree.node(node)).collect();
        Ok(Multiproof { cards: cards?, nodes })
    }
}

impl fmt::Debug for Commitment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Commitment(root {}, hidden)", self.root())
    }
}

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
        root.check_matches_computed(node)
    }
}

impl fmt::Debug for CardProof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "CardProof(position {}, hidden)", self.revealed.position)
    }
}

// Verifies a whole deck that was opened for an audit. The cards must match the commitment and, unless the deck was
// scripted, must follow from the seed.

/// All cards of a hand's deck, and the secret from which they or their salts were derived. The type cannot be printed,
/// because the deck may be meant for only one auditor.
#[derive(Clone)]
pub struct OpenedDeck {
    /// The claimed cards, indexed by position.
    pub order: Vec<Card>,
    /// Whether the deck was shuffled or scripted, with its seed or salts key.
    pub from: OpenedFrom,
}

/// The source of an opened deck's order.
#[derive(Clone)]
pub enum OpenedFrom {
    /// The deck was shuffled from this seed.
    Seed(Seed),
    /// The deck was scripted, so verification shows only that it was not changed after the commitment.
    Script {
        /// The key from which the salts are derived.
        salts: SaltsKey,
    },
}

impl OpenedDeck {
    /// Checks that the order matches the root and, for a shuffled deck, that the seed produces it.
    ///
    /// # Errors
    /// Returns the first of these errors that applies: [`ProofError::OrderLength`], [`ProofError::OrderMismatch`],
    /// [`ProofError::RootMismatch`], [`ProofError::RepeatedCard`].
    pub fn verify(&self, of: HandRef, root: Root) -> Result<(), ProofError> {
        let Ok(cards) = <&[Card; Card::COUNT]>::try_from(self.order.as_slice()) else {
            return Err(ProofError::OrderLength { found: self.order.len() });
        };

        let salts = match &self.from {
            OpenedFrom::Seed(seed) => {
                let drawn = order(seed);
                let both = (0..).zip(drawn.order().iter().zip(cards));
                if let Some((position, _)) = both.into_iter().find(|(_, (drawn, claimed))| drawn != claimed) {
                    return Err(ProofError::OrderMismatch { position });
                }
                SaltsKey::of(seed)
            }
            OpenedFrom::Script { salts } => salts.clone(),
        };

        let Root(computed) = Tree::new(of, cards, &salts.salts()).root();
        root.check_matches_computed(computed)?;
        check_no_duplicate_cards((0..).zip(cards.iter().copied()))
    }
}
