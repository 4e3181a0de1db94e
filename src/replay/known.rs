//! Tracks the known cards of a deck, and builds complete decks that are consistent with them.

use crate::engine::{Card, CardSet, Deck, Hand, Low, Player, Seat};

/// The known cards of a deck. No position has two cards, and no card is at two positions.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct KnownDeck([Option<Card>; Card::COUNT]);

/// The reason why a set of cards cannot come from one deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum CardConflict {
    #[error("position {0} has two different cards")]
    TwoCards(u8),
    #[error("positions {0} and {1} have the same card, so the dealer used an invalid deck")]
    TwoPositions(u8, u8),
}

impl KnownDeck {
    pub(crate) const UNKNOWN: KnownDeck = KnownDeck([None; Card::COUNT]);

    /// Builds a partial deck from cards and their positions. The same pair may appear more than once. Positions outside
    /// the deck are ignored.
    pub(crate) fn from_cards(cards: impl IntoIterator<Item = (u8, Card)>) -> Result<KnownDeck, CardConflict> {
        let mut known = KnownDeck::UNKNOWN;
        for (position, card) in cards {
            if known.0.get_mut(usize::from(position)).is_some_and(|slot| *slot.get_or_insert(card) != card) {
                return Err(CardConflict::TwoCards(position));
            }
        }
        let mut positions = [None; Card::COUNT];
        for (position, card) in known.cards() {
            if let Some(first) = positions[usize::from(card.index())].replace(position) {
                return Err(CardConflict::TwoPositions(first, position));
            }
        }
        Ok(known)
    }

    pub(crate) fn card(&self, position: u8) -> Option<Card> {
        self.0.get(usize::from(position)).copied().flatten()
    }

    pub(crate) fn cards(&self) -> impl Iterator<Item = (u8, Card)> {
        (0..).zip(self.0).filter_map(|(position, card)| Some((position, card?)))
    }

    /// Returns the cards whose position is unknown, sorted by rank.
    fn unseen_cards(&self) -> Vec<Card> {
        let seen: CardSet = self.cards().map(|(_, card)| card).collect();
        Card::all().filter(|&card| !seen.contains(card)).collect()
    }

    /// Returns an arbitrary complete deck that has the known cards in their positions.
    pub(super) fn arbitrary_deck(&self) -> Deck {
        let mut unseen = self.unseen_cards().into_iter();
        let order: Vec<Card> = self.0.iter().filter_map(|card| card.or_else(|| unseen.next())).collect();
        let Some(deck) = order.try_into().ok().and_then(Deck::new) else { unreachable!("no card is known twice") };
        deck
    }

    /// Like [`KnownDeck::arbitrary_deck`], but fills in the unknown down cards of `seat` to give it the worst possible
    /// hand.
    pub(super) fn worst_deck_for(&self, hand: &Hand, seat: Seat) -> Deck {
        let down = || hand.player(seat).into_iter().flat_map(Player::down);
        let hidden: Vec<u8> = down().filter(|&position| self.card(position).is_none()).collect();
        let held = down().filter_map(|position| self.card(position)).fold(hand.open_cards(seat), CardSet::with);
        let mut guessed = self.clone();
        let worst = worst_hand(held, &self.unseen_cards(), hidden.len());
        let added = Card::all().filter(|&card| worst.contains(card) && !held.contains(card));
        for (position, card) in hidden.into_iter().zip(added) {
            guessed.0[usize::from(position)] = Some(card);
        }
        guessed.arbitrary_deck()
    }
}

/// Returns the worst hand that can be made by adding `count` of the `unseen` cards to `held`. Suits do not matter, so
/// each rank is tried only once.
fn worst_hand(held: CardSet, unseen: &[Card], count: usize) -> CardSet {
    if count == 0 {
        return held;
    }
    let starts = 0..(unseen.len() + 1).saturating_sub(count);
    let first_of_rank = starts.filter(|&at| at == 0 || unseen[at - 1].rank() != unseen[at].rank());
    let hands = first_of_rank.map(|at| worst_hand(held.with(unseen[at]), &unseen[at + 1..], count - 1));
    hands.max_by_key(|&cards| Low::of(cards)).unwrap_or(held)
}
