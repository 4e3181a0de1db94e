//! The secret that is stored for each hand, and the deck that is derived from that secret.

use zeroize::Zeroizing;

use super::commit::{Commitment, HandRef, Revealed, Salt, SaltsKey};
use super::order::{Seed, order};
use crate::engine::{Card, Deck};

/// The secret from which a hand's deck and salts are derived. It is stored, encrypted, for as long as the cards may be
/// needed.
#[derive(Clone, Debug)]
pub enum DeckSecret {
    /// The house's seed, from which the order and the salts are derived.
    Seed(Seed),
    /// A scripted deck, which has no seed.
    Script {
        /// The scripted card order.
        deck: Deck,
        /// The key from which the salts are derived.
        salts: SaltsKey,
    },
}

impl DeckSecret {
    /// Derives the deck, and the key from which its salts are derived.
    pub fn dealt(&self) -> SaltedDeck {
        match self {
            DeckSecret::Seed(seed) => SaltedDeck { deck: order(seed), salts: SaltsKey::of(seed) },
            DeckSecret::Script { deck, salts } => SaltedDeck { deck: deck.clone(), salts: salts.clone() },
        }
    }
}

/// A deck, and the key from which its salts are derived.
#[derive(Clone, Debug)]
pub struct SaltedDeck {
    /// The order of the cards.
    pub deck: Deck,
    salts: SaltsKey,
}

impl SaltedDeck {
    /// Computes the commitment to the deck, with its whole hash tree, for the given hand.
    pub fn commit(&self, of: HandRef) -> Commitment {
        Commitment::new(of, &self.deck, &self.salts)
    }

    /// Returns the cards at `positions`, each with its salt. Positions outside the deck are skipped.
    pub fn reveal(&self, positions: &[u8]) -> Vec<Revealed> {
        let cards = positions.iter().filter_map(|&position| Some((position, self.deck.card(position)?)));
        cards.zip(self.salts(positions)).map(|((position, card), salt)| Revealed { position, card, salt }).collect()
    }

    /// Returns the salts of the cards at `positions`. Positions outside the deck are skipped.
    pub fn salts(&self, positions: &[u8]) -> Vec<Salt> {
        let all = self.all_salts();
        positions.iter().filter_map(|&position| all.get(usize::from(position)).copied()).collect()
    }

    pub(super) fn all_salts(&self) -> Zeroizing<[Salt; Card::COUNT]> {
        self.salts.salts()
    }
}
