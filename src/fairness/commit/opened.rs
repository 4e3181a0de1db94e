//! A whole deck, opened for an audit. It shows that the order is the committed one, and where it came from.

use super::error::each_card_once;
use super::tree::Tree;
use super::{HandRef, ProofError, Root, SaltsKey};
use crate::engine::Card;
use crate::fairness::order::{Seed, order};

/// Everything about a hand's cards. It is never printed, as perhaps only one auditor may see it.
#[derive(Clone)]
pub struct OpenedDeck {
    /// The claimed order, by position.
    pub order: Vec<Card>,
    /// The origin of the order.
    pub from: OpenedFrom,
}

/// The origin of an opened deck.
#[derive(Clone)]
pub enum OpenedFrom {
    /// The house's seed.
    Seed(Seed),
    /// The deck was scripted. The proof can only show that it was not changed.
    Script {
        /// The key from which the salts are derived.
        salts: SaltsKey,
    },
}

impl OpenedDeck {
    /// Checks that the seed gives the order, and that the order matches the root.
    ///
    /// # Errors
    /// In this order: [`ProofError::OrderLength`], [`ProofError::OrderMismatch`], [`ProofError::RootMismatch`],
    /// [`ProofError::RepeatedCard`].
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
        root.must_be(computed)?;
        each_card_once((0..).zip(cards.iter().copied()))
    }
}
