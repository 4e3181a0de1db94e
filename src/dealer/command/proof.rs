//! Builds the proof that each record stores for the cards revealed in it.

use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, State};
use crate::engine::Event;
use crate::fairness::{DeckSecret, Node};
use crate::record::{OpenDeck, Proof};

/// Builds the proof for `events`, which have already been applied to `hand`. `was_over` is whether play had ended
/// before these events. `new_deck` is the deck of a hand that is not stored yet.
///
/// A hand can be settled or voided without the key to its deck, so a lost key never locks up chips. The record then
/// only lacks its proof. An action does need the key, because it needs the deck itself.
pub(super) async fn build_proof(
    state: &State,
    hand: BorrowedHand<'_>,
    was_over: bool,
    events: &[Event],
    new_deck: Option<&DeckSecret>,
) -> Result<Proof, DealerError> {
    let revealed: Vec<u8> = events.iter().flat_map(Event::iter_revealed).map(|(position, _)| position).collect();
    let salts = if revealed.is_empty() { Vec::new() } else { state.deck_of(hand).await?.salts(&revealed) };

    let is_over = hand.is_played_out() || !hand.is_open();
    let nodes = if is_over && !was_over { Box::pin(multiproof_nodes(state, hand)).await? } else { Vec::new() };

    let opens =
        hand.opening().settings.open_decks && events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
    let deck = match new_deck {
        _ if !opens => None,
        Some(secret) => Some(reveal_secret(secret)),
        None => Box::pin(load_open_deck(state, hand)).await?,
    };
    Ok(Proof { salts, nodes, deck })
}

/// Returns the Merkle nodes that link the leaves of all revealed cards to the deck root.
async fn multiproof_nodes(state: &State, hand: BorrowedHand<'_>) -> Result<Vec<Node>, DealerError> {
    let Some(deck) = none_if_unreadable(state.deck_of(hand).await)? else { return Ok(Vec::new()) };
    let positions: Vec<u8> = hand.revealed().collect();
    // This fails only if no card was revealed.
    Ok(deck.multiproof_nodes(&positions).unwrap_or_default())
}

async fn load_open_deck(state: &State, hand: BorrowedHand<'_>) -> Result<Option<OpenDeck>, DealerError> {
    let loaded = none_if_unreadable(state.load_deck(hand).await)?;
    Ok(loaded.map(|(secret, _)| reveal_secret(&secret)))
}

fn reveal_secret(secret: &DeckSecret) -> OpenDeck {
    match secret {
        DeckSecret::Seed(seed) => OpenDeck::Seed(*seed.bytes()),
        DeckSecret::Script { deck, salts } => {
            OpenDeck::Script { order: deck.order().to_vec(), salts_key: *salts.bytes() }
        }
    }
}

/// Converts an unreadable deck into `None` and logs a warning. The record then has no proof.
fn none_if_unreadable<T>(read: Result<T, DealerError>) -> Result<Option<T>, DealerError> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(error @ DealerError::DeckUnreadable { .. }) => {
            tracing::warn!(%error, "ending a hand without a proof of its cards, because its deck cannot be read");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}
