//! Checks the proofs of a hand's cards.

use crate::engine::{DeckOrigin, Event, Hand, Outcome};
use crate::record::{HandRecord, OpenDeck};
use crate::replay::HandCards;

/// Checks that a record has a valid card proof where one is required, and no proof elsewhere. The record must already
/// have been applied to `hand` and `cards`.
pub fn check_card_proof(
    hand: &Hand,
    was_over: bool,
    record: &HandRecord,
    cards: Option<&HandCards>,
) -> Result<(), String> {
    let ends = hand.is_played_out() && !was_over;
    if !record.proof.nodes.is_empty() && !ends {
        return Err("it has a proof of the cards, but it does not end the play".to_owned());
    }

    let settles = record.events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
    if record.proof.deck.is_some() && !(settles && hand.opening().settings.open_decks) {
        return Err("it opens the deck, but the settings do not allow it".to_owned());
    }

    let is_scripted = hand.opening().bond.origin == DeckOrigin::Scripted;
    if record.proof.deck.as_ref().is_some_and(|deck| matches!(deck, OpenDeck::Script { .. }) != is_scripted) {
        return Err("the deck was not made as the first record says".to_owned());
    }

    let cards = cards.ok_or("it does not open a hand")?;
    if !record.proof.nodes.is_empty() || record.proof.deck.is_some() {
        cards.verify(record).map_err(|why| format!("the proof of the cards does not hold: {why}"))?;
    }

    // A voided hand needs no proof, because the dealer can void a hand without having the key to its deck.
    let is_voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    if ends && !is_voided && record.proof.nodes.is_empty() {
        return Err("the play ends without the proof of the cards".to_owned());
    }
    Ok(())
}
