//! A finished hand, limited to what one viewer may see. It is the input to every export format.

use std::sync::Arc;

use super::{GameEvent, PlayerLabel};
use crate::engine::{Card, CardVisibility, Deck, Hand, Outcome, PlayerId, Seat, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

/// A hand that was settled or voided.
#[derive(Clone, Debug)]
pub struct EndedHand {
    /// The ID of the hand.
    pub id: HandId,
    /// The ID of the hand's table.
    pub table: TableId,
    /// The display name of the table, or empty if it has none.
    pub table_name: Arc<str>,
    /// The time at which the hand began.
    pub began_at: Micros,
    /// The time at which the hand was settled or voided.
    pub ended_at: Micros,
    /// The final state of the hand.
    pub hand: Hand,
    /// The events of the hand, in order.
    pub story: Vec<GameEvent>,
    /// The viewer for whom the history is written.
    pub viewer: Viewer,
    /// The cards that the viewer may see.
    pub known: KnownCards,
}

impl EndedHand {
    /// Whether the hand was voided, which returns all chips to the players.
    pub const fn is_voided(&self) -> bool {
        matches!(self.hand.outcome(), Some(Outcome::Voided(_)))
    }

    /// The seat of the viewer, if they played the hand.
    pub fn own_seat(&self) -> Option<Seat> {
        if let Viewer::Player(player) = &self.viewer { self.hand.seat_of(player) } else { None }
    }

    /// The players and their seats, in seat order.
    pub fn players(&self) -> impl Iterator<Item = (Seat, &PlayerId)> + Clone {
        self.hand.opening().dealt_in.iter().map(|dealt| (dealt.seat, &dealt.player))
    }

    /// The players' IDs and display names, in seat order.
    pub(crate) fn player_labels(&self) -> impl Iterator<Item = PlayerLabel<'_>> + Clone {
        self.hand.opening().dealt_in.iter().map(PlayerLabel::from)
    }
}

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
