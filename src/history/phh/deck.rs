//! Builds the deck that deals the recorded cards (R9, R24, R27).

use super::actions::Actions;
use super::{LineResult, Problem};
use crate::engine::{Card, CardSet, Deck};

/// Builds the deck in dealing order: third street one card at a time in player order, then one card for each player
/// still in the hand, then the common card. Unknown cards and cards that were never dealt are filled in from the
/// remaining cards, always in the same order. Returns the deck and these fillers.
pub fn build_deck(players: usize, actions: &Actions<'_>) -> LineResult<(Deck, CardSet)> {
    let everybody: Vec<usize> = (0..players).collect();
    let third_street = std::iter::repeat_n(&everybody, 3);
    let mut order = Vec::with_capacity(Card::COUNT);
    for (round, dealt_to) in third_street.chain(&actions.later_streets).enumerate() {
        let players = everybody.iter().filter(|player| dealt_to.contains(player));
        order.extend(players.map(|&player| actions.hands[player].get(round)?.card.known_card()));
    }
    order.extend(actions.common_card.as_ref().map(|dealt| dealt.card.known_card()));
    let known: CardSet = order.iter().copied().flatten().collect();
    let deck = Deck::starting_with(&order);
    // This cannot fail, because the reader has checked that no card is dealt twice and that there are enough cards.
    let deck = deck.ok_or_else(|| (1, Problem::Refused("the cards do not form a valid deck".to_owned())))?;
    Ok((deck, Card::all().filter(|&card| !known.contains(card)).collect()))
}
