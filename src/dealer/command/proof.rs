//! What a record holds to prove the cards that its events reveal.

use crate::dealer::error::DealerError;
use crate::dealer::state::{HandAt, State};
use crate::engine::Event;
use crate::fairness::{DeckSecret, HandRef, Node};
use crate::record::{OpenDeck, Proof};

/// The proof for these events, which lead to the present state of the hand. `was_over` says whether the play was
/// over before them. `new_deck` is the deck of a hand that is not stored yet.
///
/// A hand can be settled and voided without its sealing key, so that no chip depends on a key. Only the proof is
/// then missing. An action needs the deck itself, so it needs the key.
pub(super) async fn proof(
    state: &State,
    hand: HandAt<'_>,
    was_over: bool,
    events: &[Event],
    new_deck: Option<&DeckSecret>,
) -> Result<Proof, DealerError> {
    let revealed: Vec<u8> = events.iter().flat_map(Event::revealed).map(|(position, _)| position).collect();
    let salts = if revealed.is_empty() { Vec::new() } else { state.deck_of(hand).await?.salts(&revealed) };
    let is_over = hand.is_played_out() || !hand.is_open();
    let nodes = if is_over && !was_over { Box::pin(closing(state, hand)).await? } else { Vec::new() };
    let opens =
        hand.opening().settings.open_decks && events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
    let deck = match new_deck {
        _ if !opens => None,
        Some(secret) => Some(open_deck(secret)),
        None => Box::pin(opened(state, hand)).await?,
    };
    Ok(Proof { salts, nodes, deck })
}

/// The hashes that lead from the leaves of all revealed cards to the root.
async fn closing(state: &State, hand: HandAt<'_>) -> Result<Vec<Node>, DealerError> {
    let Some(deck) = keyless(state.deck_of(hand).await)? else { return Ok(Vec::new()) };
    let positions: Vec<u8> = hand.revealed().collect();
    let proof = deck.commit(HandRef(hand.log.id.0)).multiproof(&positions);
    // There is no proof only if no card was revealed.
    Ok(proof.map(|proof| proof.nodes).unwrap_or_default())
}

async fn opened(state: &State, hand: HandAt<'_>) -> Result<Option<OpenDeck>, DealerError> {
    let bound = keyless(state.load_deck(hand).await)?;
    Ok(bound.map(|(secret, _)| open_deck(&secret)))
}

fn open_deck(secret: &DeckSecret) -> OpenDeck {
    match secret {
        DeckSecret::Seed(seed) => OpenDeck::Seed(*seed.bytes()),
        DeckSecret::Script { deck, salts } => {
            OpenDeck::Script { order: deck.order().to_vec(), salts_key: *salts.bytes() }
        }
    }
}

/// `None` if the deck cannot be opened. The record then has no proof.
fn keyless<T>(read: Result<T, DealerError>) -> Result<Option<T>, DealerError> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(error @ DealerError::DeckUnreadable { .. }) => {
            tracing::warn!(%error, "a hand ends without a proof of its cards");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}
