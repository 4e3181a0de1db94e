//! The cards of a hand that a viewer may see.

use crate::engine::{Card, CardVisibility, Deck, Hand, Viewer};

/// The down cards that a viewer may see, by their position in the deck. Cards dealt face up are public, so they need no
/// entry.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct KnownCards(Vec<(u8, Card)>);

impl KnownCards {
    /// Collects the cards that `viewer` may see in the current state of the hand. Without `deck`, only cards that
    /// players have shown are included.
    pub fn of(hand: &Hand, viewer: &Viewer, deck: Option<&Deck>) -> KnownCards {
        let mut known = Vec::new();
        for (seat, player) in hand.players() {
            match (hand.sight(viewer, seat), deck) {
                (CardVisibility::Open, _) => known.extend(player.down().zip(player.shown())),
                (CardVisibility::Clear, Some(deck)) => known.extend(hand.down_cards(seat, deck)),
                (CardVisibility::Clear, None) | (CardVisibility::Nothing | CardVisibility::Sealed(_), _) => {}
            }
        }
        KnownCards(known)
    }

    /// The card at this position, if the viewer may see it.
    pub fn card(&self, position: u8) -> Option<Card> {
        self.0.iter().find(|(known, _)| *known == position).map(|(_, card)| *card)
    }
}
