//! Verifies a whole deck that was opened for an audit. The cards must match the commitment and, unless the deck was
//! scripted, must follow from the seed.

use super::error::check_no_duplicate_cards;
use super::tree::Tree;
use super::{HandRef, ProofError, Root, SaltsKey};
use crate::engine::Card;
use crate::fairness::order::{Seed, order};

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
